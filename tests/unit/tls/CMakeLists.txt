conductor_test(tls
  SOURCES member_call_test.cpp stream_test.cpp trust_test.cpp
  LINK conductor_http)
