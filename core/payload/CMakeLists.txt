conductor_module(payload BATCH 6
  SOURCES
    block_hash.cpp draft.cpp envelope.cpp hex_kernel.cpp hex_kernel_avx2.cpp hex_kernel_ssse3.cpp keccak.cpp list_root.cpp
    rlp.cpp scalar.cpp
    ssz_pool.cpp
    transcode_exact.cpp transcode_fast.cpp transcode_output.cpp unsafe_head.cpp withdrawal_list.cpp
  LINK conductor_base)
# Only transcode_fast.cpp includes it; whoever links us need not be compiled for SSE4.2.
target_link_libraries(conductor_payload PRIVATE conductor_rapidjson)
