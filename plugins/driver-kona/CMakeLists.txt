# kona-node has op-node's admin API, except for start and stop.
set(shared ${PROJECT_SOURCE_DIR}/plugins/driver-op-node)
conductor_add_plugin(driver-kona SOURCES driver_kona.cpp ${shared}/admin_driver.cpp ${shared}/envelope.cpp
  ${shared}/chain_facts.cpp ${shared}/transaction_encoding.cpp ${shared}/transaction_source.cpp
  LINK conductor_flags)
