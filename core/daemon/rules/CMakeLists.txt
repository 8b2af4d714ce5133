# The daemon's decisions that are not part of the minimal core. They are pure, and the simulator links them too.
file(GLOB sources CONFIGURE_DEPENDS RELATIVE ${CMAKE_CURRENT_SOURCE_DIR} *.cpp)
conductor_module(rules
  SOURCES ${sources}
  LINK conductor_cluster_view conductor_consensus conductor_control conductor_peer_status)
conductor_rarely_run(conductor_rules)
