conductor_test(crash_images COMPUTES
  SOURCES crash_images_test.cpp crash_run.cpp many_crashes_test.cpp corruption_test.cpp ../../support/crash_files.cpp
    ../../support/faulty_files.cpp ../../support/store_model.cpp
  LINK conductor_storage
  LABELS sim)
