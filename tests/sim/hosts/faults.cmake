# Each of these faults once forked or stopped a chain. One whose name begins with fork_ counts as found only if the
# ledger finds it. Where several rules guard against a fault, it removes them all.
plant(fork_founder_forgets_its_pause conductor/control/orders.cpp
  [[    save(&SavedOrders::paused, std::move(record));
    pause_loop(request);]]
  [[    if (!PLANTED || order.reason.empty()) save(&SavedOrders::paused, std::move(record));
    pause_loop(request);]])
plant(fork_founder_forgets_its_pause tools/conductorctl/change/bootstrap.cpp
  [[    if (change.context.has("--standby")) plan_pause(change, founder.id);]]
  [[    if (!PLANTED && change.context.has("--standby")) plan_pause(change, founder.id);]])

plant(fork_restart_ends_the_founders_pause conductor/control/orders.cpp
  [[    return settings_.keep_pause || pause.after_override ||]]
  [[    if (PLANTED) return settings_.keep_pause || pause.after_override;
    return settings_.keep_pause || pause.after_override ||]])
plant(fork_copy_does_not_listen conductor/member/sole_voter_watch.cpp
  [[    if (!settings_.has_peers) return alone_since_start_ ?]] [[    if (!settings_.has_peers) return !PLANTED && alone_since_start_ ?]])
plant(fork_founder_trusts_timeouts conductor/member/rejoin.cpp
  [[    if (is_blank() && std::ranges::all_of(]] [[    if (!PLANTED && is_blank() && std::ranges::all_of(]])

plant(fork_override_expires_on_a_leader conductor/control/orders.cpp
  [[    if (facts.commits) {]] [[    if (facts.commits || (PLANTED && facts.leads)) {]])
plant(fork_override_expires_on_a_leader conductor/control/orders.cpp
  [[    if (open_ && !state_.overridden && facts.publishes]] [[    if (!PLANTED && open_ && !state_.overridden && facts.publishes]])
plant(fork_override_ends_after_a_failed_stop conductor/control/orders.cpp
  [[    if (!error.empty() && !without_node) {]] [[    if (!PLANTED && !error.empty() && !without_node) {]])

plant(fork_silence_ends_an_override conductor/peer_status/table.cpp
  [[        if (held(row.member.id)) row.status.overridden]] [[        if (!PLANTED && held(row.member.id)) row.status.overridden]])

plant(fork_rival_below_the_head conductor/control/ancestry.cpp
  [[    const auto number = offered.block.number;]]
  [[    const auto number = offered.block.number;
    if (PLANTED && number < chain.head->number) return Descent::on_chain;]])

plant(fork_sole_voter_asks_nobody conductor/member/sole_voter_watch.cpp
  [[    if (!peer.other_voters) return false;]] [[    if (PLANTED || !peer.other_voters) return false;]])

plant(fork_sole_voter_trusts_silence conductor/member/sole_voter_watch.cpp
  [[    if (settings_.compat_go) return true;]] [[    if (PLANTED || settings_.compat_go) return true;]])

plant(fork_override_beside_a_live_chain tools/conductorctl/change/outside_sequencer.cpp
  [[std::optional<Obstacle> watch_for_outside_blocks(Change& change) {]]
  [[std::optional<Obstacle> watch_for_outside_blocks(Change& change) {
    if (PLANTED) return {};]])

plant(fork_override_trusts_the_applied_head tools/cluster_view/cluster.cpp
  [[    if (!end || leader() != nullptr)]] [[    if (PLANTED || !end || leader() != nullptr)]])
plant(fork_override_forgets_its_blocks conductor/control/orders.cpp
  [[    if (!open_ || !head || (record.highest]] [[    if (PLANTED || !open_ || !head || (record.highest]])
plant(fork_force_skips_a_repair tools/conductorctl/change/override_on.cpp
  [[    check_override(change, id, last);]] [[    if (PLANTED && change.forced()) last.reset();
    check_override(change, id, last);]])
plant(fork_override_without_known_members tools/conductorctl/change/override_on.cpp
  [[    if (change.cluster().voters() == 0)]] [[    if (!PLANTED && change.cluster().voters() == 0)]])
plant(lagging_voter_counts tools/cluster_view/fitness.cpp
  [[    const auto subject = "the Raft log of " + member.id;]] [[    if (PLANTED) return {};
    const auto subject = "the Raft log of " + member.id;]])

plant(fork_several_founders tools/conductorctl/change/bootstrap.cpp
  [[    std::ranges::sort(members, {}, &WantedMember::id);]] [[    if (!PLANTED) std::ranges::sort(members, {}, &WantedMember::id);]])
plant(fork_several_founders tools/conductorctl/change/bootstrap.cpp
  [[    if (founders.size() > 1)]] [[    if (!PLANTED && founders.size() > 1)]])
plant(fork_several_founders tools/conductorctl/change/bootstrap.cpp
  [[                if (!member.report) return member.id + " does not respond: "]]
  [[                if (!PLANTED && !member.report) return member.id + " does not respond: "]])
plant(fork_several_founders conductor/member/rejoin.cpp
  [[        if (!response.founding ||]] [[        if (PLANTED || !response.founding ||]])

plant(fork_directory_of_another_member raft/consensus/cluster_id.cpp
  [[    if (stored.member == self) return]] [[    if (PLANTED || stored.member == self) return]])

plant(recover_keeps_the_cluster_id raft/consensus/sole_survivor.cpp
  [[    writes.entry.position =]]
  [[    if (PLANTED) writes.identity = survivor.identity;
    writes.entry.position =]])
plant(follows_another_cluster raft/consensus/admission.cpp
  [[    const auto& own = identity_.cluster;]]
  [[    if (PLANTED) return false;
    const auto& own = identity_.cluster;]])
plant(follows_another_cluster raft/consensus/admission.cpp
  [[    if (auto refusal = wrong_responder(addressee, from)) return refusal;]]
  [[    if (PLANTED) return std::nullopt;
    if (auto refusal = wrong_responder(addressee, from)) return refusal;]])

plant(fork_restart_forgets_unstored_blocks conductor/peer_status/table.cpp
  [[    for (const auto& entry : saved) adopt(entry);]]
  [[    for (const auto& entry : saved) adopt(PLANTED ? SeenOverride{entry.id, entry.since_ms, entry.changes} : entry);]])
plant(fork_leader_resumes_an_overridden_node conductor/control/orders.cpp
  [[state_.ended->needs_probe && !exempt;]] [[state_.ended->needs_probe && !exempt && !(PLANTED && facts.leads);]])
plant(fork_longer_branch_replaces_an_override conductor/control/sequencer_start.cpp
  [[    if (overrider == nullptr || !settings_.waits_for_peers]] [[    if (PLANTED || overrider == nullptr || !settings_.waits_for_peers]])

plant(fork_start_beside_arriving_blocks conductor/control/other_sequencer.cpp
  [[    if (auto refusal = arriving_blocks(now, read, inputs)) return refusal;]]
  [[    if (auto refusal = arriving_blocks(now, read, inputs); refusal && !PLANTED) return refusal;]])
plant(fork_silence_denies_an_override conductor/control/other_sequencer.cpp
  [[    return silent_members(read, inputs);]] [[    return PLANTED ? std::nullopt : silent_members(read, inputs);]])
plant(fork_override_of_a_nonvoter conductor/control/ancestry.cpp
  [[(!row.member.voter && status.unstored != Tristate::yes)]] [[(!row.member.voter && (PLANTED || status.unstored != Tristate::yes))]])
plant(fork_one_node_overrules_the_log conductor/control/ancestry.cpp
  [[    return left >= std::min]] [[    if (PLANTED) return true;
    return left >= std::min]])

plant(fork_one_node_deepens_a_reorganisation conductor/control/ancestry.cpp
  [[    return status.first_left == first ||]] [[    return PLANTED || status.first_left == first ||]])
plant(followers_of_l1_never_lead conductor/control/succession.cpp
  [[        return first && protocol_overrules]] [[        return !PLANTED && first && protocol_overrules]])

# These three lie in the member's own wiring.
plant(fork_holds_are_not_saved conductor/member/member.cpp
  [[    if (saved_overrides_ != table_]] [[    if (!PLANTED && saved_overrides_ != table_]])
plant(fork_override_is_not_restored conductor/member/saved_state.cpp
  [[    return {record(saved_name::overridden),]] [[    if (PLANTED) return {};
    return {record(saved_name::overridden),]])
plant(fork_commits_pass_unjudged conductor/member/member_commits.cpp
  [[if (settings_.refuse_rivals)]] [[if (settings_.refuse_rivals && !PLANTED)]])

# Gossip would betray the override that each of these faults hides.
foreach(fault IN ITEMS fork_override_expires_on_a_leader fork_override_ends_after_a_failed_stop
    fork_silence_ends_an_override fork_override_is_not_restored)
  plant(${fault} conductor/control/other_sequencer.cpp
    [[    if (!read.replicated) return true;]] [[    if (PLANTED) return false;
    if (!read.replicated) return true;]])
endforeach()

plant(reorganisation_stops_the_chain conductor/member/reorganisation_follower.cpp
  [[    if (resetting_) return;]] [[    if (PLANTED || resetting_) return;]])
plant(derived_blocks_stop_the_chain conductor/member/node_standing.cpp
  [[    if (!settled) return std::nullopt;]] [[    if (PLANTED || !settled) return std::nullopt;]])
plant(deep_reorganisation_moves_leadership conductor/control/leader_choice.cpp
  [[ = health.only_stale ||]] [[ = (health.only_stale && !PLANTED) ||]])
plant(stop_hangs_after_a_rewind conductor/control/control_loop.cpp
  [[policy_.stops_node());]] [[!PLANTED && policy_.stops_node());]])
plant(stall_goes_unnoticed conductor/control/block_watch.cpp
  [[    if (const auto due = deadline(fitness); due &&]] [[    if (const auto due = deadline(fitness); !PLANTED && due &&]])
plant(lost_gossip_goes_unnoticed conductor/control/gossip_evidence.cpp
  [[    if (fed == 0 ||]] [[    if (PLANTED || fed == 0 ||]])
plant(round_ends_on_the_last_member conductor/control/succession.cpp
  [[        const bool goes_back = ]] [[        const bool goes_back = !PLANTED && ]])
plant(witness_keeps_leadership conductor/control/idle_leader.cpp
  [[    if (in.settings.witness) return true;]] [[    if (in.settings.witness) return !PLANTED;]])
plant(deep_gap_is_not_repaired conductor/control/sequencer_start.cpp
  [[    const bool in_log = ]] [[    const bool in_log = !(PLANTED && next.value() + 32 < replicated_->number.value()) && ]])
plant(deep_gap_is_not_repaired conductor/control/feed.cpp
  [[    if (now < wait_until_) return]] [[    if (now < wait_until_ || (PLANTED && last_seen_.value() + 32 < stored_.value())) return]])
plant(missing_builders_move_leadership conductor/control/succession.cpp
  [[ return now >= since + rules_.settle;]] [[ return PLANTED || now >= since + rules_.settle;]])
plant(no_member_relays_leadership conductor/control/succession.cpp
  [[    if (successors.empty()) successors = relays]] [[    if (!PLANTED && successors.empty()) successors = relays]])
plant(cut_link_hides_the_long_turn conductor/control/succession.cpp
  [[    return std::min(by_relay +]] [[    if (PLANTED) return by_relay + static_cast<std::size_t>(in_reach);
    return std::min(by_relay +]])
plant(turns_end_after_one_round conductor/control/succession.cpp
  [[        const std::tuple key{!was_tried_in_vain(facts, row)]] [[        if (PLANTED && !rank.trusted) return std::optional<std::tuple<bool, bool, std::uint64_t, peer_status::Rank>>{};
        const std::tuple key{!was_tried_in_vain(facts, row)]])
plant(stuck_standbys_look_like_lost_gossip conductor/control/gossip_evidence.cpp
  [[    std::size_t fed = 0, behind = 0;]] [[    std::size_t fed = PLANTED ? 1 : 0, behind = 0;]])
plant(stuck_standbys_look_like_lost_gossip conductor/control/feed.cpp
  [[    if (*node_ < stored_ && now < refuses_until_) return cannot;]]
  [[    if (!PLANTED && *node_ < stored_ && now < refuses_until_) return cannot;]])
plant(stuck_standbys_look_like_lost_gossip conductor/control/succession.cpp
  [[rank.continuation == Continuation::ready && no_worse]] [[(PLANTED || rank.continuation == Continuation::ready) && no_worse]])
plant(priority_is_ignored conductor/peer_status/ranking.cpp
  [[status.priority};]] [[PLANTED ? 0 : status.priority};]])
plant(stall_causes_an_election raft/consensus/raft.cpp
  [[    if (!shows_stall(now, due)) return;]] [[    if (PLANTED || !shows_stall(now, due)) return;]])
plant(turns_never_grow conductor/control/block_watch.cpp
  [[    const bool tries_long = ]] [[    const bool tries_long = !PLANTED && ]])
plant(slow_blocks_are_forgotten conductor/control/block_watch.cpp
  [[ || worked_at_ < slow_until_)]] [[ || (!PLANTED && worked_at_ < slow_until_))]])
plant(slow_leader_stays conductor/control/leader_choice.cpp
  [[    const bool too_old = ]] [[    const bool too_old = !PLANTED && ]])
plant(leader_without_a_head_stays conductor/control/node_liveness.cpp
  [[    if (!s.node.silent_since ||]] [[    if (PLANTED || !s.node.silent_since ||]])

plant(relapses_are_not_damped conductor/control/rate_limit.cpp
  [[    const bool needs_token = ]] [[    const bool needs_token = !PLANTED && ]])
plant(common_pause_moves_leadership conductor/control/succession.cpp
  [[        const bool lives =]] [[        const bool lives = PLANTED ||]])
plant(late_answers_are_discarded conductor/member/node_watch.cpp
  [[        if (head) return head_read(]] [[        if (head && !(PLANTED && deps_.clock.now() > *look_began_ + limit_)) return head_read(]])
plant(fork_emptied_member_votes conductor/member/rejoin.cpp
  [[    if (std::ranges::any_of(responses, &PeerAnswer::raft_port_silent))]]
  [[    if (PLANTED) return release("planted", responses);
    if (std::ranges::any_of(responses, &PeerAnswer::raft_port_silent))]])
plant(late_import_looks_like_lost_gossip conductor/control/feed.cpp
  [[starved_ >= grace_ * 2 / 5]] [[(PLANTED || starved_ >= grace_ * 2 / 5)]])

plant(fork_founder_does_not_listen conductor/member/rejoin.cpp
  [[    if (steps < (]] [[    if (!PLANTED && steps < (]])
foreach(fault IN ITEMS fork_founder_does_not_listen fork_founder_ignores_its_old_cluster)
  plant(${fault} conductor/member/sole_voter_watch.cpp
    [[    // With the flag on all members]] [[    if (PLANTED) return false;
    // With the flag on all members]])
endforeach()

# The twins find these.
plant(silent_port_is_a_dead_node conductor/member/node_watch.cpp
  [[    auto current = standing_]] [[    if (PLANTED) built_at_ = Instant::min();
    auto current = standing_]])
plant(silent_port_is_a_dead_node conductor/control/node_liveness.cpp
  [[    const bool cannot_start = ]] [[    if (PLANTED && !s.protections.guards_commits) return true;
    const bool cannot_start = ]])
plant(stall_refuses_a_commit conductor/control/node_liveness.cpp
  [[    if (s.protections.guards_commits) return]] [[    if (!PLANTED && s.protections.guards_commits) return]])
plant(stall_refuses_a_commit conductor/control/policy.cpp
  [[    request.failed = ]] [[    if (PLANTED && term_->choice.liveness(leader_inputs()).dead()) wait = {};
    request.failed = ]])
plant(short_stall_costs_a_node conductor/member/member.cpp
  [[        if (is_patient_with_leader(]] [[        if (!PLANTED && is_patient_with_leader(]])
plant(refused_transfer_stops_the_node conductor/member/operator_moves.cpp
  [[ deps_.raft.raft().transfer_refusal(successor))]] [[ (!PLANTED && deps_.raft.raft().transfer_refusal(successor)))]])
plant(pace_keeps_a_killed_node conductor/control/rate_limit.cpp
  [[    if (leader.node_refuses) return]] [[    if (!PLANTED && leader.node_refuses) return]])

plant(engine_hides_a_replacement conductor/member/node_standing.cpp
  [[    if (branch_ == Branch::on_chain && settled_contradicts]] [[    if (!PLANTED && branch_ == Branch::on_chain && settled_contradicts]])
plant(late_standbys_turn_the_log_back conductor/control/ancestry.cpp
  [[    if (way_back && left < nodes)]] [[    if (!PLANTED && way_back && left < nodes)]])
plant(abandoned_block_is_acknowledged conductor/control/ancestry.cpp
  [[        return chain.gave_up(]] [[        return !PLANTED && chain.gave_up(]])

# No story is written for these. Each needs a standing condition and an ordinary fault that a seed draws together.
plant(stray_caller_stops_the_sequencer conductor/member/commit_judge.cpp
  [[    if (control::is_linked(]]
  [[    if (PLANTED && control::judge_commit(link_of(envelope), deps_.logged_chain()) == Descent::rival)
        return judge(envelope, done, std::nullopt);
    if (control::is_linked(]])
plant(fork_silent_engine_admits_a_stray conductor/control/ancestry.cpp
  [[    return kind == FailureKind::unsupported]] [[    return PLANTED || kind == FailureKind::unsupported]])
plant(missing_certificate_keeps_a_leader conductor/control/succession.cpp
  [[    const auto age = row.status.certificates_passed;]]
  [[    auto age = row.status.certificates_passed;
    if (PLANTED && !age) age = peer_status::long_ago;]])
plant(advice_keeps_a_leader conductor/control/health_scheduler.cpp
  [[settings->role != CheckRole::gate]] [[(!PLANTED && settings->role != CheckRole::gate)]])
plant(slow_import_chooses_an_unfit_member conductor/control/succession.cpp
  [[    return member.row->status.contains == facts.unimported &&]]
  [[    if (PLANTED) return member.row->status.contains == facts.unimported;
    return member.row->status.contains == facts.unimported &&]])
plant(wrong_engine_holds_every_start conductor/member/chain_watch.cpp [[    if (forked &&]] [[    if (!PLANTED && forked &&]])
plant(lone_member_stops_a_neighbour conductor/member/chain_watch.cpp
  [[&& proof_.differs_from(]] [[&& !PLANTED && proof_.differs_from(]])
plant(paused_target_gives_way_at_once conductor/control/idle_leader.cpp [[    if (handed_at_ &&]] [[    if (!PLANTED && handed_at_ &&]])
plant(slow_successor_counts_as_dead conductor/control/node_liveness.cpp
  [[ fails_single_calls = ]] [[ fails_single_calls = PLANTED || ]])
plant(mute_leader_stays_beside_a_failing_gate conductor/control/succession.cpp
  [[    if (facts.own.passes || !facts.gate_failed_at]] [[    if (PLANTED || facts.own.passes || !facts.gate_failed_at]])
plant(leader_without_peers_stays conductor/control/succession.cpp
  [[    if (facts.peers.own_node_has_peers ==]] [[    if (!PLANTED && facts.peers.own_node_has_peers ==]])
plant(quick_stop_drops_the_only_copy conductor/control/only_copy.cpp
  [[    if (!facts.waits_since || ]] [[    if (PLANTED || !facts.waits_since || ]])

plant_in_node_loop(repeat_skips_the_confirmation)

# These once kept the chat silent.
plant(chat_ignores_severity tools/cluster_view/alert.cpp
  [[const Alert& other) {]] [[const Alert& other) { if (PLANTED && one.critical != other.critical) return true;]])
plant(chat_ignores_causes tools/cluster_view/alert.cpp
  [[one.causes == other.causes]] [[(PLANTED || one.causes == other.causes)]])
plant(chat_trusts_a_filter tools/cluster_view/problem_feed.cpp
  [[    const bool missed =]] [[    if (PLANTED && delivery == Delivery::filtered) delivery = Delivery::done;
    const bool missed =]])
plant(chat_takes_a_dead_node_for_an_effect tools/cluster_view/causes.cpp
  [[effect = kind_of(problem.code).effect;]] [[effect = PLANTED && problem.code == Code::unhealthy ? Effect::lag : kind_of(problem.code).effect;]])

plant(alarm_before_a_block_is_due tools/cluster_view/progress.cpp
  [[std::int64_t overdue_ms(const Cluster& cluster) {]] [[std::int64_t overdue_ms(const Cluster& cluster) { if (PLANTED) return 0;]])

# These break no rule. Each changes one value or word that only the hashes of a comparison notice.
plant(changed_report conductor/member/node_standing.cpp
  [[reported_age(now, began_)]] [[reported_age(now + std::chrono::milliseconds{PLANTED ? 1 : 0}, began_)]])
plant(changed_status_text tools/conductorctl/show/status.cpp
  [["WARNING "]] [[PLANTED ? "Warning " : "WARNING "]])
plant(changed_status_json tools/conductorctl/show/status.cpp
  [["effectOf"]] [[PLANTED ? "causedBy" : "effectOf"]])
plant(changed_status_page tools/cluster_view/status_page.cpp
  [["The cluster is degraded"]] [[PLANTED ? "The cluster is impaired" : "The cluster is degraded"]])
plant(changed_notification tools/cluster_view/alert.cpp
  [[problem.fix,]] [[problem.fix + (PLANTED ? " " : ""),]])
