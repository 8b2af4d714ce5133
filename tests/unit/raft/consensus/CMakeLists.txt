conductor_test(consensus COMPUTES
  SOURCES changes_test.cpp election_test.cpp follower_test.cpp
          fast_failover_test.cpp leader_test.cpp parts_test.cpp sole_voter_test.cpp stall_test.cpp random_inputs_test.cpp
          stuck_commit_test.cpp
  LINK conductor_consensus)
