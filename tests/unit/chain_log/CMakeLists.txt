# ChainLog itself is tested together with the node loop, in ../raft/node.
conductor_test(chain_log
  SOURCES data_directory_test.cpp head_state_test.cpp ../../support/crash_files.cpp ../../support/store_model.cpp
  LINK conductor_chain_state conductor_control)
