conductor_test(storage
  SOURCES cold_start_test.cpp corruption_test.cpp crc32c_test.cpp faults_test.cpp log_store_test.cpp real_files_test.cpp record_test.cpp
    second_start_test.cpp fault_sweep_test.cpp vote_file_test.cpp ../../../support/crash_files.cpp ../../../support/faulty_files.cpp
    ../../../support/store_model.cpp
  LINK conductor_chain_head conductor_storage)
