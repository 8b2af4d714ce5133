# The daemon and its data directory: small volumes and refused starts.
add_library(small_volume MODULE small_volume.c)
conductor_test(volume
  SOURCES store_opener_test.cpp volume_test.cpp ../conductord.cpp ../../unit/payload/recipe.cpp
    ../../support/store_model.cpp
  LINK conductor_daemon conductor_test_sites
  LABELS integration)
target_compile_definitions(test_volume PRIVATE CONDUCTOR_SMALL_VOLUME_LIBRARY="$<TARGET_FILE:small_volume>")
add_dependencies(test_volume conductord driver-op-node health-op-node small_volume)
