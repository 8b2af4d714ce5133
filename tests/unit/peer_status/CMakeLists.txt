conductor_test(peer_status
  SOURCES distance_test.cpp poller_test.cpp membership_query_test.cpp table_test.cpp ${PROJECT_SOURCE_DIR}/tests/unit/http/peer.cpp
  LINK conductor_peer_poller)
