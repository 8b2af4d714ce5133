conductor_test(payload COMPUTES
  SOURCES block_hash_test.cpp divergence_test.cpp envelope_test.cpp exact_test.cpp fast_test.cpp recipe.cpp unknown_keys_test.cpp unsafe_head_test.cpp vectors.cpp
  LINK conductor_payload Threads::Threads OpenSSL::Crypto ZLIB::ZLIB)
