conductor_module(relay
  SOURCES builder_link.cpp channel.cpp current_block.cpp message.cpp relay.cpp server.cpp websocket.cpp
  LINK conductor_http conductor_logging conductor_metrics conductor_runtime ZLIB::ZLIB)
# The relay spends its time in the kernel and in zlib, and Beast takes long to optimise.
target_compile_options(conductor_relay PRIVATE $<$<CONFIG:RelWithDebInfo>:-O1>)
