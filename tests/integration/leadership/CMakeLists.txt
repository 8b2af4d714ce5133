conductor_test(leadership
  SOURCES ../conductord.cpp leadership_test.cpp
  LINK conductor_test_sites
  LABELS integration)
add_dependencies(test_leadership conductord simnode)
