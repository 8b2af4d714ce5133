conductor_module(transport
  SOURCES acceptor.cpp acceptor_tls.cpp allow_list.cpp dial.cpp dial_errors.cpp dialler.cpp identified_peers.cpp
    inbound.cpp peer_link.cpp receive_buffer.cpp rpc_connection.cpp unidentified_peers.cpp
  LINK conductor_wire conductor_consensus conductor_runtime conductor_logging conductor_tls)
