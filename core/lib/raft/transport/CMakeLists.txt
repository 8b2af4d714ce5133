conductor_module(transport
  SOURCES acceptor.cpp allow_list.cpp dial.cpp dial_errors.cpp inbound.cpp peer_link.cpp receive_buffer.cpp
    rpc_connection.cpp unidentified_peers.cpp
  LINK conductor_wire conductor_consensus conductor_runtime conductor_logging)
