# Benchmarks are built on demand. ctest does not run them, because they need a quiet machine.
add_compile_options($<$<CONFIG:RelWithDebInfo>:-O2>)

# These start the conductord in their own directory.
function(conductor_daemon_bench name)
  cmake_parse_arguments(arg "" "" "SOURCES" ${ARGN})
  add_executable(bench_${name} EXCLUDE_FROM_ALL bench_${name}.cpp report.cpp ${arg_SOURCES}
    ${PROJECT_SOURCE_DIR}/tests/unit/payload/recipe.cpp)
  target_link_libraries(bench_${name} PRIVATE conductor_test_support conductor_test_blocks)
  add_dependencies(bench_${name} conductord)
endfunction()
if(TARGET conductord)
  conductor_daemon_bench(group SOURCES group_commit.cpp group_cost.cpp group_floor.cpp
    group_breakdown.cpp group_growth.cpp group_leadership.cpp group_locked.cpp group_overhead.cpp group_cluster.cpp process_cost.cpp)
  target_link_libraries(bench_group PRIVATE conductor_test_sites conductor_tls OpenSSL::Crypto)
  add_library(call_trace MODULE EXCLUDE_FROM_ALL call_trace.c)
  target_link_libraries(call_trace PRIVATE ${CMAKE_DL_LIBS})
  target_compile_definitions(bench_group PRIVATE CONDUCTOR_CALL_TRACE_LIBRARY="$<TARGET_FILE:call_trace>")
  add_dependencies(bench_group simnode call_trace)
endif()

add_library(slow_flush MODULE EXCLUDE_FROM_ALL slow_flush.c)  # for bench_elections.py
target_link_libraries(slow_flush PRIVATE ${CMAKE_DL_LIBS})
