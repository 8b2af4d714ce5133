# Each folder has one library with its README and tests. The target has the name of the folder.
file(GLOB folders CONFIGURE_DEPENDS RELATIVE ${CMAKE_CURRENT_SOURCE_DIR} */CMakeLists.txt)
foreach(folder IN LISTS folders)
  get_filename_component(name ${folder} DIRECTORY)
  add_subdirectory(${name})
  list(APPEND bundled ${name})
endforeach()
set(CONDUCTOR_BUNDLED_PLUGINS ${bundled} CACHE INTERNAL "every library of this directory")

# The daemon loads the plugins at run time and cannot start without them.
add_dependencies(conductord ${bundled})
