# The toolchain of the presets that use clang. By itself clang would take the C++ library of the system's GCC, which may
# be too old, so it gets that of the g++ on the PATH.
execute_process(COMMAND g++ -print-libgcc-file-name OUTPUT_VARIABLE libgcc COMMAND_ERROR_IS_FATAL ANY)
get_filename_component(gcc "${libgcc}" DIRECTORY)
file(REAL_PATH "${gcc}" gcc)

set(CMAKE_C_COMPILER clang-22)
set(CMAKE_CXX_COMPILER clang++-22)
set(CMAKE_C_FLAGS_INIT "--gcc-install-dir=${gcc}")
set(CMAKE_CXX_FLAGS_INIT "--gcc-install-dir=${gcc}")
set(CMAKE_EXE_LINKER_FLAGS_INIT "-fuse-ld=lld-22 -Wl,-rpath,${gcc}")
