conductor_test(peer_status
  SOURCES distance_test.cpp poller_test.cpp membership_query_test.cpp table_test.cpp ${PROJECT_SOURCE_DIR}/tests/unit/http/peer.cpp
          ${PROJECT_SOURCE_DIR}/tests/support/network.cpp
  LINK conductor_peer_poller)
set_source_files_properties(${PROJECT_SOURCE_DIR}/tests/support/network.cpp PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
