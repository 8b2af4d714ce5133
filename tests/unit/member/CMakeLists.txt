file(GLOB sources CONFIGURE_DEPENDS RELATIVE ${CMAKE_CURRENT_SOURCE_DIR} *_test.cpp)
conductor_test(member
  SOURCES ${sources}
  LINK conductor_member)
