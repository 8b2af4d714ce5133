add_executable(demo demo.cpp story.cpp sequencing_act.cpp recorded_act.cpp group_act.cpp flashblocks_act.cpp
  ../support/websocket_client.cpp chronicle.cpp)
conductor_unity(demo 0)
target_link_libraries(demo PRIVATE conductor_test_sites)
# It is what a newcomer runs first: it must not rot.
add_test(NAME demo COMMAND demo --daemon $<TARGET_FILE:conductord> --simnode $<TARGET_FILE:simnode>
  --blocks ${PROJECT_SOURCE_DIR}/tests/data/commit)
set_tests_properties(demo PROPERTIES TIMEOUT 900 LABELS integration)
