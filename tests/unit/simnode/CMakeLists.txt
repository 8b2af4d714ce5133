# The library is tested as it is, the program as a process.
conductor_test(simnode
  SOURCES chain_test.cpp conductor_double.cpp publishing_test.cpp replay_test.cpp run_test.cpp slowness_test.cpp
  LINK conductor_simnode conductor_test_support conductor_test_recordings
  LABELS integration)
add_dependencies(test_simnode conductord simnode)
