# Each folder has one library with its README and tests. The target has the name of the folder.
#
# To add a bundled plugin:
# 1. Copy a folder such as health-disk, and change the names and the id. CMake finds the folder and its *_test.cpp.
# 2. List the library in tests/unit/conformance/bundled_test.cpp and in docs/plugins.md.
# 3. A plugin runs only if the configuration names it. To enable it by default or by a flag, add it to
#    core/opstack/bindings/plugin_requests.cpp.

# After an upgrade of the packages, a daemon that still runs loads the new plugins at a reload. It may have an older C++
# library than they were built with, so each plugin contains the parts that it uses.
option(CONDUCTOR_PORTABLE_PLUGINS "link the C++ library into the bundled plugins" OFF)

file(GLOB folders CONFIGURE_DEPENDS RELATIVE ${CMAKE_CURRENT_SOURCE_DIR} */CMakeLists.txt)
foreach(folder IN LISTS folders)
  get_filename_component(name ${folder} DIRECTORY)
  add_subdirectory(${name})
  conductor_unity(${name} 0)
  target_compile_definitions(${name} PRIVATE CONDUCTOR_VERSION="${PROJECT_VERSION}")
  if(CONDUCTOR_PORTABLE_PLUGINS)
    target_link_options(${name} PRIVATE -static-libstdc++ LINKER:--gc-sections)
  endif()
  list(APPEND bundled ${name})
endforeach()
set(CONDUCTOR_BUNDLED_PLUGINS ${bundled} CACHE INTERNAL "every library of this directory")

# The daemon loads the plugins at run time and cannot start without them.
add_dependencies(conductord ${bundled})
