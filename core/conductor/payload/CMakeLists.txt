conductor_module(payload
  SOURCES block_hash.cpp draft.cpp envelope.cpp hex_kernel.cpp keccak.cpp list_root.cpp rlp.cpp scalar.cpp ssz_pool.cpp
    transcode_exact.cpp transcode_fast.cpp transcode_output.cpp unknown_keys.cpp unsafe_head.cpp
  LINK conductor_base)
# Private, so that users of this library need not be compiled for SSE4.2.
target_link_libraries(conductor_payload PRIVATE conductor_rapidjson)
if(CMAKE_BUILD_TYPE STREQUAL Quick)  # the tests would spend more time on hashes than the optimisation takes
  target_compile_options(conductor_payload PRIVATE -O1)
endif()
# At -O1 under TSan, hashing a large block takes seconds, and tests exceed op-node's timeouts.
if(CONDUCTOR_SANITIZE MATCHES thread)
  set_source_files_properties(keccak.cpp PROPERTIES COMPILE_OPTIONS -O3)
endif()
