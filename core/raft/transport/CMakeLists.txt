conductor_module(transport
  SOURCES acceptor.cpp acceptor_tls.cpp allow_list.cpp dial.cpp dial_errors.cpp dialler.cpp identified_peers.cpp
    inbound.cpp loss_rule.cpp peer_link.cpp receive_buffer.cpp rpc_connection.cpp send_window.cpp unidentified_peers.cpp
  LINK conductor_wire conductor_consensus conductor_runtime conductor_logging conductor_tls)
set_source_files_properties(send_window.cpp PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON SKIP_PRECOMPILE_HEADERS ON)
