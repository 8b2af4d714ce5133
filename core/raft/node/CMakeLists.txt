# conductor_raft is the whole Raft library: this node loop with consensus, wire format, storage and transport.
conductor_module(raft
  SOURCES apply.cpp disk_worker.cpp entry_cache.cpp identity_guard.cpp leader_watch.cpp node_loop.cpp
    operations.cpp outbox.cpp raft_links.cpp waiters.cpp writes.cpp
  LINK conductor_consensus conductor_storage conductor_wire conductor_transport conductor_runtime conductor_asio)
