# Tests the bundled plugins in the real host against recorded responses. Each test is in its plugin's folder.
set(plugins ${PROJECT_SOURCE_DIR}/plugins)
file(GLOB tests CONFIGURE_DEPENDS ${plugins}/*/*_test.cpp)
conductor_test(plugins ROOT SOURCES ${tests} flows_test.cpp ${PROJECT_SOURCE_DIR}/tests/unit/http/peer.cpp
  LINK conductor_admin_driver conductor_plugin conductor_plugin_http conductor_payload conductor_control conductor_cluster_view conductor_test_recordings)
target_compile_definitions(test_plugins PRIVATE CONDUCTOR_TEST_PLUGINS="${CONDUCTOR_PLUGIN_OUTPUT_DIRECTORY}")
add_dependencies(test_plugins ${CONDUCTOR_BUNDLED_PLUGINS})
