# The parts that join the control loop to plugins and Raft node: with real bundled plugins over recorded answers, and a
# real Raft node over a disk in memory.
conductor_test(daemon
  SOURCES cluster/allow_check_test.cpp cluster/cluster_admin_test.cpp cluster/cluster_port_test.cpp
    cluster/hash_check_test.cpp cluster/outage_watch_test.cpp cluster/rejoin_check_test.cpp control/control_log_test.cpp
    control/control_settings_test.cpp node/chain_facts_test.cpp node/node_gauges_test.cpp node/node_port_test.cpp
    node/node_probe_test.cpp node/node_requests_test.cpp operator/persistent_overrides_test.cpp
    plugins/check_plan_test.cpp plugins/network_lookup_test.cpp
    plugins/plugin_log_test.cpp plugins/plugin_plan_test.cpp plugins/plugin_rebuild_test.cpp
    plugins/plugin_requests_test.cpp rpc_log_test.cpp ${PROJECT_SOURCE_DIR}/tests/support/faulty_files.cpp
    ${PROJECT_SOURCE_DIR}/tests/unit/http/peer.cpp ${PROJECT_SOURCE_DIR}/tests/unit/raft/node/memory_store.cpp
  LINK conductor_daemon conductor_test_blocks conductor_test_support)
target_compile_definitions(test_daemon PRIVATE CONDUCTOR_TEST_PLUGINS="${CONDUCTOR_PLUGIN_OUTPUT_DIRECTORY}"
  CONDUCTOR_SAMPLE_PLUGINS="${PROJECT_BINARY_DIR}/tests/unit/plugin/libraries")
add_dependencies(test_daemon ${CONDUCTOR_BUNDLED_PLUGINS} sample memory-frozen crash-in-constructor)
