conductor_test(runtime SOURCES clock_test.cpp deadline_test.cpp listener_test.cpp port_test.cpp public_access_test.cpp resolver_test.cpp task_group_test.cpp LINK conductor_runtime)

conductor_test(logging
  SOURCES log_format_test.cpp log_recordings_test.cpp logging_test.cpp
  LINK conductor_logging ZLIB::ZLIB)
