add_executable(demo demo.cpp steps.cpp sequencing_part.cpp recorded_part.cpp cluster_part.cpp flashblocks_part.cpp
  ../support/websocket_client.cpp block_history.cpp)
conductor_unity(demo 0)
target_link_libraries(demo PRIVATE conductor_test_sites)
# The demo is also a test, because newcomers run it first.
add_test(NAME demo COMMAND demo --daemon $<TARGET_FILE:conductord> --simnode $<TARGET_FILE:simnode>
  --blocks ${PROJECT_SOURCE_DIR}/tests/data/commit)
set_tests_properties(demo PROPERTIES TIMEOUT 900 LABELS cluster)
