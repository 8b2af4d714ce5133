# conductorctl against real daemons and simulated nodes. One case by hand:
#   PYTHONPATH=tests/support CONDUCTOR_BIN=build/…/bin python3 -B tests/integration/conductorctl/changes_test.py -k drain
find_package(Python3 REQUIRED COMPONENTS Interpreter)
file(GLOB scripts CONFIGURE_DEPENDS *_test.py)
list(FILTER scripts EXCLUDE REGEX /upgrade_test.py$)  # ./dev check full upgrade runs it with older programs
foreach(script IN LISTS scripts)
  get_filename_component(name ${script} NAME_WE)
  string(REGEX REPLACE "(.*)_test" "conductorctl_\\1" name ${name})
  add_test(NAME ${name} COMMAND ${CMAKE_COMMAND} -E env CONDUCTOR_BIN=$<TARGET_FILE_DIR:conductorctl> ${Python3_EXECUTABLE} -B ${script} -v)
  set_tests_properties(${name} PROPERTIES TIMEOUT 900 LABELS integration ENVIRONMENT PYTHONPATH=${PROJECT_SOURCE_DIR}/tests/support)
endforeach()
set_tests_properties(conductorctl_orders conductorctl_runbook PROPERTIES COST 160)
set_tests_properties(conductorctl_renewal PROPERTIES COST 400)
# Their floods would cost the clusters of other tests their leaders.
set_tests_properties(conductorctl_limits conductorctl_raft_limits PROPERTIES RUN_SERIAL ON)
# At its bounds a handshake has 350 ms to spare, and the packets pass through a thread of the test.
set_tests_properties(conductorctl_slow PROPERTIES RUN_SERIAL ON)

conductor_add_plugin(older-driver SOURCES older_driver.cpp LINK conductor_admin_driver OUTPUT_DIRECTORY ${CMAKE_CURRENT_BINARY_DIR})
add_dependencies(integration_tests older-driver)
