# A member does no I/O, so it links only pure modules. The daemon and the simulator both run it.
file(GLOB sources CONFIGURE_DEPENDS RELATIVE ${CMAKE_CURRENT_SOURCE_DIR} *.cpp)
conductor_module(member
  SOURCES ${sources}
  LINK conductor_consensus conductor_control conductor_payload conductor_peer_status conductor_report)
conductor_rarely_run(conductor_member)
