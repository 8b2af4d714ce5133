# sim runs whole clusters from seeds (tests/sim/README.md). It links its own build of consensus, storage and
# control, with planted faults that a run can switch on. Only the simulator and the scenarios link that build.
add_compile_options($<$<CONFIG:RelWithDebInfo>:-O2>)
set(CMAKE_POSITION_INDEPENDENT_CODE OFF)  # no shared library uses this code, so calls can be inlined
include(mutations/plant.cmake)
include(mutations/faults.cmake)
planted_library(sim_planted MODULES raft/consensus raft/storage conductor/control
  LINK conductor_base conductor_resources conductor_wire conductor_peer_status ${CONDUCTOR_LEVELDB} Threads::Threads)

# The cluster itself, which tests/scenario drives with scripts.
add_library(sim_cluster STATIC block.cpp checker.cpp model_disk.cpp nemesis.cpp network.cpp node.cpp node_control.cpp node_disk.cpp
  node_rules.cpp plan.cpp real_disk.cpp sequencer_host.cpp shrink.cpp world.cpp ../../support/crash_files.cpp
  ../../support/faulty_files.cpp)
conductor_unity(sim_cluster 0)
target_link_libraries(sim_cluster PUBLIC sim_planted conductor_chain_head conductor_payload conductor_flags)

add_executable(sim main.cpp mutations/hunt.cpp)
conductor_unity(sim 0)
if(NOT CONDUCTOR_SANITIZE)
  target_sources(sim PRIVATE memory.cpp)
  set_source_files_properties(memory.cpp PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
endif()
target_link_libraries(sim PRIVATE sim_cluster)

add_test(NAME sim COMMAND sim --seeds 500)
# A bare majority of seven voters on slow disks must not split one vote after the other.
add_test(NAME sim_slow_majority COMMAND sim --seed 1533)
add_test(NAME sim_replay COMMAND sim --first 5000 --seeds 6 --twice)
# Finding all planted faults takes minutes (./dev check full). Each of these needs only a few seeds.
add_test(NAME sim_planted COMMAND sim --planted --seeds 500 --hunt
  votes_twice,acknowledges_before_the_disk,held_vote_is_given,hold_waits_for_an_empty_append,replaces_a_leader_within_its_lease,obeys_an_old_leader,commits_an_old_term,stall_ends_only_on_a_fast_disk)
add_test(NAME sim_shrink COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/check_shrink.sh $<TARGET_FILE:sim> obeys_an_old_leader 1)
# The daemon must contain no planted fault. The same check must fail for the simulator.
set(clean_binary ${CMAKE_CURRENT_SOURCE_DIR}/clean_binary.sh $<TARGET_FILE:sim>)
add_test(NAME sim_daemon_is_clean COMMAND ${clean_binary} $<TARGET_FILE:conductord>)
add_test(NAME sim_itself_is_not_clean COMMAND ${clean_binary} $<TARGET_FILE:sim>)
set_tests_properties(sim_itself_is_not_clean PROPERTIES PASS_REGULAR_EXPRESSION "votes_before_the_disk: in ")
set_tests_properties(sim sim_slow_majority sim_replay sim_planted sim_shrink sim_daemon_is_clean sim_itself_is_not_clean
  PROPERTIES TIMEOUT 300 LABELS sim)
set_tests_properties(sim sim_planted PROPERTIES PROCESSORS 3)
if(CONDUCTOR_SANITIZE)
  set_tests_properties(sim sim_planted PROPERTIES TIMEOUT 1800)  # under TSan a seed takes about a second
endif()
