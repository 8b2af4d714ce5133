# Rows, ladder, hand-over and policy are pure: they link what is pure.
conductor_module(control
  SOURCES action.cpp backoff.cpp control_loop.cpp describe.cpp handover.cpp health_scheduler.cpp health_status.cpp
    invitation.cpp policy.cpp policy_plans.cpp reminders.cpp sequencer_start.cpp state_table.cpp transfer_rate_limit.cpp
  LINK conductor_base conductor_peer_status)
conductor_rarely_run(conductor_control)
