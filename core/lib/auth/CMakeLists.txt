# Credentials and roles of the RPC port.
conductor_module(auth
  SOURCES caller_book.cpp identity.cpp policy.cpp role.cpp
  LINK conductor_base OpenSSL::Crypto)
