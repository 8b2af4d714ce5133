conductor_module(base
  SOURCES bytes.cpp check.cpp go_duration.cpp go_text.cpp hex.cpp json_buffer.cpp json_scan.cpp json_view.cpp
          json_write.cpp masked_url.cpp near_name.cpp ordinal.cpp percent.cpp stray_syntax.cpp text.cpp text_file.cpp url.cpp utf8.cpp
  LINK Boost::headers)
