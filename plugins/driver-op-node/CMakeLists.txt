# What the drivers for op-node's admin API share.
conductor_module(admin_driver
  SOURCES admin_driver.cpp chain_facts.cpp envelope.cpp l1_evidence.cpp node_program.cpp reset_watch.cpp stored_chain.cpp
    sync_status.cpp transaction_encoding.cpp transaction_source.cpp
  LINK conductor_sdk)
set_target_properties(conductor_admin_driver PROPERTIES CXX_VISIBILITY_PRESET hidden VISIBILITY_INLINES_HIDDEN ON)
if(CONDUCTOR_HAS_NO_GNU_UNIQUE)
  target_compile_options(conductor_admin_driver PRIVATE -fno-gnu-unique)
endif()

conductor_add_plugin(driver-op-node SOURCES driver_op_node.cpp LINK conductor_admin_driver)
