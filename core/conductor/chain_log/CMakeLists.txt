# The state machine needs no network, so conductorctl can link it without the node loop.
conductor_module(chain_state
  SOURCES data_directory.cpp head_state.cpp
  LINK conductor_consensus conductor_payload conductor_storage)
conductor_module(chain_log
  SOURCES chain_log.cpp
  LINK conductor_chain_state conductor_raft)
