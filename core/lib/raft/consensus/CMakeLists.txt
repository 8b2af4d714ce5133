conductor_module(consensus BATCH 4
  SOURCES changes.cpp describe.cpp election.cpp follower.cpp invariants.cpp leader.cpp log.cpp membership.cpp
    raft.cpp reads.cpp replication.cpp snapshot.cpp transfer.cpp vote.cpp vote_hold.cpp
  LINK conductor_base)
