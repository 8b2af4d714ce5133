# The other tests of this folder need built packages; `./dev check full` runs them.
add_test(NAME installed_pages COMMAND ${CMAKE_COMMAND} -E env CONDUCTOR_BUILD=${PROJECT_BINARY_DIR}
  ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/pages_test.py)
set_tests_properties(installed_pages PROPERTIES TIMEOUT 300 LABELS integration)
