# `./dev play` runs play.py. This test takes the manual's tour through it.
add_test(NAME play COMMAND ${CMAKE_COMMAND} -E env CONDUCTOR_BIN=$<TARGET_FILE_DIR:conductord>
  ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/tour_test.py -v)
set_tests_properties(play PROPERTIES TIMEOUT 900 LABELS integration
  ENVIRONMENT PYTHONPATH=${PROJECT_SOURCE_DIR}/tests/support:${PROJECT_SOURCE_DIR}/tests/integration/conductorctl)
