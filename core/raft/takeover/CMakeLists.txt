conductor_module(takeover
  SOURCES bolt_reader.cpp bolt_writer.cpp go_snapshot.cpp go_store.cpp ownership.cpp revert.cpp take_over.cpp
  LINK conductor_auth conductor_storage)
conductor_rarely_run(conductor_takeover)
