# `./dev check full soak` runs soak.py. This test covers its judge.
find_package(Python3 REQUIRED COMPONENTS Interpreter)
add_test(NAME soak_levels COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/levels_test.py)
