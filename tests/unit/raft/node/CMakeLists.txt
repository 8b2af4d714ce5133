conductor_test(raft_node
  SOURCES acknowledgement_test.cpp disk_worker_test.cpp entry_cache_test.cpp cluster.cpp cluster_test.cpp leader_watch_test.cpp
    leadership_test.cpp memory_store.cpp old_voter_test.cpp operations_test.cpp outbox_test.cpp node_loop_test.cpp
    recorded_test.cpp repeated_commit_test.cpp waiters_test.cpp ../wire/recordings.cpp
  LINK conductor_chain_log conductor_member conductor_test_blocks ZLIB::ZLIB)

set_tests_properties(raft_node PROPERTIES COST 90)  # seconds; ctest starts the longest tests first
