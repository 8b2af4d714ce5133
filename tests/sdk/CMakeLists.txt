# Uses the SDK like a third party: installs it, builds its examples with each available compiler, and loads them
# into the host and the real daemon.
conductor_test(sdk
  SOURCES sdk_test.cpp installed_sdk.cpp
  LINK conductor_test_support conductor_plugin
  LABELS integration)
target_compile_definitions(test_sdk PRIVATE
  CONDUCTOR_BUILD="${PROJECT_BINARY_DIR}" CONDUCTOR_CMAKE="${CMAKE_COMMAND}" CONDUCTOR_SANITIZE="${CONDUCTOR_SANITIZE}")
add_dependencies(test_sdk conductord conductorctl)
set_tests_properties(sdk PROPERTIES COST 150)

add_test(NAME sdk_from_git COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/from_git.sh ${PROJECT_SOURCE_DIR})

add_dependencies(python_tests sample crash-in-constructor hangs-in-describe misses-symbol)
add_test(NAME sdk_readme_check COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/readme_check.sh ${PROJECT_SOURCE_DIR} ${CMAKE_CXX_COMPILER})
