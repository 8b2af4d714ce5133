# As a dependency of a plugin's project (FetchContent, add_subdirectory), this tree provides only the SDK. The SDK must
# work with the CMake and the compilers of the hosts on which sequencers run.
if(NOT CMAKE_SOURCE_DIR STREQUAL CMAKE_CURRENT_SOURCE_DIR)
  cmake_minimum_required(VERSION 3.25)
  project(conductord LANGUAGES C CXX)
  add_subdirectory(sdk EXCLUDE_FROM_ALL)
  return()
endif()

cmake_minimum_required(VERSION 4.4)
set(version_file ${CMAKE_CURRENT_SOURCE_DIR}/packaging/chart/Chart.yaml)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${version_file})
file(STRINGS ${version_file} version_line REGEX "^version:")
string(REGEX MATCH "[0-9.]+$" version "${version_line}")
set(CMAKE_CXX_SCAN_FOR_MODULES OFF)  # the project has none, and the scan would silently end every unity build
project(conductord VERSION ${version} LANGUAGES C CXX)

# clang uses the C++ library of a GCC too, so the library's version decides for both compilers.
include(CheckSourceCompiles)
check_source_compiles(CXX "#include <version>
  static_assert(_GLIBCXX_RELEASE >= 16);
  int main() {}" CONDUCTOR_HAS_GCC_16)
if(NOT CONDUCTOR_HAS_GCC_16)
  unset(CONDUCTOR_HAS_GCC_16 CACHE)
  message(FATAL_ERROR "conductord needs GCC 16, or clang 22 with the C++ library of GCC 16. ${CMAKE_CXX_COMPILER} is "
    "${CMAKE_CXX_COMPILER_ID} ${CMAKE_CXX_COMPILER_VERSION}, and lacks that library. docs/building.md says how to get it. "
    "Then run cmake with --fresh, because it remembers the compiler.")
endif()

set(CMAKE_CXX_STANDARD 23)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
set(CMAKE_C_STANDARD 23)
set(CMAKE_POSITION_INDEPENDENT_CODE ON)
set(CMAKE_EXPORT_COMPILE_COMMANDS ON)

# The build tree is laid out as an installation: the daemon finds its plugins relative to itself.
set(CMAKE_RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/bin)
set(CONDUCTOR_PLUGIN_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/lib/conductord/plugins)

if(NOT CMAKE_BUILD_TYPE AND NOT CMAKE_CONFIGURATION_TYPES)
  set(CMAKE_BUILD_TYPE RelWithDebInfo CACHE STRING "type of the build" FORCE)
endif()

# Every build keeps the assertions of the libraries, as the tested ones do. toml++ needs its own to refuse a bad file.
foreach(type IN ITEMS "" _RELEASE _RELWITHDEBINFO _MINSIZEREL)
  foreach(flags IN ITEMS CMAKE_C_FLAGS${type} CMAKE_CXX_FLAGS${type})
    string(REGEX REPLACE "-DNDEBUG(=1)?" "" ${flags} "${${flags}}")
  endforeach()
endforeach()

if(CMAKE_SYSTEM_PROCESSOR STREQUAL aarch64)
  # The presets name the flag of x86. And `char` is unsigned here, unlike on the machines that run the fuzzers.
  foreach(flags IN ITEMS CMAKE_C_FLAGS_RELWITHDEBINFO CMAKE_CXX_FLAGS_RELWITHDEBINFO)
    string(REPLACE -fcf-protection -mbranch-protection=standard ${flags} "${${flags}}")
  endforeach()
  add_compile_options(-fsigned-char)
endif()

option(CONDUCTOR_TESTS "build the tests" ON)
set(CONDUCTOR_SANITIZE "" CACHE STRING "value for -fsanitize=, empty for none")

option(CONDUCTOR_COVERAGE "count how often each line runs (clang)" OFF)
if(CONDUCTOR_COVERAGE)
  # Tests end most processes with SIGKILL. With %c the counters live in a mapped file, so they outlast that.
  set(counters "-fprofile-instr-generate=${CMAKE_BINARY_DIR}/profiles/%m%c.profraw")
  add_compile_options("${counters}" -fcoverage-mapping -fprofile-update=atomic "SHELL:-mllvm -runtime-counter-relocation")
  add_link_options("${counters}")
elseif(NOT CMAKE_BUILD_TYPE STREQUAL Debug)
  add_compile_options("-ffile-prefix-map=${PROJECT_SOURCE_DIR}/=")  # the programs do not depend on the place of the checkout
endif()

if(CMAKE_BUILD_TYPE STREQUAL Quick AND CMAKE_CXX_COMPILER_ID STREQUAL Clang)
  set(precompiles_headers ON)
  set(CMAKE_CXX_COMPILE_OPTIONS_PIE ${CMAKE_CXX_COMPILE_OPTIONS_PIC})  # so that programs and libraries can share a header
endif()

# The report of coverage and a precompiled header contain absolute paths, which the cache would carry to other checkouts.
find_program(CCACHE ccache)
if(CCACHE AND NOT CONDUCTOR_COVERAGE AND NOT precompiles_headers)
  set(CMAKE_CXX_COMPILER_LAUNCHER ${CCACHE})
  set(CMAKE_C_COMPILER_LAUNCHER ${CCACHE})
endif()

find_package(Boost 1.81 REQUIRED)
find_package(leveldb REQUIRED)
find_package(OpenSSL REQUIRED)
find_package(ZLIB REQUIRED)
find_package(prometheus-cpp REQUIRED CONFIG)
find_package(Threads REQUIRED)
find_path(RAPIDJSON_HEADERS rapidjson/reader.h REQUIRED)
find_path(TOMLPLUSPLUS_HEADERS toml++/toml.h REQUIRED)
include_directories(SYSTEM ${RAPIDJSON_HEADERS} ${TOMLPLUSPLUS_HEADERS})

add_subdirectory(sdk)
add_subdirectory(core)
add_subdirectory(plugins)
add_subdirectory(packaging)
if(CONDUCTOR_TESTS)
  find_package(Catch2 REQUIRED)  # 2.13 or 3
  enable_testing()
  add_subdirectory(tests)
endif()
if(precompiles_headers)
  include(core/precompiled_headers.cmake)
endif()
