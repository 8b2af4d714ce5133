# Precompiled headers for the preset `quick`. Without optimisation, clang spends almost half of its time in the headers
# of the standard library and of Asio. GCC gains too little from this. Include this file after the last target.

set(standard_headers <algorithm> <array> <atomic> <charconv> <chrono> <condition_variable> <deque> <filesystem> <fstream>
  <functional> <future> <map> <memory> <mutex> <optional> <random> <ranges> <set> <span> <sstream> <string> <thread>
  <unordered_map> <variant> <vector>)
set(asio_headers as_tuple awaitable co_spawn io_context ip/tcp post steady_timer use_awaitable write)
list(TRANSFORM asio_headers REPLACE "(.+)" "<boost/asio/\\1.hpp>")

file(CONFIGURE OUTPUT precompiled.cpp CONTENT "")
foreach(header IN ITEMS standard asio)
  add_library(precompiled_${header} OBJECT ${PROJECT_BINARY_DIR}/precompiled.cpp)
  target_link_libraries(precompiled_${header} PRIVATE conductor_flags)
  target_precompile_headers(precompiled_${header} PRIVATE ${standard_headers})
endforeach()
target_link_libraries(precompiled_asio PRIVATE conductor_asio)
target_precompile_headers(precompiled_asio PRIVATE ${asio_headers})

# Sets `out` to the libraries whose compiler flags reach the target.
function(conductor_used_libraries out target)
  get_property(open TARGET ${target} PROPERTY LINK_LIBRARIES)
  set(used)
  while(open)
    list(POP_FRONT open library)
    if(TARGET ${library} AND NOT library IN_LIST used)
      list(APPEND used ${library})
      get_property(further TARGET ${library} PROPERTY INTERFACE_LINK_LIBRARIES)
      list(APPEND open ${further})
    endif()
  endwhile()
  set(${out} ${used} PARENT_SCOPE)
endfunction()

# clang refuses a header that was compiled for another language standard, optimisation or kind of addressing, so such a
# target gets none.
function(conductor_reuse_header target)
  foreach(property IN ITEMS SOURCES COMPILE_OPTIONS CXX_STANDARD POSITION_INDEPENDENT_CODE)
    get_property(${property} TARGET ${target} PROPERTY ${property})
  endforeach()
  if(NOT SOURCES MATCHES "\\.cpp" OR SOURCES MATCHES "\\.c(;|$)" OR "-O1" IN_LIST COMPILE_OPTIONS OR NOT CXX_STANDARD EQUAL 23
     OR NOT POSITION_INDEPENDENT_CODE)
    return()
  endif()
  conductor_used_libraries(used ${target})
  if(conductor_runtime IN_LIST used)  # it has the compiled part of Asio, which that header refers to
    target_precompile_headers(${target} REUSE_FROM precompiled_asio)
  else()
    target_precompile_headers(${target} REUSE_FROM precompiled_standard)
  endif()
endfunction()

get_property(folders DIRECTORY PROPERTY SUBDIRECTORIES)
while(folders)
  list(POP_FRONT folders folder)
  get_property(targets DIRECTORY ${folder} PROPERTY BUILDSYSTEM_TARGETS)
  foreach(target IN LISTS targets)
    conductor_reuse_header(${target})
  endforeach()
  get_property(inner DIRECTORY ${folder} PROPERTY SUBDIRECTORIES)
  list(APPEND folders ${inner})
endwhile()
