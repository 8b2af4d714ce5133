conductor_module(proxy
  SOURCES node_upstream.cpp proxy.cpp
  LINK conductor_rpc)
