# The SDK: the C interface, its C++ layer, and conductor_add_plugin(). It does not depend on the rest of the tree.
# `cmake --install BUILD --component sdk --prefix DIR` puts it where find_package(Conductor) and pkg-config find it.
add_library(conductor_sdk INTERFACE)
add_library(Conductor::sdk ALIAS conductor_sdk)
target_include_directories(conductor_sdk INTERFACE ${CMAKE_CURRENT_SOURCE_DIR}/include)

set(CONDUCTOR_PLUGIN_MAP ${CMAKE_CURRENT_SOURCE_DIR}/plugin.map CACHE INTERNAL "exports one symbol")
include(${CMAKE_CURRENT_SOURCE_DIR}/cmake/ConductorPlugin.cmake)

file(READ include/conductor/plugin.h header)
string(REGEX MATCH "CONDUCTOR_ABI_MAJOR +([0-9]+)" matched "${header}")
set(CONDUCTOR_SDK_VERSION ${CMAKE_MATCH_1})
string(REGEX MATCH "CONDUCTOR_ABI_MINOR +([0-9]+)" matched "${header}")
string(APPEND CONDUCTOR_SDK_VERSION .${CMAKE_MATCH_1})

include(CMakePackageConfigHelpers)
write_basic_package_version_file(${CMAKE_CURRENT_BINARY_DIR}/ConductorConfigVersion.cmake
  VERSION ${CONDUCTOR_SDK_VERSION} COMPATIBILITY SameMajorVersion ARCH_INDEPENDENT)
configure_file(cmake/conductor.pc.in ${CMAKE_CURRENT_BINARY_DIR}/conductor.pc @ONLY)
install(DIRECTORY include/conductor DESTINATION include COMPONENT sdk)
install(FILES cmake/ConductorConfig.cmake cmake/ConductorPackage.cmake cmake/ConductorPlugin.cmake cmake/ConductorRuntime.cmake plugin.map
  ${CMAKE_CURRENT_BINARY_DIR}/ConductorConfigVersion.cmake DESTINATION share/cmake/Conductor COMPONENT sdk)
install(FILES ${CMAKE_CURRENT_BINARY_DIR}/conductor.pc DESTINATION share/pkgconfig COMPONENT sdk)
install(DIRECTORY examples go rust DESTINATION share/conductor-sdk COMPONENT sdk
  REGEX "/(target|testdata)$|/(descriptor|host)_test\\.go$" EXCLUDE)
