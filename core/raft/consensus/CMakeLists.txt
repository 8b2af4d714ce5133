conductor_module(consensus
  SOURCES admission.cpp changes.cpp cluster_id.cpp describe.cpp disk_stall.cpp election.cpp follower.cpp invariants.cpp leader.cpp
    log.cpp membership.cpp raft.cpp reads.cpp replication.cpp snapshot.cpp sole_survivor.cpp transfer.cpp vote.cpp vote_hold.cpp
  LINK conductor_base)
