find_package(CLI11 REQUIRED)
find_library(YAML_LIBRARY yaml REQUIRED)
file(GLOB_RECURSE sources CONFIGURE_DEPENDS RELATIVE ${CMAKE_CURRENT_SOURCE_DIR} *.cpp)
list(REMOVE_ITEM sources main.cpp)
conductor_module(ctl
  SOURCES ${sources}
  LINK conductor_bindings conductor_cluster_view conductor_config conductor_control conductor_http conductor_plugin conductor_plugin_networks conductor_chain_state
    conductor_plugin_rights conductor_payload conductor_local_daemon conductor_member conductor_metrics conductor_takeover conductor_transport conductor_auth conductor_resources OpenSSL::Crypto ${YAML_LIBRARY})
conductor_rarely_run(conductor_ctl)
# The SDK's function text() and the namespace of core/lib/base/text.hpp cannot share a unit.
set_source_files_properties(plugins/conformance.cpp PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)

add_executable(conductorctl main.cpp)
target_link_libraries(conductorctl PRIVATE conductor_ctl CLI11::CLI11)
target_compile_definitions(conductorctl PRIVATE CONDUCTOR_VERSION="v${PROJECT_VERSION}")
conductor_rarely_run(conductorctl)
