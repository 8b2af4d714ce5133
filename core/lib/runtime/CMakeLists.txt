conductor_module(runtime
  SOURCES asio.cpp beast.cpp call_evidence.cpp clock.cpp connect.cpp errno_text.cpp io_threads.cpp known_names.cpp listener.cpp public_access.cpp
    resolver.cpp task_group.cpp
  LINK conductor_base conductor_resources conductor_asio)

# Both contain only library code. Instrumenting and optimising them would cost minutes and much memory.
if(CONDUCTOR_SANITIZE)
  set_source_files_properties(asio.cpp beast.cpp PROPERTIES COMPILE_OPTIONS "-O0;-g1")
endif()

# A separate library, so that a program can log without linking Asio.
conductor_module(logging
  SOURCES log_format.cpp logging.cpp
  LINK conductor_base Threads::Threads)
