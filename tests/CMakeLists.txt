# A test runs about once for each compilation, so it is barely optimised; bench and sim set -O2 themselves. Catch2 prints
# the line of a failure without debug information. The sanitizer presets keep line numbers.
add_compile_options("$<$<CONFIG:RelWithDebInfo>:-O1;-g0>")
add_compile_options(-U_FORTIFY_SOURCE)  # it needs optimisation, and renames the calls that preloaded libraries replace
set(CONDUCTOR_NOT_OPTIMISED -O0)

# Tests in Python use modules from Debian packages, which another interpreter on the PATH would not find.
set(Python3_EXECUTABLE /usr/bin/python3 CACHE FILEPATH "interpreter of the tests in Python")

add_library(conductor_test_checkout STATIC support/checkout.cpp support/pattern.cpp support/port.cpp)
target_link_libraries(conductor_test_checkout PUBLIC conductor_flags)
target_compile_definitions(conductor_test_checkout PRIVATE
  CONDUCTOR_TEST_DATA="${CMAKE_CURRENT_SOURCE_DIR}/data" CONDUCTOR_SOURCE_DIR="${PROJECT_SOURCE_DIR}")

add_library(conductor_test_main INTERFACE)
target_link_libraries(conductor_test_main INTERFACE Catch2::Catch2WithMain conductor_test_checkout conductor_flags)
target_compile_definitions(conductor_test_main INTERFACE CATCH_CONFIG_FAST_COMPILE)
if(Catch2_VERSION VERSION_GREATER_EQUAL 3)
  target_include_directories(conductor_test_main INTERFACE support/catch3)
endif()

# For tests of whole programs: child processes, HTTP.
add_library(conductor_test_support STATIC support/conductor_daemon.cpp support/daemon_process.cpp support/http_client.cpp
  support/notify_socket.cpp
  support/simnode_process.cpp)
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

# Clusters of real daemons, and faults between their hosts.
add_library(conductor_test_sites STATIC support/network.cpp support/sites.cpp)
target_link_libraries(conductor_test_sites PUBLIC conductor_test_account)
conductor_unity(conductor_test_sites 0)

# The target LABEL_tests builds what the tests with that label need. `./dev test` runs the labels `unit`, `sim` and
# `cluster`; `./dev test all` adds `integration`, which has the other real processes, and every remaining test.
foreach(label IN ITEMS unit sim cluster integration)
  add_custom_target(${label}_tests)
endforeach()
add_dependencies(sim_tests sim sim_hosts ledger conductord)
add_dependencies(cluster_tests conductord simnode demo)
add_dependencies(integration_tests cluster_tests shipped ledger disk_faults name_server wall_clock late_digest memory-frozen)

# conductor_test(NAME [COMPUTES] SOURCES a.cpp … LINK targets … [LABELS …]): the program test_NAME, one
# ctest, by default with the label `unit`. Its own sources are not optimised, since that takes longer than they run, unless it COMPUTES for seconds.
# Its sources are compiled as one unit, since reading Catch2 and Asio costs more than compiling a test; so names in
# anonymous namespaces are the program's, and shared helpers belong in a header.
function(conductor_test name)
  cmake_parse_arguments(arg "COMPUTES" "" "SOURCES;LINK;LABELS" ${ARGN})
  add_executable(test_${name} ${arg_SOURCES})
  conductor_unity(test_${name} 0)
  if(NOT arg_COMPUTES)
    target_compile_options(test_${name} PRIVATE ${CONDUCTOR_NOT_OPTIMISED})
  endif()
  target_link_libraries(test_${name} PRIVATE conductor_test_main ${arg_LINK})
  add_test(NAME ${name} COMMAND test_${name} "~[slow]")
  if(NOT arg_LABELS)
    set(arg_LABELS unit)
  endif()
  add_dependencies(${arg_LABELS}_tests test_${name})
  # The timeout only ends a hang. It is long because a machine may be slow or busy.
  set_tests_properties(${name} PROPERTIES TIMEOUT 900 LABELS "${arg_LABELS}")
  if(arg_COMPUTES)
    set_tests_properties(${name} PROPERTIES PROCESSORS 3)  # a whole core: ./dev runs three tests on each
  endif()
endfunction()

file(GLOB parts CONFIGURE_DEPENDS RELATIVE ${CMAKE_CURRENT_SOURCE_DIR} */CMakeLists.txt unit/*/CMakeLists.txt
  unit/raft/*/CMakeLists.txt
  sim/*/CMakeLists.txt integration/*/CMakeLists.txt)
foreach(part IN LISTS parts)
  get_filename_component(folder ${part} DIRECTORY)
  add_subdirectory(${folder})
endforeach()
