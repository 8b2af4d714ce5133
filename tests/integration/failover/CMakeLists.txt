conductor_add_plugin(older-driver SOURCES older_driver.cpp LINK conductor_admin_driver OUTPUT_DIRECTORY ${CMAKE_CURRENT_BINARY_DIR})
add_dependencies(python_tests older-driver)
