conductor_module(runtime
  SOURCES asio.cpp beast.cpp clock.cpp connect.cpp errno_words.cpp io_threads.cpp listener.cpp resolver.cpp task_group.cpp
  LINK conductor_base conductor_asio)

# Both are foreign code and nothing else; instrumenting and optimising them costs minutes and memory.
if(CONDUCTOR_SANITIZE)
  set_source_files_properties(asio.cpp beast.cpp PROPERTIES COMPILE_OPTIONS "-O0;-g1")
endif()

# The logger alone: the daemon and every shell want it, none of them needs Asio for it.
conductor_module(logging
  SOURCES log_format.cpp logging.cpp
  LINK conductor_base Threads::Threads)
