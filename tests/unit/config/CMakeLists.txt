conductor_test(config
  SOURCES example_test.cpp file_test.cpp flags_test.cpp go_values_test.cpp help_test.cpp load_test.cpp
          mistakes_test.cpp replay_test.cpp shipped_test.cpp
  LINK conductor_config conductor_local_daemon ZLIB::ZLIB)
