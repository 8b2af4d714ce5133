add_test(NAME alerts COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/alerts_test.py)
add_test(NAME metrics_page COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/metrics_page_test.py)
