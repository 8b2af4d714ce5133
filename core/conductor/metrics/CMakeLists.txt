conductor_module(metrics
  SOURCES exposition.cpp metrics.cpp process.cpp
  LINK conductor_base prometheus-cpp::core Threads::Threads)
