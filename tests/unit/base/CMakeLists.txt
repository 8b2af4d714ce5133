conductor_test(base SOURCES bytes_test.cpp go_text_test.cpp json_helpers_test.cpp json_scan_test.cpp near_name_test.cpp LINK conductor_base)
