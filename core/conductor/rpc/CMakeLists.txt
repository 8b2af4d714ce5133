conductor_module(rpc
  SOURCES commit_handler.cpp conductor_methods.cpp dispatcher.cpp jsonrpc_frame.cpp methods.cpp
    metrics_observer.cpp metrics_route.cpp operator_methods.cpp params.cpp status_methods.cpp routes.cpp
  LINK conductor_http conductor_metrics conductor_payload conductor_peer_status)
