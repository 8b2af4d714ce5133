# The state machine needs no network, so conductorctl can link it without the node loop.
conductor_module(chain_head
  SOURCES head_state.cpp
  LINK conductor_payload)
conductor_module(chain_state
  SOURCES data_directory.cpp repeated_head.cpp
  LINK conductor_chain_head conductor_consensus conductor_payload conductor_storage)
conductor_module(chain_log
  SOURCES chain_log.cpp
  LINK conductor_chain_state conductor_control conductor_raft)
