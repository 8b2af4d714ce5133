# The HTTP/1.1 server of the RPC and metrics ports, and the client for nodes and other conductors.
conductor_module(http
  SOURCES addressee.cpp answer.cpp body_pool.cpp client.cpp client_connection.cpp connection.cpp connection_body.cpp
    connection_share.cpp connection_tls.cpp cors.cpp crowding.cpp endpoint.cpp gate.cpp gzip.cpp jsonrpc_client.cpp
    memory_budget.cpp message.cpp parser.cpp request_head.cpp server.cpp side_thread.cpp url.cpp url_path.cpp url_secrets.cpp
  LINK conductor_auth conductor_logging conductor_runtime conductor_tls ZLIB::ZLIB)
