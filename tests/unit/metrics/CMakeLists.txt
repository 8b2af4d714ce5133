conductor_test(metrics
  SOURCES metrics_test.cpp recorded_test.cpp shipped_names_test.cpp scrape.cpp ../rpc/raw_client.cpp
  LINK conductor_rpc conductor_sdk ZLIB::ZLIB)
