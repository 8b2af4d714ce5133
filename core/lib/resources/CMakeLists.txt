conductor_module(resources SOURCES resources.cpp LINK conductor_base Threads::Threads)
