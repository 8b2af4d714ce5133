# Embeds networks.toml in the library as a string, without parsing it at build time.
set(table ${CMAKE_CURRENT_SOURCE_DIR}/networks.toml)
set(embedded ${CMAKE_CURRENT_BINARY_DIR}/networks.cpp)
add_custom_command(OUTPUT ${embedded}
  COMMAND ${CMAKE_COMMAND} -D TABLE=${table} -D OUT=${embedded} -P ${CMAKE_CURRENT_SOURCE_DIR}/embed.cmake
  DEPENDS ${table} embed.cmake)
conductor_add_plugin(profile-superchain SOURCES profile_superchain.cpp catalogue.cpp ${embedded} LINK conductor_flags)
