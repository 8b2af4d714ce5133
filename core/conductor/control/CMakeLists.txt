# The control loop does no I/O, so it links only pure modules.
conductor_module(control
  SOURCES ancestry.cpp backoff.cpp block_watch.cpp control_loop.cpp describe.cpp feed.cpp gossip_evidence.cpp handover.cpp
    health_scheduler.cpp health_status.cpp idle_leader.cpp lag_watch.cpp leader_choice.cpp node_liveness.cpp only_copy.cpp orders.cpp
    other_sequencer.cpp policy.cpp policy_inputs.cpp policy_settings.cpp protections.cpp rate_limit.cpp reminders.cpp
    sequencer_start.cpp standby.cpp state_table.cpp succession.cpp transfer_plan.cpp
  LINK conductor_base conductor_peer_status)
conductor_rarely_run(conductor_control)
