cmake_minimum_required(VERSION 3.16)
project(conductor-examples LANGUAGES C CXX)
find_package(Conductor REQUIRED)
enable_testing()  # `ctest` validates each plugin if conductorctl is installed

find_package(OpenSSL 3)
if(OpenSSL_FOUND)
  conductor_add_plugin(health-disk-space SOURCES disk_space.cpp LINK OpenSSL::Crypto VALIDATE path=/)
endif()
conductor_add_plugin(health-node-peers SOURCES node_peers.cpp)
conductor_add_plugin(health-l1-age SOURCES l1_age.cpp)
conductor_add_plugin(health-load SOURCES load.c)
conductor_add_plugin(driver-memory SOURCES memory_driver.cpp)
conductor_add_plugin(driver-rest SOURCES rest_driver.cpp)
conductor_add_plugin(transfer-preferred SOURCES preferred.cpp)
conductor_add_plugin(profile-devnet SOURCES devnet.cpp)

# Unit tests and the conformance suite, if Catch2 and OpenSSL are installed.
find_package(Catch2 QUIET)
if(Catch2_FOUND AND OpenSSL_FOUND)
  add_executable(examples_test examples_test.cpp)
  set_target_properties(examples_test PROPERTIES CXX_STANDARD 17)
  target_link_libraries(examples_test PRIVATE Conductor::sdk Catch2::Catch2WithMain ${CMAKE_DL_LIBS})
  target_compile_definitions(examples_test PRIVATE BUILT="${CMAKE_CURRENT_BINARY_DIR}")
  add_dependencies(examples_test health-disk-space health-node-peers health-l1-age health-load driver-memory
    transfer-preferred profile-devnet)
  add_test(NAME examples COMMAND examples_test)
endif()
