# conductorctl as a program, against bundled plugins and the bad libraries of tests/unit/plugin.
conductor_test(conductorctl
  SOURCES conductorctl_test.cpp tool.cpp
  LINK conductor_test_support
  LABELS integration)
target_compile_definitions(test_conductorctl PRIVATE CONDUCTOR_TEST_PLUGINS="${PROJECT_BINARY_DIR}/tests/unit/plugin/libraries")
add_dependencies(test_conductorctl conductorctl conductord ${CONDUCTOR_BUNDLED_PLUGINS} sample crash-in-constructor other-abi bad-magic
  no-symbol unlike-note)

# The checks of the commands that change a cluster, against members that exist only as reports.
conductor_test(ctl_changes SOURCES changes_test.cpp scripted_cluster.cpp LINK conductor_ctl)
