add_executable(bench_relay EXCLUDE_FROM_ALL ../../bench/bench_relay.cpp ../../bench/report.cpp ../../bench/process_cost.cpp
  ../../support/websocket_client.cpp ../../unit/payload/recipe.cpp)
target_link_libraries(bench_relay PRIVATE conductor_relay conductor_test_sites)
add_dependencies(bench_relay conductord simnode)
