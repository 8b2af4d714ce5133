# Tests the SDK's test kit, and runs its conformance suite on all bundled plugins. Uses only the SDK.
conductor_test(conformance SOURCES bundled_test.cpp hex_test.cpp kit_test.cpp lying_host_test.cpp LINK conductor_sdk ${CMAKE_DL_LIBS})
target_compile_definitions(test_conformance PRIVATE CONDUCTOR_PLUGINS="${CONDUCTOR_PLUGIN_OUTPUT_DIRECTORY}"
  CONDUCTOR_FIXTURES="${CMAKE_CURRENT_BINARY_DIR}")
add_dependencies(test_conformance ${CONDUCTOR_BUNDLED_PLUGINS})

conductor_add_plugin(misbehaving SOURCES misbehaving.cpp LINK conductor_flags
  OUTPUT_DIRECTORY ${CMAKE_CURRENT_BINARY_DIR})
add_dependencies(test_conformance misbehaving)
