# conductor_add_package(NAME [VERSION v] [MAINTAINER "Name <address>"] [SUMMARY text] [LICENSE name]
#                       [LIBRARIES a.so …] [CONFIG a.toml …])
#
# Lets `cpack` make a deb, and an rpm if rpmbuild is installed. They have the plugins of conductor_add_plugin(), the
# LIBRARIES that Go or Rust has built, and the files of CONFIG in /etc/conductord/conf.d. They depend on a daemon that
# loads this SDK's ABI, and has a C++ library that is new enough. VERSION defaults to that of project(), or else to 1.0.
# Call it once in a project.
include_guard(GLOBAL)

# Sets `out` to the scripts with which `apt remove` sets these files of conf.d aside, as rpm does. dpkg would keep them,
# and their tables would name a library that is gone.
function(_conductor_write_conffiles out folder)
  set(paths "")
  foreach(file IN LISTS ARGN)
    get_filename_component(file "${file}" NAME)
    string(APPEND paths "/etc/conductord/conf.d/${file}\n")
  endforeach()
  file(WRITE "${folder}/conffiles" "${paths}")
  set(each "#!/bin/sh\nset -e\nwhile read -r file; do\n  case $1 in\n")
  set(end "  esac\ndone <<'FILES'\n${paths}FILES\n")
  file(WRITE "${folder}/preinst" "${each}"
    [[    install) [ ! -e "$file.removed" ] || [ -e "$file" ] || mv "$file.removed" "$file" ;;]] "\n${end}")
  file(WRITE "${folder}/postrm" "${each}"
    [[    remove | abort-install) [ ! -e "$file" ] || mv "$file" "$file.removed" ;;]] "\n"
    [[    purge) rm -f "$file.removed" ;;]] "\n${end}")
  set(${out} "${folder}/conffiles" "${folder}/preinst" "${folder}/postrm" PARENT_SCOPE)
endfunction()

# The files that Debian's policy demands of every package.
function(_conductor_install_debian_files folder name version maintainer license)
  string(TIMESTAMP date "%a, %d %b %Y %H:%M:%S +0000" UTC)
  string(TIMESTAMP year "%Y" UTC)
  set(changelog changelog)
  if(version MATCHES "-")
    set(changelog changelog.Debian)
  endif()
  file(WRITE "${folder}/${changelog}" "${name} (${version}) unstable; urgency=medium\n\n  * Version ${version}.\n\n -- ${maintainer}  ${date}\n")
  execute_process(COMMAND gzip -9nf "${folder}/${changelog}")
  file(WRITE "${folder}/copyright" "Copyright ${year} ${maintainer}\nLicense: ${license}\n")
  file(WRITE "${folder}/overrides" "# The backtrace of a crash needs the symbols.\n${name}: unstripped-binary-or-object\n")
  install(FILES "${folder}/${changelog}.gz" "${folder}/copyright" DESTINATION share/doc/${name} COMPONENT plugin-debian EXCLUDE_FROM_ALL)
  install(FILES "${folder}/overrides" DESTINATION share/lintian/overrides RENAME ${name} COMPONENT plugin-debian EXCLUDE_FROM_ALL)
  file(WRITE "${folder}/generator.cmake" "if(CPACK_GENERATOR STREQUAL DEB)\n"
    "  list(APPEND CPACK_INSTALL_CMAKE_PROJECTS [[${CMAKE_BINARY_DIR};${name};plugin-debian;/]])\nendif()\n")
endfunction()

function(conductor_add_package name)
  cmake_parse_arguments(PARSE_ARGV 1 arg "" "VERSION;MAINTAINER;SUMMARY;LICENSE" "LIBRARIES;CONFIG")
  if(arg_UNPARSED_ARGUMENTS)
    message(FATAL_ERROR "conductor_add_package(${name}): unknown arguments: ${arg_UNPARSED_ARGUMENTS}")
  elseif(NOT name MATCHES "^[a-z0-9][a-z0-9+.-]+$")
    message(FATAL_ERROR "conductor_add_package(${name}): the name of a package has only a-z, 0-9, +, - and .")
  endif()
  list(APPEND arg_VERSION ${PROJECT_VERSION} 1.0)
  list(APPEND arg_MAINTAINER "The authors of ${name} <${name}@maintainer.invalid>")
  list(APPEND arg_SUMMARY "Plugins for conductord")
  list(APPEND arg_LICENSE unknown)
  list(GET arg_VERSION 0 CPACK_PACKAGE_VERSION)
  list(GET arg_MAINTAINER 0 CPACK_PACKAGE_CONTACT)
  list(GET arg_SUMMARY 0 CPACK_PACKAGE_DESCRIPTION_SUMMARY)
  list(GET arg_LICENSE 0 CPACK_RPM_PACKAGE_LICENSE)

  get_target_property(headers Conductor::sdk INTERFACE_INCLUDE_DIRECTORIES)
  file(READ "${headers}/conductor/plugin.h" header)
  string(REGEX MATCH "CONDUCTOR_ABI_MAJOR +([0-9]+).*CONDUCTOR_ABI_MINOR +([0-9]+)" matched "${header}")
  set(abi_package conductord-plugin-abi-${CMAKE_MATCH_1})
  set(abi ${CMAKE_MATCH_1}.${CMAKE_MATCH_2})
  set(CPACK_DEBIAN_PACKAGE_DEPENDS "${abi_package} (>= ${abi})")
  set(CPACK_RPM_PACKAGE_REQUIRES "${abi_package} >= ${abi}")
  list(APPEND CPACK_PRE_BUILD_SCRIPTS "${CMAKE_CURRENT_FUNCTION_LIST_DIR}/ConductorRuntime.cmake")

  set(debian "${CMAKE_CURRENT_BINARY_DIR}/debian")
  _conductor_install_debian_files("${debian}" ${name} "${CPACK_PACKAGE_VERSION}" "${CPACK_PACKAGE_CONTACT}" "${CPACK_RPM_PACKAGE_LICENSE}")
  set(CPACK_PROJECT_CONFIG_FILE "${debian}/generator.cmake")
  install(FILES ${arg_LIBRARIES} DESTINATION lib/conductord/plugins COMPONENT plugins)
  set(CPACK_INSTALL_CMAKE_PROJECTS "${CMAKE_BINARY_DIR};${name};plugins;/")
  if(arg_CONFIG)
    # Only the package writes to /etc. An upgrade keeps what the operator has changed there.
    install(FILES ${arg_CONFIG} DESTINATION /etc/conductord/conf.d COMPONENT plugin-config EXCLUDE_FROM_ALL)
    list(APPEND CPACK_INSTALL_CMAKE_PROJECTS "${CMAKE_BINARY_DIR};${name};plugin-config;/")
    _conductor_write_conffiles(CPACK_DEBIAN_PACKAGE_CONTROL_EXTRA "${debian}" ${arg_CONFIG})
    foreach(file IN LISTS arg_CONFIG)
      get_filename_component(file "${file}" NAME)
      list(APPEND CPACK_RPM_USER_FILELIST "%config(noreplace) /etc/conductord/conf.d/${file}")
    endforeach()
  endif()

  # The daemon loads nothing from a directory that others may write, whatever the author's umask was.
  set(CPACK_INSTALL_DEFAULT_DIRECTORY_PERMISSIONS OWNER_READ OWNER_WRITE OWNER_EXECUTE GROUP_READ GROUP_EXECUTE WORLD_READ WORLD_EXECUTE)
  set(CPACK_DEBIAN_PACKAGE_CONTROL_STRICT_PERMISSION ON)
  set(CPACK_RPM_EXCLUDE_FROM_AUTO_FILELIST_ADDITION /usr/lib/conductord /usr/lib/conductord/plugins /etc/conductord /etc/conductord/conf.d)
  # rpmbuild would strip the libraries, and a backtrace would then name no line.
  set(CPACK_RPM_SPEC_MORE_DEFINE "%define _build_id_links none\n%define __os_install_post %{nil}")
  set(CPACK_PACKAGING_INSTALL_PREFIX /usr)
  set(CPACK_PACKAGE_RELOCATABLE OFF)
  set(CPACK_PACKAGE_NAME ${name})
  set(CPACK_PACKAGE_DESCRIPTION "conductord loads these libraries when its configuration names them.")
  set(CPACK_RPM_PACKAGE_DESCRIPTION "${CPACK_PACKAGE_DESCRIPTION}")
  set(CPACK_DEBIAN_FILE_NAME DEB-DEFAULT)
  set(CPACK_RPM_FILE_NAME RPM-DEFAULT)

  find_program(CONDUCTOR_RPMBUILD rpmbuild)
  find_program(CONDUCTOR_DPKG dpkg)
  find_program(CONDUCTOR_SHLIBDEPS dpkg-shlibdeps)
  find_program(CONDUCTOR_FILE file)
  if(CONDUCTOR_SHLIBDEPS AND CONDUCTOR_FILE)
    set(CPACK_DEBIAN_PACKAGE_SHLIBDEPS ON)
  endif()
  if(NOT CONDUCTOR_DPKG)  # CPack would otherwise write i386
    string(REPLACE x86_64 amd64 architecture "${CMAKE_SYSTEM_PROCESSOR}")
    string(REPLACE aarch64 arm64 CPACK_DEBIAN_PACKAGE_ARCHITECTURE "${architecture}")
  endif()
  set(CPACK_GENERATOR DEB)
  if(CONDUCTOR_RPMBUILD)
    list(APPEND CPACK_GENERATOR RPM)
  else()
    message(STATUS "conductor_add_package(${name}): rpmbuild is not installed, so cpack makes only the deb")
  endif()
  include(CPack)
endfunction()
