file(GLOB sources CONFIGURE_DEPENDS RELATIVE ${CMAKE_CURRENT_SOURCE_DIR} *_test.cpp)
conductor_test(rules
  SOURCES ${sources}
  LINK conductor_rules)
