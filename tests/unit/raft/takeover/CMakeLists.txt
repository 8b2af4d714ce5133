conductor_test(takeover
  SOURCES conversion_test.cpp ../../../support/crash_files.cpp ../../../support/faulty_files.cpp
  LINK conductor_takeover)
