# TLS for all ports and clients: OpenSSL on Asio's sockets.
conductor_module(tls
  SOURCES session.cpp
  LINK conductor_runtime OpenSSL::SSL)
