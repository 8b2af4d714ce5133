conductor_test(transport
  SOURCES ../wire/recordings.cpp fixtures.cpp acceptor_test.cpp dial_test.cpp identified_peers_test.cpp loss_rule_test.cpp peer_link_test.cpp
    ${PROJECT_SOURCE_DIR}/tests/unit/http/peer.cpp
  LINK conductor_transport ZLIB::ZLIB)
