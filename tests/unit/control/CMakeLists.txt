conductor_test(control
  SOURCES ancestry_test.cpp block_time_test.cpp block_timeout_test.cpp control_loop_test.cpp describe_test.cpp
    failed_targets_test.cpp feed_test.cpp foreign_node_test.cpp gossip_evidence_test.cpp head_attempts_test.cpp health_scheduler_test.cpp
    health_status_test.cpp idle_leader_test.cpp leader_choice_test.cpp leaderless_test.cpp node_liveness_test.cpp
    operator_test.cpp orders_test.cpp
    pace_test.cpp pending_calls_test.cpp planned_transfer_test.cpp policy_test.cpp protections_test.cpp rare_orders_test.cpp
    rate_limit_test.cpp reminders_test.cpp reorganisation_test.cpp retries_test.cpp scenarios_test.cpp
    sequencer_start_peers_test.cpp sequencer_start_test.cpp sequencer_state_test.cpp standby_test.cpp start_record_test.cpp
    state_table_test.cpp succession_test.cpp transfer_plan_test.cpp ${PROJECT_SOURCE_DIR}/tests/model/fingerprint.cpp
  LINK conductor_control)
