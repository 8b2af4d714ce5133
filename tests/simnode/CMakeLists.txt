# Test programs only: nothing of this is installed.
add_library(conductor_simnode STATIC block.cpp block_json.cpp chain.cpp conductor_client.cpp consensus_methods.cpp
  control_methods.cpp execution_methods.cpp fault_spec.cpp gossip.cpp gunzip.cpp http_post.cpp node.cpp p2p_methods.cpp rpc_port.cpp)
target_link_libraries(conductor_simnode PUBLIC conductor_rpc conductor_payload conductor_runtime ZLIB::ZLIB)
# GCC 12 inlines Asio's operator new for a coroutine's frame without its operator delete, and finds no match.
target_compile_options(conductor_simnode PRIVATE $<$<CXX_COMPILER_ID:GNU>:-Wno-mismatched-new-delete>)
conductor_unity(conductor_simnode 8)
add_executable(simnode flashblock_stream.cpp main.cpp)
target_link_libraries(simnode PRIVATE conductor_relay conductor_simnode)
target_compile_options(simnode PRIVATE $<$<CXX_COMPILER_ID:GNU>:-Wno-mismatched-new-delete>)
conductor_unity(simnode 0)
