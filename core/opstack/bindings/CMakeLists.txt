conductor_module(bindings
  SOURCES chain_facts.cpp flashblocks.cpp node_admin.cpp node_calls.cpp node_endpoints.cpp node_gauges.cpp
    plugin_requests.cpp proxy_log.cpp
  LINK conductor_auth conductor_config conductor_logging conductor_metrics conductor_plugin conductor_plugin_http conductor_proxy conductor_relay conductor_rpc)
conductor_rarely_run(conductor_bindings)
