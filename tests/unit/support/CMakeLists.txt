# The parts of tests/support that decide whether another test passes.
conductor_test(support SOURCES steady_test.cpp LINK conductor_test_support)
