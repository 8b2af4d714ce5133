# TLS for all ports and clients: OpenSSL on Asio's sockets.
conductor_module(tls
  SOURCES pem.cpp record_socket.cpp self_test.cpp session.cpp stream.cpp trust.cpp x509.cpp
  LINK conductor_runtime OpenSSL::SSL)
