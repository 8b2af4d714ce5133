conductor_test(leadership
  SOURCES ../conductord.cpp leadership_test.cpp
  LINK conductor_test_sites
  LABELS cluster)
add_dependencies(test_leadership conductord simnode)
