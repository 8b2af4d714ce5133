add_executable(abi_sizes sizes.c node_traits.c)
target_link_libraries(abi_sizes PRIVATE conductor_sdk)

add_test(NAME abi_headers COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/headers.sh ${PROJECT_SOURCE_DIR}/sdk)
add_test(NAME abi_sizes COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/sizes.sh $<TARGET_FILE:abi_sizes>
  ${PROJECT_SOURCE_DIR}/sdk/abi/sizes.txt)
add_test(NAME abi_frozen COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/frozen.sh ${PROJECT_SOURCE_DIR}/sdk
  ${CMAKE_CURRENT_SOURCE_DIR}/sizes.c)
# A sanitizer adds symbols of its own to a library.
if(NOT CONDUCTOR_SANITIZE)
  add_test(NAME abi_bundled COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/bundled.sh ${PROJECT_SOURCE_DIR} ${CMAKE_COMMAND})
  set_tests_properties(abi_bundled PROPERTIES TIMEOUT 900)
  add_test(NAME abi_symbols COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/symbols.sh ${CONDUCTOR_PLUGIN_OUTPUT_DIRECTORY})
endif()
add_test(NAME abi_tripwire COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/tripwire.sh ${PROJECT_SOURCE_DIR}/sdk
  ${CMAKE_CURRENT_SOURCE_DIR}/types.c)
set_tests_properties(abi_headers PROPERTIES TIMEOUT 900)
set_tests_properties(abi_tripwire PROPERTIES SKIP_REGULAR_EXPRESSION "^skipped: ")
