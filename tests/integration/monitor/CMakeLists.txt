set(variables PYTHONPATH=${PROJECT_SOURCE_DIR}/tests/support CONDUCTOR_BIN=$<TARGET_FILE_DIR:conductord>
  DISK_FAULTS_LIBRARY=$<TARGET_FILE:disk_faults> WALL_CLOCK_LIBRARY=$<TARGET_FILE:wall_clock>)
foreach(name IN ITEMS doctor monitor)
  add_test(NAME ${name} COMMAND /usr/bin/python3 -B ${CMAKE_CURRENT_SOURCE_DIR}/${name}_test.py)
  set_tests_properties(${name} PROPERTIES TIMEOUT 900 LABELS integration ENVIRONMENT "${variables}")
endforeach()
