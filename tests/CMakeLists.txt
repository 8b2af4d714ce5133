# A test runs about once for each compilation, so it is barely optimised; bench and sim set -O2 themselves. Catch2 prints
# the line of a failure without debug information. The sanitizer presets keep line numbers.
add_compile_options("$<$<CONFIG:RelWithDebInfo>:-O1;-g0>")
add_compile_options(-U_FORTIFY_SOURCE)  # it needs optimisation, and renames the calls that preloaded libraries replace
set(CONDUCTOR_NOT_OPTIMISED -O0)

add_library(conductor_test_checkout STATIC support/checkout.cpp support/pattern.cpp support/port.cpp)
target_link_libraries(conductor_test_checkout PUBLIC conductor_flags)
target_compile_definitions(conductor_test_checkout PRIVATE
  CONDUCTOR_TEST_DATA="${CMAKE_CURRENT_SOURCE_DIR}/data" CONDUCTOR_SOURCE_DIR="${PROJECT_SOURCE_DIR}")

# Catch2 uses __COUNTER__. This is a target of its own, because the flag must follow the -Wpedantic of conductor_flags.
add_library(conductor_test_counter INTERFACE)
target_compile_options(conductor_test_counter INTERFACE $<$<CXX_COMPILER_ID:Clang>:-Wno-c2y-extensions>)

add_library(conductor_test_main INTERFACE)
target_link_libraries(conductor_test_main INTERFACE Catch2::Catch2WithMain conductor_test_checkout conductor_flags conductor_test_counter)
target_compile_definitions(conductor_test_main INTERFACE CATCH_CONFIG_FAST_COMPILE)
if(Catch2_VERSION VERSION_GREATER_EQUAL 3)
  target_include_directories(conductor_test_main INTERFACE support/catch3)
endif()

# For tests of whole programs: child processes, HTTP.
add_library(conductor_test_support STATIC support/conductor_daemon.cpp support/daemon_process.cpp support/http_client.cpp
  support/notify_socket.cpp support/patient.cpp support/simnode_process.cpp support/steady.cpp support/trusted_copy.cpp)
target_link_libraries(conductor_test_support PUBLIC conductor_test_checkout)
conductor_unity(conductor_test_support 0)
if(CMAKE_CROSSCOMPILING_EMULATOR)  # it starts the child processes too
  list(JOIN CMAKE_CROSSCOMPILING_EMULATOR "\",\"" words)
  target_compile_definitions(conductor_test_support PRIVATE "CONDUCTOR_EMULATOR=\"/usr/bin/env\",\"${words}\"")
endif()

add_library(conductor_test_blocks STATIC support/recorded_blocks.cpp)
target_link_libraries(conductor_test_blocks PUBLIC conductor_payload ZLIB::ZLIB)

add_library(conductor_test_account STATIC support/commit_account.cpp)
target_link_libraries(conductor_test_account PUBLIC conductor_test_support conductor_test_blocks conductor_storage)

# The judge of "one chain": a library for the simulator, and a program for tests in Python.
add_library(conductor_test_ledger STATIC support/ledger.cpp)
target_link_libraries(conductor_test_ledger PUBLIC conductor_flags)
add_executable(ledger support/ledger_main.cpp)
target_link_libraries(ledger PRIVATE conductor_test_ledger)

# Carries the packets between the hosts of a test (rig/links.py).
add_executable(links rig/links.cpp)
target_link_libraries(links PRIVATE conductor_flags)

# Clusters of real daemons, and faults between their hosts.
add_library(conductor_test_sites STATIC support/network.cpp support/sites.cpp)
target_link_libraries(conductor_test_sites PUBLIC conductor_test_account)
conductor_unity(conductor_test_sites 0)

# The target LABEL_tests builds what the tests with that label need. `./dev test` runs the labels `unit` and
# `cluster`; `./dev test all` adds `sim`, `integration`, which has the other real processes, and every remaining test.
# python_tests builds what the tests in Python need.
foreach(label IN ITEMS unit sim cluster integration python)
  add_custom_target(${label}_tests)
endforeach()
add_dependencies(sim_tests sim sim_hosts ledger conductord)
add_dependencies(cluster_tests shipped ledger links simnode)
add_dependencies(integration_tests cluster_tests python_tests)
add_dependencies(python_tests shipped simnode ledger links disk_faults name_server wall_clock late_digest memory-frozen small_volume)

# For `./dev case`, and for the check that no file of tests is forgotten.
set(program_of_source ${PROJECT_BINARY_DIR}/program_of_source.txt)
file(WRITE ${program_of_source} "")

# A compiler beside a cluster can cause an election, so the tests with real processes wait for these: the fixture
# NAME_build of each script that builds in setUpClass (rig/prebuilt.py), and the tests whose subject is a build. Those
# have `# ctest: COMPILES`, and start at most one member.
set(compiling_tests sdk interop_build)
file(GLOB_RECURSE scripts CONFIGURE_DEPENDS *_test.py)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${scripts})
foreach(script IN LISTS scripts)
  string(REGEX REPLACE ".*/([^/]+)/([^/]+)_test.py$" "\\1_\\2" name "${script}")
  file(READ ${script} text)
  if(text MATCHES "# ctest: COMPILES")
    list(APPEND compiling_tests ${name})
  elseif(text MATCHES "def setUpClass.*(build_[a-z_]+|built_once)\\(")
    list(APPEND compiling_tests ${name}_build)
  endif()
endforeach()

function(conductor_after_builds test)
  if(NOT test IN_LIST compiling_tests)
    set_tests_properties(${test} PROPERTIES DEPENDS "${compiling_tests}" FIXTURES_REQUIRED ${test}_build)
  endif()
endfunction()

# conductor_test(NAME [COMPUTES] [ROOT] SOURCES a.cpp … LINK targets … [LABELS …]): the program test_NAME, one
# ctest, by default with the label `unit`. Its own sources are not optimised, since that takes longer than they run, unless it COMPUTES for seconds.
# Its sources are compiled as one unit, since reading Catch2 and Asio costs more than compiling a test; so names in
# anonymous namespaces are the program's, and shared helpers belong in a header.
# With ROOT, the cases with the tag [root] are the separate ctest NAME_root, because the label `unit` needs no root.
function(conductor_test name)
  cmake_parse_arguments(arg "COMPUTES;ROOT" "" "SOURCES;LINK;LABELS" ${ARGN})
  add_executable(test_${name} ${arg_SOURCES})
  conductor_unity(test_${name} 0)
  foreach(source IN LISTS arg_SOURCES)
    get_filename_component(source ${source} ABSOLUTE)
    file(RELATIVE_PATH source ${PROJECT_SOURCE_DIR} ${source})
    file(APPEND ${program_of_source} "${source} test_${name}\n")
  endforeach()
  if(NOT arg_COMPUTES)
    target_compile_options(test_${name} PRIVATE ${CONDUCTOR_NOT_OPTIMISED})
  endif()
  target_link_libraries(test_${name} PRIVATE conductor_test_main ${arg_LINK})
  add_test(NAME ${name} COMMAND test_${name} "~[slow]~[root]")
  if(arg_ROOT)
    add_test(NAME ${name}_root COMMAND test_${name} "[root]")
    set_tests_properties(${name}_root PROPERTIES TIMEOUT 900 LABELS integration)
    conductor_after_builds(${name}_root)
    add_dependencies(integration_tests test_${name})
  endif()
  if(NOT arg_LABELS)
    set(arg_LABELS unit)
  endif()
  add_dependencies(${arg_LABELS}_tests test_${name})
  # The timeout only ends a hang. It is long because a machine may be slow or busy.
  set_tests_properties(${name} PROPERTIES TIMEOUT 900 LABELS "${arg_LABELS}")
  if(arg_LABELS MATCHES "cluster|integration")
    conductor_after_builds(${name})
  endif()
  if(arg_COMPUTES)
    set_tests_properties(${name} PROPERTIES PROCESSORS 4)  # a whole core: ./dev runs four tests on each
  endif()
endfunction()

file(GLOB parts CONFIGURE_DEPENDS RELATIVE ${CMAKE_CURRENT_SOURCE_DIR} */CMakeLists.txt unit/*/CMakeLists.txt
  unit/raft/*/CMakeLists.txt
  sim/*/CMakeLists.txt integration/*/CMakeLists.txt)
foreach(part IN LISTS parts)
  get_filename_component(folder ${part} DIRECTORY)
  add_subdirectory(${folder})
endforeach()

add_test(NAME no_file_is_forgotten COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/architecture/forgotten_files.sh ${PROJECT_SOURCE_DIR} ${program_of_source})
set_tests_properties(no_file_is_forgotten PROPERTIES LABELS unit)

# Each FOLDER/NAME_test.py is the test FOLDER_NAME, with the label `integration`. A line `# ctest: PROPERTY VALUE…` in the
# file sets other properties. With `# ctest: STAGE NAME`, only that stage of .ci/full runs the file.
foreach(script IN LISTS scripts)
  string(REGEX REPLACE ".*/([^/]+)/([^/]+)_test.py$" "\\1_\\2" name "${script}")
  file(STRINGS ${script} properties REGEX "^# ctest: " LIMIT_COUNT 1)
  string(REPLACE "# ctest: " "" properties "${properties}")
  separate_arguments(properties UNIX_COMMAND "${properties}")
  if(STAGE IN_LIST properties)
    continue()
  endif()
  add_test(NAME ${name} COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/run ${script} -v)
  conductor_after_builds(${name})
  list(REMOVE_ITEM properties COMPILES)
  set(fixture)
  if(${name}_build IN_LIST compiling_tests)
    set(fixture ${name}_build)
    add_test(NAME ${fixture} COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/run ${CMAKE_CURRENT_SOURCE_DIR}/rig/prebuilt.py ${script})
    set_tests_properties(${fixture} PROPERTIES FIXTURES_SETUP ${fixture})
  endif()
  set_tests_properties(${name} ${fixture} PROPERTIES TIMEOUT 900 LABELS integration
    ENVIRONMENT "CONDUCTOR_BIN=${CMAKE_RUNTIME_OUTPUT_DIRECTORY};CMAKE=${CMAKE_COMMAND}")
  if(properties)
    set_tests_properties(${name} PROPERTIES ${properties})
  endif()
endforeach()

# `./dev test` also runs these cases, because no unit test sees how the daemon and the tool put their parts together.
foreach(case IN ITEMS security/auth:enforce_decides conductorctl/runbook:one_survivor conductorctl/commands:two_drains
    monitor/chat:program_ends)
  string(MAKE_C_IDENTIFIER ${case} name)
  string(REPLACE ":" "_test.py;-k;" arguments ${case})
  add_test(NAME ${name} COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/run ${CMAKE_CURRENT_SOURCE_DIR}/integration/${arguments})
  conductor_after_builds(${name})
  set_tests_properties(${name} PROPERTIES TIMEOUT 900 LABELS cluster FAIL_REGULAR_EXPRESSION "Ran 0 tests"
    ENVIRONMENT "CONDUCTOR_BIN=${CMAKE_RUNTIME_OUTPUT_DIRECTORY}")
endforeach()
