# Uses the SDK like a third party: installs it, builds its examples with each available compiler, and loads them
# into the host and the real daemon.
conductor_test(sdk
  SOURCES sdk_test.cpp installed_sdk.cpp
  LINK conductor_test_support conductor_plugin
  LABELS integration)
target_compile_definitions(test_sdk PRIVATE
  CONDUCTOR_BUILD="${PROJECT_BINARY_DIR}" CONDUCTOR_CMAKE="${CMAKE_COMMAND}" CONDUCTOR_SANITIZE="${CONDUCTOR_SANITIZE}")
add_dependencies(test_sdk conductord conductorctl)

add_test(NAME sdk_from_git COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/from_git.sh ${PROJECT_SOURCE_DIR})

# Real daemons with plugins that are built from the installed SDK. One case by hand:
#   PYTHONPATH=tests/support:tests/integration/conductorctl CONDUCTOR_BIN=build/…/bin python3 -B tests/sdk/profiles_test.py -k reload
find_package(Python3 REQUIRED COMPONENTS Interpreter)
foreach(name IN ITEMS chat checks cluster debugging declarations delivery drop_in exhaustion go isolation languages leftovers own_chain
    private_ports profiles programs rights rust strategy)
  add_test(NAME sdk_${name} COMMAND ${CMAKE_COMMAND} -E env CONDUCTOR_BIN=$<TARGET_FILE_DIR:conductord> CMAKE=${CMAKE_COMMAND}
    ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/${name}_test.py -v)
  set_tests_properties(sdk_${name} PROPERTIES TIMEOUT 900 LABELS integration
    ENVIRONMENT PYTHONPATH=${PROJECT_SOURCE_DIR}/tests/support:${PROJECT_SOURCE_DIR}/tests/integration/conductorctl)
endforeach()
if(CONDUCTOR_SANITIZE STREQUAL "thread")  # TSan cannot see how the Go runtime orders its threads
  set_tests_properties(sdk_go sdk_languages PROPERTIES DISABLED TRUE)
endif()
add_dependencies(integration_tests sample crash-in-constructor hangs-in-describe misses-symbol)
add_test(NAME sdk_readme_check COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/readme_check.sh ${PROJECT_SOURCE_DIR} ${CMAKE_CXX_COMPILER})
