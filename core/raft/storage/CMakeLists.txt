# Debian's package of LevelDB exports a link to snappy, whose development package it does not pull in. The
# shared library brings snappy along by itself.
find_library(CONDUCTOR_LEVELDB leveldb REQUIRED)

conductor_module(storage
  SOURCES batch.cpp crc32c.cpp directory.cpp disk_log.cpp file.cpp format.cpp housekeeper.cpp identity_file.cpp
    leveldb_index.cpp log_store.cpp log_view.cpp posix_files.cpp record.cpp record_reader.cpp
    recovery.cpp segment_file.cpp segment_name.cpp segment_scan.cpp snapshot_body.cpp store_error.cpp trial_files.cpp
    volume.cpp vote_file.cpp
  LINK conductor_base conductor_resources conductor_consensus conductor_wire ${CONDUCTOR_LEVELDB} Threads::Threads)
