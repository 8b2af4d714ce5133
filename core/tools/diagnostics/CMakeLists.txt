conductor_module(diagnostics
  SOURCES diagnostics.cpp exposed_files.cpp probe_connections.cpp probe_disk.cpp probe_locks.cpp probe_node.cpp probe_path.cpp
    probe_port.cpp
  LINK conductor_bindings conductor_cluster_view conductor_peer_poller conductor_rpc conductor_transport conductor_wire)
conductor_rarely_run(conductor_diagnostics)
