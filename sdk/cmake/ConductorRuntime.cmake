# cpack runs this after it has staged the libraries of conductor_add_package(). It makes the package depend on a daemon
# whose C++ library is new enough for them.
#
# A daemon that provides conductord-gcc-runtime has its own libstdc++ and libgcc_s, of that release of GCC, and ignores
# the host's. Any other daemon uses the host's.

# A release of GCC, and the newest versions of GLIBCXX and CXXABI in it. Every supported host has the first row.
set(releases "11 3.4.29 1.3.13" "12 3.4.30 1.3.13" "13 3.4.31 1.3.14" "13.2 3.4.32 1.3.14" "14 3.4.33 1.3.15"
  "15 3.4.34 1.3.15" "16 3.4.35 1.3.17" "16.2 3.4.36 1.3.17")
set(needed 16.3)  # if no row has what the libraries need

foreach(family GLIBCXX CXXABI GCC)
  set(newest_${family} 0)
endforeach()
file(GLOB_RECURSE libraries "${CPACK_TEMPORARY_DIRECTORY}/*.so" "${CPACK_TEMPORARY_DIRECTORY}/*.so.*")
foreach(library IN LISTS libraries)
  file(STRINGS "${library}" versions REGEX "^(GLIBCXX|CXXABI|GCC)_[0-9.]+$")
  foreach(version IN LISTS versions)
    string(REGEX MATCH "(.+)_(.+)" matched "${version}")
    if(CMAKE_MATCH_2 VERSION_GREATER newest_${CMAKE_MATCH_1})
      set(newest_${CMAKE_MATCH_1} ${CMAKE_MATCH_2})
    endif()
  endforeach()
endforeach()

foreach(row IN LISTS releases)
  string(REGEX MATCH "(.+) (.+) (.+)" matched "${row}")
  if(newest_GCC VERSION_LESS_EQUAL CMAKE_MATCH_1 AND newest_GLIBCXX VERSION_LESS_EQUAL CMAKE_MATCH_2
     AND newest_CXXABI VERSION_LESS_EQUAL CMAKE_MATCH_3)
    set(needed ${CMAKE_MATCH_1})
    break()
  endif()
endforeach()

macro(_conductor_add_to field entry)
  if(${field})
    string(APPEND ${field} ", ")
  endif()
  string(APPEND ${field} "${entry}")
endmacro()

if(needed VERSION_GREATER 11)
  _conductor_add_to(CPACK_DEBIAN_PACKAGE_DEPENDS "conductord-gcc-runtime (>= ${needed}) | libstdc++6 (>= ${needed})")
  _conductor_add_to(CPACK_DEBIAN_PACKAGE_BREAKS "conductord-gcc-runtime (<< ${needed})")
  _conductor_add_to(CPACK_RPM_PACKAGE_REQUIRES "(conductord-gcc-runtime >= ${needed} or libstdc++ >= ${needed})")
  _conductor_add_to(CPACK_RPM_PACKAGE_CONFLICTS "conductord-gcc-runtime < ${needed}")
  # rpmbuild would demand the same versions of the host in any case.
  string(APPEND CPACK_RPM_SPEC_MORE_DEFINE "\n%define __requires_exclude ^lib(stdc[+][+]|gcc_s)[.]so")
endif()
