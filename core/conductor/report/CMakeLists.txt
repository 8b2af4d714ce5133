conductor_module(report
  SOURCES report.cpp start_obstacle.cpp
  LINK conductor_base)
conductor_rarely_run(conductor_report)
