# Debian's python3-websockets belongs to /usr/bin/python3, which need not be the first python3 in PATH.
foreach(name IN ITEMS builder clients leadership tls)
  add_test(NAME relay_${name} COMMAND /usr/bin/python3 -B ${CMAKE_CURRENT_SOURCE_DIR}/${name}_test.py)
  set_tests_properties(relay_${name} PROPERTIES TIMEOUT 900 LABELS integration
    ENVIRONMENT "PYTHONPATH=${PROJECT_SOURCE_DIR}/tests/support;CONDUCTOR_BIN=$<TARGET_FILE_DIR:conductord>")
endforeach()

add_executable(bench_relay EXCLUDE_FROM_ALL ../../bench/bench_relay.cpp ../../bench/report.cpp ../../bench/process_cost.cpp
  ../../support/websocket_client.cpp ../../unit/payload/recipe.cpp)
target_link_libraries(bench_relay PRIVATE conductor_relay conductor_test_sites)
add_dependencies(bench_relay conductord simnode)
