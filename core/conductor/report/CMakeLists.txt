conductor_module(report
  SOURCES facts.cpp names.cpp report.cpp
  LINK conductor_base conductor_peer_status)
conductor_rarely_run(conductor_report)
