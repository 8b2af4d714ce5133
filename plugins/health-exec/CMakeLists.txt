conductor_add_plugin(health-exec SOURCES health_exec.cpp child.cpp program.cpp LINK conductor_flags)
