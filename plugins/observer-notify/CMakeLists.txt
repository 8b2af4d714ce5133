set(shared ${PROJECT_SOURCE_DIR}/plugins/health-exec)
conductor_add_plugin(observer-notify SOURCES observer_notify.cpp ${shared}/child.cpp ${shared}/program.cpp LINK conductor_flags)
