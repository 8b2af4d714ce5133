conductor_test(architecture SOURCES checklists_test.cpp citations_test.cpp modules_test.cpp recordings_test.cpp traps_test.cpp source_tree.cpp)
