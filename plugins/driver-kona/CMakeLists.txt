# kona-node has op-node's admin API, except for start and stop.
conductor_add_plugin(driver-kona SOURCES driver_kona.cpp LINK conductor_admin_driver)
