# Valid and faulty libraries for the tests. They have their own directory, so that none counts as bundled.
set(CONDUCTOR_TEST_PLUGINS ${CMAKE_CURRENT_BINARY_DIR}/libraries)

function(test_library name)
  cmake_parse_arguments(arg "" "VARIANT" "SOURCES" ${ARGN})
  conductor_add_plugin(${name} SOURCES ${arg_SOURCES} OUTPUT_DIRECTORY ${CONDUCTOR_TEST_PLUGINS})
  if(NOT arg_SOURCES MATCHES "\\.c$")
    target_link_libraries(${name} PRIVATE conductor_flags)  # warnings that C does not know
  endif()
  if(arg_VARIANT)
    target_compile_definitions(${name} PRIVATE VARIANT=${arg_VARIANT} VARIANT_${arg_VARIANT})
  endif()
  add_dependencies(test_plugin ${name})
endfunction()

conductor_test(plugin
  SOURCES crash_test.cpp health_check_test.cpp kinds_test.cpp worker_test.cpp note_test.cpp options_test.cpp
    registry_test.cpp secret_values_test.cpp select_test.cpp services_test.cpp text_test.cpp trust_test.cpp
  LINK conductor_plugin)
target_compile_definitions(test_plugin PRIVATE CONDUCTOR_TEST_PLUGINS="${CONDUCTOR_TEST_PLUGINS}")

test_library(sample SOURCES libraries/sample.cpp)
test_library(memory SOURCES libraries/memory.c)
# The same source with the frozen headers and the shortest table, to test binary compatibility.
test_library(memory-frozen SOURCES libraries/memory.c)
target_include_directories(memory-frozen BEFORE PRIVATE ${PROJECT_SOURCE_DIR}/sdk/abi/0.3)
target_compile_definitions(memory-frozen PRIVATE FIRST_ABI)
test_library(hangs SOURCES libraries/hangs.cpp)
test_library(crash-in-constructor SOURCES libraries/crash_in_constructor.cpp)
foreach(variant IN ITEMS other_abi other_minor bad_magic short_entry unlike_note short_table no_table no_symbol
        throws_in_judge throws_in_create short_descriptor newer_option draft_kind needs_newer empty_instance
        hangs_in_describe misses_symbol needs_absent closes_in_constructor takes_in_describe)
  string(REPLACE "_" "-" name ${variant})
  test_library(${name} SOURCES libraries/raw.cpp VARIANT ${variant})
endforeach()
target_link_options(no-symbol PRIVATE $<$<STREQUAL:${CMAKE_LINKER_TYPE},LLD>:LINKER:--undefined-version>)  # lld misses the symbol too
# One calls an undefined function. The other needs a library that the loader cannot find.
target_link_options(misses-symbol PRIVATE "LINKER:--unresolved-symbols=ignore-all")
add_library(absent SHARED libraries/absent.c)
target_link_libraries(needs-absent PRIVATE absent)
target_link_options(needs-absent PRIVATE "LINKER:--no-as-needed")
set_target_properties(needs-absent PROPERTIES SKIP_BUILD_RPATH ON)
