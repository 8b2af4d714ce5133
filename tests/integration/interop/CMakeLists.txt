# conductord in one cluster with hashicorp/raft. The test builds gopeer if Go and the module are available.
conductor_test(interop
  SOURCES ../conductord.cpp faults_test.cpp go_peer.cpp membership_test.cpp mixed_cluster.cpp mixed_test.cpp replacement_test.cpp snapshots_test.cpp
    tls_test.cpp transfer_test.cpp votes_test.cpp
  LINK conductor_test_account conductor_wire OpenSSL::Crypto
  LABELS integration)
target_compile_definitions(test_interop PRIVATE
  CONDUCTOR_GO_PEER_SOURCES="${CMAKE_CURRENT_SOURCE_DIR}/gopeer"
  CONDUCTOR_GO_PEER_PROGRAM="${CMAKE_CURRENT_BINARY_DIR}/gopeer")
add_dependencies(test_interop conductord simnode)
set_tests_properties(interop PROPERTIES COST 300 SKIP_REGULAR_EXPRESSION "\n  skipped: ")

# If this build fails, the test repeats it and reports why.
add_test(NAME interop_build WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR}/gopeer
  COMMAND sh -c "GOTOOLCHAIN=local go build -mod=readonly -o \"$0\" . || true" ${CMAKE_CURRENT_BINARY_DIR}/gopeer)
set_tests_properties(interop_build PROPERTIES TIMEOUT 900 LABELS integration FIXTURES_SETUP interop_build)
