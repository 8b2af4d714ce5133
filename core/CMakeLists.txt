# The compiler flags of all targets, and the function that declares a module.
add_library(conductor_flags INTERFACE)

# Warnings are errors only in the presets, and only with the compilers of this project's checks. Another compiler or
# build type finds other warnings, which must not break a user's build.
option(CONDUCTOR_STRICT "treat warnings as errors" OFF)
if(CONDUCTOR_STRICT AND "${CMAKE_CXX_COMPILER_ID} ${CMAKE_CXX_COMPILER_VERSION}" MATCHES "^(GNU 16|Clang 22)\\.")
  set(warnings_as_errors -Werror)
endif()
target_include_directories(conductor_flags INTERFACE ${PROJECT_SOURCE_DIR})
target_compile_options(conductor_flags INTERFACE
  -Wall -Wextra -Wpedantic -Wshadow -Wconversion -Wsign-conversion -Wnon-virtual-dtor -Wold-style-cast ${warnings_as_errors})
# GCC collects its garbage only above 1 GiB. That saves time, and the largest units need about that much anyway.
target_compile_options(conductor_flags INTERFACE $<$<CXX_COMPILER_ID:GNU>:--param=ggc-min-heapsize=1048576>)
if(CONDUCTOR_SANITIZE)
  target_compile_options(conductor_flags INTERFACE -fsanitize=${CONDUCTOR_SANITIZE} -fno-omit-frame-pointer
    -fno-sanitize-recover=all)
  target_link_options(conductor_flags INTERFACE -fsanitize=${CONDUCTOR_SANITIZE})
  # In instrumented code GCC reports this of sound code, such as std::regex. The other builds keep the warning.
  target_compile_options(conductor_flags INTERFACE $<$<CXX_COMPILER_ID:GNU>:-Wno-maybe-uninitialized>)
  # TSan does not support fences. Asio's reference count uses one, so Boost's own counter replaces it.
  if(CONDUCTOR_SANITIZE MATCHES thread)
    target_compile_options(conductor_flags INTERFACE $<$<CXX_COMPILER_ID:GNU>:-Wno-tsan>)
    target_compile_definitions(conductor_flags INTERFACE BOOST_ASIO_DISABLE_STD_ATOMIC)
  endif()
  target_compile_definitions(conductor_flags INTERFACE BOOST_ASIO_DISABLE_FENCED_BLOCK)
endif()

# Coverage and checks must be in the code under test, not only in the fuzzer (tests/fuzz).
option(CONDUCTOR_FUZZ "build fuzz_* as libFuzzer programs, everything instrumented (clang)" OFF)
if(CONDUCTOR_FUZZ)
  target_compile_options(conductor_flags INTERFACE -fsanitize=fuzzer-no-link,address,undefined
    -fno-omit-frame-pointer -fno-sanitize-recover=all -O1 -g1)
  # ASan does not see a read of an empty optional, or one behind the end of a string_view inside a larger text.
  target_compile_definitions(conductor_flags INTERFACE _GLIBCXX_ASSERTIONS)
  target_link_options(conductor_flags INTERFACE -fsanitize=address,undefined)
endif()

# With SSE4.2, RapidJSON reads up to 16 bytes past the end of its input. Parse only text in a padded base/json_buffer.
add_library(conductor_rapidjson INTERFACE)
if(CMAKE_SYSTEM_PROCESSOR STREQUAL x86_64)
  target_compile_options(conductor_rapidjson INTERFACE -msse4.2)
  target_compile_definitions(conductor_rapidjson INTERFACE RAPIDJSON_SSE42)
endif()
if(CONDUCTOR_FUZZ)
  # RapidJSON 1.1 adds to a null pointer whenever its stack is new, which clang alone reports.
  target_compile_options(conductor_rapidjson INTERFACE -fno-sanitize=pointer-overflow)
endif()
target_compile_definitions(conductor_rapidjson INTERFACE RAPIDJSON_HAS_STDSTRING=1)

# Asio and Beast are compiled once, in core/lib/runtime/asio.cpp.
add_library(conductor_asio INTERFACE)
target_link_libraries(conductor_asio INTERFACE Boost::headers Threads::Threads)
target_compile_definitions(conductor_asio INTERFACE
  BOOST_ASIO_SEPARATE_COMPILATION BOOST_BEAST_SEPARATE_COMPILATION BOOST_ASIO_NO_DEPRECATED)
# GCC inlines Asio's operator new for a coroutine's frame without its operator delete, and finds no match.
target_compile_options(conductor_asio INTERFACE $<$<CXX_COMPILER_ID:GNU>:-Wno-mismatched-new-delete>)

# Parsing Asio, Beast or toml++ takes longer than compiling one of our files, so several sources form one unit (a unity
# build). They share one anonymous namespace.
option(CONDUCTOR_UNITY "compile several sources of a module as one" ON)
function(conductor_unity target batch)
  set_target_properties(${target} PROPERTIES UNITY_BUILD ${CONDUCTOR_UNITY} UNITY_BUILD_BATCH_SIZE ${batch})
  # GCC treats the sources of a unit as headers, and would warn about their types in anonymous namespaces.
  target_compile_options(${target} PRIVATE $<$<CXX_COMPILER_ID:GNU>:-Wno-subobject-linkage>)
endfunction()

# Optimises for size. For code outside the commit path, which runs at most a few times a second.
function(conductor_rarely_run target)
  target_compile_options(${target} PRIVATE $<$<CONFIG:RelWithDebInfo>:-Os>)
endfunction()

# conductor_module(NAME SOURCES a.cpp … LINK targets …): the static library conductor_NAME. Every unit instantiates
# and compiles the same templates again, so only the two largest modules have a second one.
function(conductor_module name)
  cmake_parse_arguments(arg "" "" "SOURCES;LINK" ${ARGN})
  add_library(conductor_${name} STATIC ${arg_SOURCES})
  target_link_libraries(conductor_${name} PUBLIC conductor_flags ${arg_LINK})
  conductor_unity(conductor_${name} 26)
endfunction()

foreach(module IN ITEMS
    lib/base lib/resources lib/runtime lib/tls lib/auth lib/http lib/process_metrics
    raft/consensus raft/wire raft/storage raft/takeover raft/transport raft/node
    conductor/metrics config conductor/payload conductor/peer_status conductor/control
    conductor/report conductor/member conductor/chain_log conductor/rpc
    plugin opstack/relay opstack/proxy opstack/bindings
    tools/cluster_view tools/diagnostics tools/local_daemon tools/conductorctl daemon)
  add_subdirectory(${module})
endforeach()
