# cpack runs this after it has staged the libraries of conductor_add_package(). It makes the package depend on a daemon
# whose C++ library is new enough for them.
#
# A daemon that provides conductord-gcc-runtime has its own libstdc++ and libgcc_s, of that release of GCC, and ignores
# the host's. Any other daemon uses the host's.

# A release of GCC, and the newest versions of GLIBCXX and CXXABI in it. Every supported host has the first row.
set(releases "11 3.4.29 1.3.13" "12 3.4.30 1.3.13" "13 3.4.32 1.3.14" "14 3.4.33 1.3.15" "15 3.4.34 1.3.15" "16 3.4.36 1.3.17")

foreach(family GLIBCXX CXXABI GCC)
  set(newest_${family} 0)
endforeach()
file(GLOB_RECURSE libraries "${CPACK_TEMPORARY_DIRECTORY}/*.so")
foreach(library IN LISTS libraries)
  file(STRINGS "${library}" versions REGEX "^(GLIBCXX|CXXABI|GCC)_[0-9.]+$")
  foreach(version IN LISTS versions)
    string(REGEX MATCH "(.+)_(.+)" matched "${version}")
    if(CMAKE_MATCH_2 VERSION_GREATER newest_${CMAKE_MATCH_1})
      set(newest_${CMAKE_MATCH_1} ${CMAKE_MATCH_2})
    endif()
  endforeach()
endforeach()

set(needed)
foreach(row IN LISTS releases)
  string(REGEX MATCH "(.+) (.+) (.+)" matched "${row}")
  if(newest_GCC VERSION_GREATER CMAKE_MATCH_1 OR newest_GLIBCXX VERSION_GREATER CMAKE_MATCH_2 OR newest_CXXABI VERSION_GREATER CMAKE_MATCH_3)
    math(EXPR needed "${CMAKE_MATCH_1} + 1")
  endif()
endforeach()

if(needed)
  string(APPEND CPACK_DEBIAN_PACKAGE_DEPENDS ", conductord-gcc-runtime (>= ${needed}) | libstdc++6 (>= ${needed})")
  set(CPACK_DEBIAN_PACKAGE_BREAKS "conductord-gcc-runtime (<< ${needed})")
  string(APPEND CPACK_RPM_PACKAGE_REQUIRES ", (conductord-gcc-runtime >= ${needed} or libstdc++ >= ${needed})")
  set(CPACK_RPM_PACKAGE_CONFLICTS "conductord-gcc-runtime < ${needed}")
  # rpmbuild would demand the same versions of the host in any case.
  string(APPEND CPACK_RPM_SPEC_MORE_DEFINE "\n%define __requires_exclude ^lib(stdc[+][+]|gcc_s)[.]so")
endif()
