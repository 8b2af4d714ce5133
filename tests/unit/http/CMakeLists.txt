conductor_test(http
  SOURCES client_test.cpp client_tls_test.cpp parsers_test.cpp peer.cpp plugin_http_test.cpp plugin_tls_test.cpp
  LINK conductor_plugin_http)
