conductor_module(report
  SOURCES facts.cpp report.cpp start_obstacle.cpp
  LINK conductor_base conductor_peer_status)
conductor_rarely_run(conductor_report)
