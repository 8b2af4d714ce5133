conductor_test(consensus COMPUTES
  SOURCES ../../../support/cluster.cpp ../../../support/cluster_faults.cpp changes_test.cpp cluster_test.cpp election_test.cpp follower_test.cpp
          fast_failover_test.cpp leader_test.cpp parts_test.cpp sole_voter_test.cpp stall_test.cpp random_inputs_test.cpp
  LINK conductor_consensus)
