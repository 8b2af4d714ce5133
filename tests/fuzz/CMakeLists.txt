# conductor_fuzz(NAME SOURCES a.cpp … LINK targets …): the program fuzz_NAME around one LLVMFuzzerTestOneInput, and
# a ctest that replays tests/data/fuzz/NAME. With CONDUCTOR_FUZZ (`./dev build fuzz`) it is a libFuzzer program:
#   build/fuzz/bin/fuzz_NAME -max_total_time=300 SCRATCH_FOLDER tests/data/fuzz/NAME
# After fixing a finding, add its input to the corpus under a descriptive name.
if(NOT CONDUCTOR_FUZZ)
  add_library(conductor_fuzz_replay OBJECT replay_main.cpp)
  target_link_libraries(conductor_fuzz_replay PUBLIC conductor_flags)
endif()

# Shared by the targets: limits of memory and time (bounds), and simulated crashes of files (crash_files).
add_library(conductor_fuzz_bounds OBJECT bounds.cpp)
target_link_libraries(conductor_fuzz_bounds PUBLIC conductor_flags)
add_library(conductor_fuzz_crash_files STATIC ../support/crash_files.cpp)
target_link_libraries(conductor_fuzz_crash_files PUBLIC conductor_storage)

add_custom_target(fuzzers)

function(conductor_fuzz name)
  cmake_parse_arguments(arg "" "" "SOURCES;LINK" ${ARGN})
  set(corpus ${PROJECT_SOURCE_DIR}/tests/data/fuzz/${name})
  add_executable(fuzz_${name} ${arg_SOURCES})
  add_dependencies(fuzzers fuzz_${name})
  target_link_libraries(fuzz_${name} PRIVATE conductor_flags ${arg_LINK})
  if(CONDUCTOR_FUZZ)
    target_link_options(fuzz_${name} PRIVATE -fsanitize=fuzzer)
    add_test(NAME fuzz_${name} COMMAND fuzz_${name} -runs=0 ${corpus})
  else()
    target_link_libraries(fuzz_${name} PRIVATE conductor_fuzz_replay)
    target_compile_options(fuzz_${name} PRIVATE ${CONDUCTOR_NOT_OPTIMISED})
    add_test(NAME fuzz_${name} COMMAND fuzz_${name} ${corpus})
  endif()
  set_tests_properties(fuzz_${name} PROPERTIES TIMEOUT 300 LABELS fuzz)
endfunction()

conductor_fuzz(config_file_and_flags SOURCES config_file_and_flags.cpp LINK conductor_config)
conductor_fuzz(configuration SOURCES configuration.cpp LINK conductor_fuzz_bounds conductor_wire)
conductor_fuzz(hex_kernel SOURCES hex_kernel.cpp LINK conductor_payload)
conductor_fuzz(http_request SOURCES http_request.cpp LINK conductor_rpc)
conductor_fuzz(json_commit SOURCES json_commit.cpp LINK conductor_payload)
conductor_fuzz(json_scan SOURCES json_scan.cpp LINK conductor_base)
conductor_fuzz(jsonrpc_frame SOURCES jsonrpc_frame.cpp LINK conductor_rpc)
conductor_fuzz(log_entry SOURCES log_entry.cpp LINK conductor_fuzz_bounds conductor_wire)
conductor_fuzz(rpc_frame SOURCES rpc_frame.cpp LINK conductor_fuzz_bounds conductor_wire)
conductor_fuzz(segment_recovery SOURCES segment_recovery.cpp LINK conductor_fuzz_crash_files)
conductor_fuzz(ssz_envelope SOURCES ssz_envelope.cpp LINK conductor_payload)
conductor_fuzz(url SOURCES url.cpp LINK conductor_config conductor_http)
conductor_fuzz(user_files SOURCES user_files.cpp LINK conductor_bindings conductor_ctl)
conductor_fuzz(vote_file SOURCES vote_file.cpp LINK conductor_fuzz_crash_files)
