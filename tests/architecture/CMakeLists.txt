conductor_test(architecture SOURCES checklists_test.cpp citations_test.cpp modules_test.cpp recordings_test.cpp traps_test.cpp source_tree.cpp)
add_test(NAME stage_groups COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/stage_groups.sh ${PROJECT_SOURCE_DIR})
add_test(NAME ci_steps COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/ci_steps.sh ${PROJECT_SOURCE_DIR})
