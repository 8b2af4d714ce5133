conductor_add_plugin(driver-op-node
  SOURCES driver_op_node.cpp admin_driver.cpp chain_facts.cpp envelope.cpp transaction_encoding.cpp
    transaction_source.cpp
  LINK conductor_flags)
