# Credentials and roles of the RPC port.
conductor_module(auth
  SOURCES base64.cpp caller_book.cpp identity.cpp node_call.cpp policy.cpp reader.cpp role.cpp
  LINK conductor_base OpenSSL::Crypto)
