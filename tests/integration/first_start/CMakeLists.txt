# The real daemon with the configurations and hosts that operators have.
conductor_test(first_start
  SOURCES field_test.cpp listen_test.cpp
  LINK conductor_test_support
  LABELS integration)
target_compile_definitions(test_first_start PRIVATE CONDUCTORD="$<TARGET_FILE:conductord>")
add_dependencies(test_first_start conductord)
