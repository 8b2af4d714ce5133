# Reads and sends recorded exchanges; shared with the integration tests.
add_library(conductor_test_recordings STATIC raw_client.cpp recordings.cpp)
target_link_libraries(conductor_test_recordings PUBLIC conductor_test_main conductor_base ZLIB::ZLIB)

conductor_test(rpc
  SOURCES calls_test.cpp fixture.cpp http_test.cpp limits_test.cpp mutated_commits_test.cpp operator_test.cpp parsers_test.cpp
          status_methods_test.cpp recordings_test.cpp waiting_test.cpp ../http/peer.cpp
  LINK conductor_test_recordings conductor_proxy ZLIB::ZLIB)
