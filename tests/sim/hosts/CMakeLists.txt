# sim_hosts runs hosts and operators from seeds (tests/sim/README.md#hosts-and-operators). It links the product's own
# libraries. Only the files with planted faults are compiled a second time. They come first on the linker's command
# line, so their functions replace those of the libraries.
include(../cluster/mutations/plant.cmake)
include(faults.cmake)
list(REMOVE_DUPLICATES planted_names)  # a fault may have several places
planted_library(sim_hosts_planted LINK conductor_ctl conductor_daemon)
target_include_directories(sim_hosts_planted PRIVATE $<TARGET_PROPERTY:conductor_cluster_view,BINARY_DIR>)  # the page's script

set(world actors.cpp chain.cpp conductor.cpp conductor_rpc.cpp driver.cpp liveness_judge.cpp node.cpp peer_calls.cpp raft_loop.cpp
  world.cpp ../cluster/block.cpp)
set(stories advice_proof.cpp alarm_stories.cpp audience_stories.cpp background_stories.cpp chat.cpp founder_stories.cpp main.cpp neighbour_stories.cpp override_stories.cpp passing_states.cpp progress_stories.cpp reorganisation_stories.cpp scene.cpp slow_stories.cpp stories.cpp
  succession_stories.cpp)
set(twins twin_differences.cpp twin_procedures.cpp twin_script.cpp twin_run.cpp twins.cpp)
set(with_asio operator.cpp settings.cpp verifier.cpp)
add_executable(sim_hosts ${world} ${stories} ${twins} ${with_asio} conditions.cpp)
conductor_unity(sim_hosts 0)
set_target_properties(sim_hosts PROPERTIES UNITY_BUILD_MODE GROUP)
foreach(group IN ITEMS world stories twins with_asio)
  set_source_files_properties(${${group}} PROPERTIES UNITY_GROUP ${group})
endforeach()
target_link_libraries(sim_hosts PRIVATE $<LINK_LIBRARY:WHOLE_ARCHIVE,sim_hosts_planted> conductor_test_ledger)
# Their copies of the standard library's templates serve the whole program.
target_compile_options(sim_hosts_planted PRIVATE -O1)
target_compile_options(sim_hosts PRIVATE -O1)
add_dependencies(sim_hosts profile-superchain)
target_link_options(sim_hosts PRIVATE LINKER:--allow-multiple-definition)

# The stage `hosts` of .ci/full runs all cases of the advice, and many more seeds.
add_test(NAME sim_hosts COMMAND sim_hosts --seeds 400)
add_test(NAME sim_hosts_twins COMMAND sim_hosts --twins --seeds 300)
add_test(NAME sim_hosts_chat COMMAND sim_hosts --chat --seeds 100)
set_tests_properties(sim_hosts_twins sim_hosts_chat PROPERTIES TIMEOUT 900 LABELS sim)
foreach(seed IN ITEMS 104 136 213 268 168 319 573 628 322 463 479 499 1548 1853)  # the end of a problem, lost gossip, reorganisations, and turns
  add_test(NAME sim_hosts_chat_${seed} COMMAND sim_hosts --chat --seed ${seed})
  set_tests_properties(sim_hosts_chat_${seed} PROPERTIES TIMEOUT 900 LABELS sim)
endforeach()
# Ports that fail host by host, a heavy block after a handover, and successors whose engines fail or are slow.
# The last four have nodes that need more than 5 s for an answer.
foreach(seed IN ITEMS 425 603 795 830 2592 3441 4813 6009 38 178 1254 11924)
  add_test(NAME sim_hosts_twins_${seed} COMMAND sim_hosts --twins --plain --seed ${seed})
  set_tests_properties(sim_hosts_twins_${seed} PROPERTIES TIMEOUT 900 LABELS sim)
endforeach()
# Each of these pairs of faults has once led to a fork or to advice that did not work.
foreach(case IN ITEMS
    "follower 1: left overridden + follower 1: disk lost"
    "leader: left overridden + follower 1: long branch"
    "follower 1: left overridden + leader: long branch"
    "leader: left overridden, last gossip lost"
    "window expired + leader: wrong L1 endpoint"
    "window expired + leader: node back active and short"
    "follower 1: left overridden, last gossip lost"
    "follower 1: node back active and short + follower 1: left overridden, last gossip lost")
  string(REGEX REPLACE "[^a-z0-9]+" "_" name "sim_hosts_${case}")
  add_test(NAME ${name} COMMAND sim_hosts --advice --case ${case} --seeds 4)
  set_tests_properties(${name} PROPERTIES TIMEOUT 900 LABELS sim)
endforeach()
add_test(NAME sim_hosts_advice COMMAND sim_hosts --advice --seeds 45)  # every single fault
add_test(NAME sim_hosts_relay COMMAND sim_hosts --story storm --plain --seed 20490)  # a relay returns leadership
foreach(case IN ITEMS 816 1920)  # an override beside a node that is fed, and beside a reorganisation without evidence
  add_test(NAME sim_hosts_advice_${case} COMMAND sim_hosts --advice --seed ${case})
  set_tests_properties(sim_hosts_advice_${case} PROPERTIES TIMEOUT 900 LABELS sim)
endforeach()
add_test(NAME sim_hosts_repeat COMMAND sim_hosts --story conductors_stall --seed 21378)  # a commit is repeated after a stall
add_test(NAME sim_hosts_undrain COMMAND sim_hosts --story rolling_restart --seed 1240)  # a distant member with a slow disk
add_test(NAME sim_hosts_replaced_log_end COMMAND sim_hosts --story override_repeated --seed 2637)  # an override has replaced it
add_test(NAME sim_hosts_unheard_end COMMAND sim_hosts --story override --seed 7435)  # a member dies just after its override
set_tests_properties(sim_hosts_undrain sim_hosts_replaced_log_end sim_hosts_unheard_end PROPERTIES TIMEOUT 900 LABELS sim)
add_test(NAME sim_hosts_conditions COMMAND sim_hosts --story single_faults --seeds 300)
set_tests_properties(sim_hosts_conditions PROPERTIES TIMEOUT 900 LABELS sim)
add_test(NAME sim_hosts_alarms COMMAND sim_hosts --story unhealthy_on_time --seeds 300)
set_tests_properties(sim_hosts_alarms PROPERTIES TIMEOUT 900 LABELS sim)
foreach(story IN ITEMS signer_fails signer_fails_without_evidence all_signers_fail preferred_signer_fails standbys_split_off
    standbys_import_slowly standbys_refuse_gossip old_blocks fork_missed conductor_flags_lost preferred_cannot_dial gossip_storm founder_storm halted)
  add_test(NAME sim_hosts_${story} COMMAND sim_hosts --story ${story} --seeds 12)
  set_tests_properties(sim_hosts_${story} PROPERTIES TIMEOUT 900 LABELS sim)
endforeach()
foreach(text IN ITEMS report status_text status_json status_page notification)
  add_test(NAME sim_hosts_hashes_${text} COMMAND sim_hosts --planted --fault changed_${text} --seeds 3)
  set_tests_properties(sim_hosts_hashes_${text} PROPERTIES TIMEOUT 900 LABELS sim)
endforeach()
add_test(NAME sim_hosts_replay_chat COMMAND sim_hosts --chat --seeds 2 --twice)
set_tests_properties(sim_hosts_replay_chat PROPERTIES TIMEOUT 900 LABELS sim)
add_test(NAME sim_hosts_replay COMMAND sim_hosts --first 100 --seeds 25 --twice)
add_test(NAME sim_hosts_ledger COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/check_ledger.sh $<TARGET_FILE:ledger>)
set_tests_properties(sim_hosts sim_hosts_advice sim_hosts_relay sim_hosts_repeat sim_hosts_replay sim_hosts_ledger PROPERTIES TIMEOUT 900 LABELS sim)
# A standby restarts or dies while no gossip arrives.
add_test(NAME sim_hosts_gossip_storm_5168 COMMAND sim_hosts --story gossip_storm --plain --seed 5168)
add_test(NAME sim_hosts_sound_signer_is_paused_478 COMMAND sim_hosts --story sound_signer_is_paused --seed 478)  # or is resumed
set_tests_properties(sim_hosts_gossip_storm_5168 sim_hosts_sound_signer_is_paused_478 PROPERTIES LABELS sim)
# The successor is still catching up over a thin link.
foreach(seed IN ITEMS 7281 7399)
  add_test(NAME sim_hosts_rolling_restart_${seed} COMMAND sim_hosts --story rolling_restart --seed ${seed})
  set_tests_properties(sim_hosts_rolling_restart_${seed} PROPERTIES LABELS sim)
endforeach()
# After interop has replaced a block, two members cannot read the replacement.
add_test(NAME sim_hosts_block_invalidated_1627 COMMAND sim_hosts --story block_invalidated --seed 1627)
set_tests_properties(sim_hosts_block_invalidated_1627 PROPERTIES LABELS sim)
# A member without reports returns leadership; a leader's node is a neighbour's.
foreach(seed IN ITEMS 2002 2244)
  add_test(NAME sim_hosts_storm_${seed} COMMAND sim_hosts --story storm --seed ${seed})
  set_tests_properties(sim_hosts_storm_${seed} PROPERTIES LABELS sim)
endforeach()
# A dead leader beside slow standbys; a standby that cannot build beside one that fails a gate. A silent port beside
# op-conductor; a slow successor that lacks a block; two standbys that cannot build. An engine returns during a failed import.
# A slow standby shows the newest block only at times. The only node comes back without that block.
# A node builds although its port fails (three seeds). A slow node has just started. A standby has just died.
# op-conductor returns a turn. Two members that look fit pass over the third.
# The only node with a working port refuses its first post. A node without peers is elected beside a failing gate.
# None of these may pass only because op-conductor is as bad at another moment.
foreach(seed IN ITEMS 1596 2664 2130 13975 17986 13519 18347 2704354 5010553 5013908 8093
    2992 13036 2714630 2716538 2717299 5007184 2707161 11252 5003310)
  add_test(NAME sim_hosts_twins_${seed} COMMAND sim_hosts --twins --seed ${seed})
  set_tests_properties(sim_hosts_twins_${seed} PROPERTIES TIMEOUT 900 LABELS sim FAIL_REGULAR_EXPRESSION "another moment")
endforeach()
# The only working node is out of the second leader's reach.
add_test(NAME sim_hosts_19191 COMMAND sim_hosts --seed 19191)
set_tests_properties(sim_hosts_19191 PROPERTIES LABELS sim)
# A paused conductor dies between storing and acknowledging a block, and the operator moves the sequencer to it.
add_test(NAME sim_hosts_5257 COMMAND sim_hosts --seed 5257)
set_tests_properties(sim_hosts_5257 PROPERTIES LABELS sim)
# A drained member relays leadership, with a stuck sequencer and without one.
add_test(NAME sim_hosts_5414 COMMAND sim_hosts --seed 5414)
add_test(NAME sim_hosts_5414_stopped COMMAND sim_hosts --seed 5414 --skip 5)
set_tests_properties(sim_hosts_5414 sim_hosts_5414_stopped PROPERTIES LABELS sim)
# A cut link or a conductor that crashes or restarts must not lengthen the wait of a repaired node.
foreach(seed IN ITEMS 2 6 187 287 392 1093 1418 7117 7194 7234 7331 7691 7847 7952 8721 20170 20549 21622 40565)
  add_test(NAME sim_hosts_long_outage_${seed} COMMAND sim_hosts --story long_outage --seed ${seed})
  set_tests_properties(sim_hosts_long_outage_${seed} PROPERTIES LABELS sim)
endforeach()
# Wrong URLs beside members without reports: an election, and a sound node that needs a second chance.
foreach(seed IN ITEMS 70137 70871 70992 90578 90725 90918 100284 101010)
  add_test(NAME sim_hosts_single_faults_${seed} COMMAND sim_hosts --story single_faults --setup no_reports --seed ${seed})
  set_tests_properties(sim_hosts_single_faults_${seed} PROPERTIES LABELS sim)
endforeach()
# Two members that cannot start report as op-conductor does.
add_test(NAME sim_hosts_single_faults_110478 COMMAND sim_hosts --story single_faults --seed 110478)
add_test(NAME sim_hosts_one_sound_member_130525 COMMAND sim_hosts --story one_sound_member --seed 130525)
# All conductors restart, and one has a neighbour's node.
add_test(NAME sim_hosts_2720940 COMMAND sim_hosts --seed 2720940)
set_tests_properties(sim_hosts_2720940 sim_hosts_single_faults_110478 sim_hosts_one_sound_member_130525 PROPERTIES LABELS sim)
# Beside a cut link, only the member in the middle builds, and very slowly.
add_test(NAME sim_hosts_slow_nodes_134 COMMAND sim_hosts --story slow_nodes --seed 134)
# A standby has just died, and the other nodes are slow.
add_test(NAME sim_hosts_slow_nodes_9287 COMMAND sim_hosts --story slow_nodes --seed 9287)
set_tests_properties(sim_hosts_slow_nodes_134 sim_hosts_slow_nodes_9287 PROPERTIES LABELS sim)
# A drain's transfer times out on a thin link.
add_test(NAME sim_hosts_9300236 COMMAND sim_hosts --plain --seed 9300236)
set_tests_properties(sim_hosts_9300236 PROPERTIES LABELS sim)
