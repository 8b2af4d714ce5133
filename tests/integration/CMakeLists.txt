# Real processes, real files, real sockets.
add_library(disk_faults MODULE ${PROJECT_SOURCE_DIR}/tests/support/disk_faults.c)
target_link_libraries(disk_faults PRIVATE ${CMAKE_DL_LIBS})
add_library(name_server MODULE ${PROJECT_SOURCE_DIR}/tests/support/name_server.c)
target_link_libraries(name_server PRIVATE ${CMAKE_DL_LIBS})
add_library(wall_clock MODULE ${PROJECT_SOURCE_DIR}/tests/support/wall_clock.c)
target_link_libraries(wall_clock PRIVATE ${CMAKE_DL_LIBS})
add_library(late_digest MODULE ${PROJECT_SOURCE_DIR}/tests/support/late_digest.c)
target_link_libraries(late_digest PRIVATE OpenSSL::Crypto)

conductor_test(conductord
  SOURCES conductord.cpp durability_test.cpp recorded_blocks_test.cpp restart_test.cpp start_test.cpp supervised_test.cpp
          ${PROJECT_SOURCE_DIR}/tests/unit/http/peer.cpp
  LINK conductor_test_account
  LABELS integration)
target_compile_definitions(test_conductord PRIVATE CONDUCTOR_DISK_FAULTS_LIBRARY="$<TARGET_FILE:disk_faults>")
add_dependencies(test_conductord conductord driver-op-node health-op-node simnode disk_faults)

# The daemon beside the sequencer's node.
conductor_test(sequencing
  SOURCES conductord.cpp recorded_hosts.cpp sequencing.cpp sequencing_commits.cpp sequencing_faults.cpp sequencing_metrics.cpp
          sequencing_operator.cpp sequencing_plugin_faults.cpp sequencing_reload.cpp sequencing_scenarios.cpp sequencing_starts.cpp
  LINK conductor_test_support conductor_test_blocks conductor_test_recordings conductor_storage
  LABELS integration)
target_compile_definitions(test_sequencing PRIVATE
  CONDUCTOR_VERSION="${PROJECT_VERSION}"
  CONDUCTOR_TEST_PLUGINS="${PROJECT_BINARY_DIR}/tests/unit/plugin/libraries"
  CONDUCTOR_DISK_FAULTS_LIBRARY="$<TARGET_FILE:disk_faults>")
add_dependencies(test_sequencing conductord simnode disk_faults sample crash-in-constructor hangs-in-describe other-abi unlike-note throws-in-create
  short-entry short-descriptor short-table no-symbol misses-symbol needs-absent)

# Three daemons beside three nodes.
conductor_test(cluster
  SOURCES conductord.cpp cluster_test.cpp
  LINK conductor_test_sites
  LABELS cluster)
add_dependencies(test_cluster conductord simnode)

# First deployment, restarts, the loss of a majority, new addresses.
conductor_test(operating
  SOURCES conductord.cpp operating_test.cpp sequencing.cpp
  LINK conductor_test_sites conductor_cluster_view
  LABELS cluster)
add_dependencies(test_operating conductord simnode)

# Killed leaders and lost disks.
conductor_test(failover
  SOURCES conductord.cpp failover_test.cpp
  LINK conductor_test_sites
  LABELS cluster)
add_dependencies(test_failover conductord simnode)

# Faults of the network, the disks and the clocks of a cluster.
conductor_test(cluster_faults
  SOURCES conductord.cpp cluster_clock_test.cpp cluster_disk_test.cpp cluster_links_test.cpp cluster_members_test.cpp cluster_wire_test.cpp
          heartbeat_test.cpp faulty_member.cpp raft_client.cpp
  LINK conductor_test_sites conductor_wire
  LABELS integration)
target_compile_definitions(test_cluster_faults PRIVATE
  CONDUCTOR_DISK_FAULTS_LIBRARY="$<TARGET_FILE:disk_faults>"
  CONDUCTOR_WALL_CLOCK_LIBRARY="$<TARGET_FILE:wall_clock>")
add_dependencies(test_cluster_faults conductord simnode disk_faults wall_clock)

# Membership changes, transfers, recovery by an operator, and flashblocks through a failover.
conductor_test(cluster_scenarios
  SOURCES conductord.cpp cluster_flashblocks_test.cpp cluster_scenarios_test.cpp sequencing.cpp whole_chain_test.cpp
          ${PROJECT_SOURCE_DIR}/tests/support/websocket_client.cpp
  LINK conductor_test_sites
  LABELS integration)
add_dependencies(test_cluster_scenarios conductord simnode)

# Compares the daemon with recordings of op-conductor.
conductor_test(corpus
  SOURCES conductord.cpp corpus.cpp log_lines.cpp recorded_logs_test.cpp recorded_rpc_test.cpp recorded_hosts.cpp recorded_starts_test.cpp
          sequencing.cpp
  LINK conductor_test_support conductor_test_blocks conductor_test_recordings conductor_storage
  LABELS integration)
add_dependencies(test_corpus conductord simnode driver-op-node health-op-node)

# ctest starts the tests with the highest cost first. The figures are seconds.
set_tests_properties(cluster_faults PROPERTIES COST 215)
set_tests_properties(sequencing PROPERTIES COST 165)
set_tests_properties(cluster_scenarios PROPERTIES COST 125)
