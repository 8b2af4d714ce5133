# Install rules. Each component is a package: daemon, plugins, ctl, compat; sdk/ has its own rules. Everything
# is installed below the prefix, and packaging/build moves usr/etc to /etc. The daemon finds its plugins
# relative to its executable.
include(GNUInstallDirs)

# The programs and libraries that the packages contain.
add_custom_target(shipped DEPENDS conductord conductorctl ${CONDUCTOR_BUNDLED_PLUGINS})

# The packages bundle libraries there. If patchelf had to add this path, it would move the build id out of the
# program's first page, and a core file would lack it.
foreach(program conductord conductorctl)
  set_target_properties(${program} PROPERTIES INSTALL_RPATH "$ORIGIN/../lib/${program}/private"
    BUILD_WITH_INSTALL_RPATH ON INSTALL_RPATH_USE_LINK_PATH ON)
endforeach()

# packaging/build reads where the compiler has its libraries. The name of GCC's own folder is its version.
set(of_compiler PATHS ${CMAKE_CXX_IMPLICIT_LINK_DIRECTORIES} NO_DEFAULT_PATH NO_CMAKE_FIND_ROOT_PATH)
find_file(CONDUCTOR_LIBSTDCXX libstdc++.so.6 ${of_compiler})
find_file(CONDUCTOR_LIBGCC_S libgcc_s.so.1 ${of_compiler})
find_path(CONDUCTOR_GCC_FOLDER crtbegin.o ${of_compiler})

# The unit of a further chain is the plain unit with directories of its own. Its runtime directory is not below
# that of the plain unit, which systemd deletes at each stop. Both of its files must exist, so that a mistyped name starts nothing.
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS systemd/conductord.service)
file(READ systemd/conductord.service unit)
string(REGEX REPLACE "(Description=[^\n]*)" "\\1 (%i)" unit "${unit}")
string(REPLACE "STORAGE_DIR=/var/lib/conductord" "STORAGE_DIR=/var/lib/conductord/%i" unit "${unit}")
string(REGEX REPLACE "# On a new volume[^\n]*\n[^\n]*\nReadWritePaths=[^\n]*" "StateDirectory=conductord/%i\nStateDirectoryMode=0750" unit "${unit}")
string(REPLACE "RuntimeDirectory=conductord" "RuntimeDirectory=conductord-%i" unit "${unit}")
string(REPLACE "EnvironmentFile=-/etc/conductord/"
  "Environment=OP_CONDUCTOR_CONFIG=/etc/conductord/%i/conductord.toml\nEnvironmentFile=/etc/conductord/%i/" unit "${unit}")
string(REPLACE "Type=notify" "Type=notify\nSyslogIdentifier=conductord@%i" unit "${unit}")
string(REPLACE "systemctl edit conductord" "systemctl edit conductord@NAME" unit "${unit}")
file(GENERATE OUTPUT "${CMAKE_CURRENT_BINARY_DIR}/conductord@.service" CONTENT "${unit}")

install(TARGETS conductord RUNTIME DESTINATION bin COMPONENT daemon)
install(FILES systemd/conductord.service "${CMAKE_CURRENT_BINARY_DIR}/conductord@.service" DESTINATION lib/systemd/system COMPONENT daemon)
install(PROGRAMS systemd/reload container/entrypoint DESTINATION share/conductord COMPONENT daemon)
install(FILES systemd/conductord.conf DESTINATION lib/sysusers.d COMPONENT daemon)
install(FILES systemd/10-conductord.conf DESTINATION lib/sysctl.d COMPONENT daemon)
install(FILES systemd/needrestart.conf DESTINATION etc/needrestart/conf.d RENAME conductord.conf COMPONENT daemon)
install(FILES man/conductord.8 DESTINATION share/man/man8 COMPONENT daemon)
install(FILES etc/conductord.env etc/conductord.toml DESTINATION etc/conductord COMPONENT daemon)
install(FILES etc/conductord.env etc/conductord.toml DESTINATION share/conductord COMPONENT daemon)  # for further chains
install(FILES ../config/conductord.example.toml ../config/haproxy.cfg ../config/proxyd.toml ../config/our-chain.toml
  ../config/compose.yaml dashboards/conductord.json dashboards/conductord.rules.yml
  DESTINATION share/doc/conductord/examples COMPONENT daemon)
install(DIRECTORY ../config/two-networks DESTINATION share/doc/conductord/examples COMPONENT daemon)
install(DIRECTORY ../docs/images DESTINATION share/doc/conductord COMPONENT daemon)
foreach(component daemon plugins sdk)
  install(CODE "set(sources [[${PROJECT_SOURCE_DIR}]])
    set(component ${component})
    include([[${CMAKE_CURRENT_SOURCE_DIR}/pages.cmake]])" COMPONENT ${component})
endforeach()

# Each folder of plugins/ holds one library.
get_property(folders DIRECTORY ${PROJECT_SOURCE_DIR}/plugins PROPERTY SUBDIRECTORIES)
foreach(folder IN LISTS folders)
  get_property(targets DIRECTORY ${folder} PROPERTY BUILDSYSTEM_TARGETS)
  foreach(target IN LISTS targets)
    get_target_property(kind ${target} TYPE)
    if(kind STREQUAL MODULE_LIBRARY)
      install(TARGETS ${target} LIBRARY DESTINATION lib/conductord/plugins COMPONENT plugins)
    endif()
  endforeach()
endforeach()

install(TARGETS conductorctl RUNTIME DESTINATION bin COMPONENT ctl)
install(DIRECTORY man/ DESTINATION share/man/man1 COMPONENT ctl FILES_MATCHING PATTERN "conductorctl*.1")
install(FILES completions/conductorctl.bash DESTINATION share/bash-completion/completions RENAME conductorctl COMPONENT ctl)
install(FILES completions/conductorctl.fish DESTINATION share/fish/vendor_completions.d COMPONENT ctl)
install(FILES completions/_conductorctl DESTINATION share/zsh/site-functions COMPONENT ctl)

# A link for units and scripts that start op-conductor.
install(CODE [[
  set(bin "$ENV{DESTDIR}${CMAKE_INSTALL_PREFIX}/bin")
  file(MAKE_DIRECTORY "${bin}")
  file(CREATE_LINK conductord "${bin}/op-conductor" SYMBOLIC)
  set(man "$ENV{DESTDIR}${CMAKE_INSTALL_PREFIX}/share/man/man8")
  file(MAKE_DIRECTORY "${man}")
  file(WRITE "${man}/op-conductor.8" ".so man8/conductord.8\n")
]] COMPONENT compat)
