file(GLOB_RECURSE sources CONFIGURE_DEPENDS RELATIVE ${CMAKE_CURRENT_SOURCE_DIR} *.cpp)
list(REMOVE_ITEM sources main.cpp)
conductor_module(daemon
  SOURCES ${sources}
  LINK conductor_bindings conductor_cluster_view conductor_config conductor_control conductor_diagnostics conductor_logging conductor_metrics conductor_peer_poller conductor_peer_status
    conductor_plugin conductor_plugin_http conductor_plugin_isolation conductor_plugin_networks conductor_plugin_rights
    conductor_chain_log conductor_relay conductor_rpc conductor_member conductor_storage conductor_takeover conductor_transport)
# The commit path is in other modules, so this one is compiled for size.
conductor_rarely_run(conductor_daemon)

add_executable(conductord main.cpp)
target_link_libraries(conductord PRIVATE conductor_daemon)
target_link_options(conductord PRIVATE LINKER:--gc-sections)
target_compile_definitions(conductord PRIVATE CONDUCTOR_VERSION="v${PROJECT_VERSION}")
conductor_rarely_run(conductord)
