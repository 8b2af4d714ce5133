# Test programs only: nothing of this is installed.
add_library(conductor_simnode STATIC block.cpp block_json.cpp chain.cpp conductor_client.cpp consensus_methods.cpp
  control_methods.cpp execution_methods.cpp fault_spec.cpp gossip.cpp gunzip.cpp http_post.cpp journal.cpp node.cpp
  node_import.cpp p2p_methods.cpp rpc_port.cpp)
target_link_libraries(conductor_simnode PUBLIC conductor_rpc conductor_payload conductor_runtime ZLIB::ZLIB)
conductor_unity(conductor_simnode 0)
add_executable(simnode flashblock_stream.cpp main.cpp)
target_link_libraries(simnode PRIVATE conductor_relay conductor_simnode)
conductor_unity(simnode 0)
