# The wire is pure and shared with the store, which keeps entries as they travel.
conductor_module(wire
  SOURCES encode.cpp entry.cpp message.cpp msgpack.cpp protocol.cpp
  LINK conductor_base conductor_consensus)
