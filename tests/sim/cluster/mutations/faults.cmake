# ---- votes ----
plant(vote_ignores_log raft/consensus/vote.cpp
  [[if (request.last < std::max(voter.last, voter.hard_state.acked_end)) return]]
  [[if (!(PLANTED && request.ballot == Ballot::vote) && request.last < std::max(voter.last, voter.hard_state.acked_end)) return]])
plant(pre_vote_ignores_log raft/consensus/vote.cpp  # the line that the fault above has changed
  [[request.ballot == Ballot::vote) && request.last]]
  [[request.ballot == Ballot::vote) && !(PLANTED && request.ballot == Ballot::pre_vote) && request.last]])
plant(votes_twice raft/consensus/vote.cpp
  [[    if (voted) {]] [[    if (voted && !PLANTED) {]])
plant(held_vote_is_given raft/consensus/vote.cpp
  [[if (voter.held) return VoteDecision::held;]] [[if (voter.held && !PLANTED) return VoteDecision::held;]])
plant(hold_waits_for_an_empty_append raft/consensus/vote_hold.cpp
  [[|| last_batch);]] [[|| (last_batch && !PLANTED));]])
plant(hold_ends_at_a_capped_commit raft/consensus/vote_hold.cpp
  [[true_commit = request.commit < end]] [[true_commit = PLANTED || request.commit < end]])
plant(replaces_a_leader_within_its_lease raft/consensus/election.cpp
  [[rejects_for = settings.lease_timeout * 101 / 100;]] [[rejects_for = settings.lease_timeout * (PLANTED ? 10 : 101) / 100;]])
plant(forgets_vote_at_start raft/consensus/raft.cpp
  [[    corrupt.insert(stored.corrupt.begin(), stored.corrupt.end());]]
  [[    if (PLANTED) hard.vote_term = Term{}, hard.vote_candidate.clear();
    corrupt.insert(stored.corrupt.begin(), stored.corrupt.end());]])
plant(votes_before_the_disk raft/consensus/raft.cpp
  [[    if (ticket <= persisted) {
        out.send_now]]
  [[    if (ticket <= persisted || (PLANTED && needs != Needs::everything)) {
        out.send_now]])
plant(asks_before_its_own_vote_is_kept raft/consensus/election.cpp
  [[    campaign->own_vote = last_ticket;]]
  [[    campaign->own_vote = last_ticket;
    if (PLANTED) ask_for_votes();]])
plant(one_vote_too_few raft/consensus/election.cpp
  [[if (static_cast<std::size_t>(votes) < majority(]] [[if (static_cast<std::size_t>(votes) + (PLANTED ? 1U : 0U) < majority(]])
plant(counts_refusals raft/consensus/election.cpp
  [[    if (!granted) return split_vote();
    campaign]]
  [[    if (!granted && !PLANTED) return split_vote();
    campaign]])
plant(never_campaigns_again raft/consensus/election.cpp
  [[    campaign->span = random.once_or_twice(settings.election_timeout);]]
  [[    campaign->span = random.once_or_twice(settings.election_timeout) * (PLANTED ? 1000 : 1);]])
plant(campaigns_while_stalled raft/consensus/election.cpp
  [[voter && trusted && !stalled && hold]] [[voter && trusted && (!stalled || PLANTED) && hold]])
plant(stall_ends_only_on_a_fast_disk raft/consensus/disk_stall.cpp
  [[return 2 * probe < stall_timeout;]] [[return PLANTED ? probe < std::chrono::milliseconds{100} : 2 * probe < stall_timeout;]])
plant(campaigns_with_unreadable_entries raft/consensus/election.cpp
  [[const bool whole = corrupt.empty() && log.last() >= hard.acked_end;]]
  [[const bool whole = PLANTED || (corrupt.empty() && log.last() >= hard.acked_end);]])
plant(founder_believes_its_first_entries raft/consensus/election.cpp
  [[if (sole && !voted_for_itself() &&]] [[if (!PLANTED && sole && !voted_for_itself() &&]])

# ---- following ----
plant(acknowledges_before_the_disk raft/consensus/raft.cpp
  [[const auto ticket = needs == Needs::everything ? last_ticket : state_ticket;]]
  [[const auto ticket = needs == Needs::everything && !PLANTED ? last_ticket : state_ticket;]])
plant(keeps_what_conflicts raft/consensus/follower.cpp
  [[const bool same = !known || *known == entry->position.term;]]
  [[const bool same = PLANTED || !known || *known == entry->position.term;]])
plant(takes_any_predecessor raft/consensus/follower.cpp
  [[    if (known && *known != prev.term) {]] [[    if (known && *known != prev.term && !PLANTED) {]])
plant(leaves_a_gap raft/consensus/follower.cpp
  [[    if (prev.index > last_before) return refuse]] [[    if (prev.index > last_before && !PLANTED) return refuse]])
plant(commits_what_is_not_verified raft/consensus/follower.cpp
  [[advance_commit(std::min(request.commit, verified));]]
  [[advance_commit(std::min(request.commit, PLANTED ? log.last().index : verified));]])
plant(obeys_an_old_leader raft/consensus/follower.cpp
  [[    if (request.term < hard.term) {]] [[    if (request.term < hard.term && !PLANTED) {]])
plant(keeps_members_of_a_cut_log raft/consensus/raft.cpp
  [[    membership.truncated(from);
    if (membership.latest_index() >= from)]]
  [[    if (!PLANTED) membership.truncated(from);
    if (!PLANTED && membership.latest_index() >= from)]])
plant(forgets_what_it_acknowledged raft/consensus/follower.cpp
  [[if (corrupt.count(index) != 0) set_acked_end]] [[if (!PLANTED && corrupt.count(index) != 0) set_acked_end]])
plant(forgets_what_it_owes_at_start raft/consensus/raft.cpp
  [[    guessed.insert(stored.guessed.begin(), stored.guessed.end());]]
  [[    if (PLANTED) hard.acked_end = Position{};
    guessed.insert(stored.guessed.begin(), stored.guessed.end());]])

# ---- leading ----
plant(commits_an_old_term raft/consensus/leader.cpp
  [[reached > commit && reached >= leader_state->noop)]] [[reached > commit && (PLANTED || reached >= leader_state->noop))]])
plant(counts_itself_before_its_disk raft/consensus/leader.cpp
  [[&Progress::match, durable,]] [[&Progress::match, PLANTED ? log.last().index : durable,]])
plant(counts_nonvoters raft/consensus/leader.cpp
  [[if (server.suffrage != Suffrage::voter) continue;]]
  [[if (server.suffrage != Suffrage::voter && !(PLANTED && std::is_same_v<T, LogIndex>)) continue;]])
plant(commits_with_one_copy_less raft/consensus/leader.cpp
  [[    return values.empty() ?]]
  [[    if (PLANTED && std::is_same_v<T, LogIndex> && !values.empty()) return std::ranges::max(values);
    return values.empty() ?]])
plant(waits_for_every_copy raft/consensus/leader.cpp
  [[    return values.empty() ?]]
  [[    if (PLANTED && std::is_same_v<T, LogIndex> && !values.empty()) return std::ranges::min(values);
    return values.empty() ?]])
plant(matches_more_than_was_sent raft/consensus/replication.cpp
  [[        peer.match = std::max(peer.match, request.last);
        if (peer.mode]]
  [[        peer.match = std::max(peer.match, PLANTED ? log.last().index : request.last);
        if (peer.mode]])
plant(lease_from_the_answer raft/consensus/replication.cpp
  [[peer.contact = std::max(peer.contact, request.sent_at);]]
  [[peer.contact = std::max(peer.contact, PLANTED ? now : request.sent_at);]])
plant(leads_while_handing_over raft/consensus/leader.cpp
  [[if (leader_state->transfer && leader_state->transfer->phase != Transfer::Phase::catching_up)]]
  [[if (!PLANTED && leader_state->transfer && leader_state->transfer->phase != Transfer::Phase::catching_up)]])
plant(leads_again_at_once raft/consensus/transfer.cpp
  [[    leader_state->announce_after = append_own(EntryType::noop, {}, nullptr).index;]]
  [[    if (!PLANTED) leader_state->announce_after = append_own(EntryType::noop, {}, nullptr).index;]])
plant(reads_by_old_heartbeats raft/consensus/reads.cpp
  [[read.min_request = next_exchange;]] [[read.min_request = PLANTED ? Exchange{} : next_exchange;]])
plant(ignores_a_forgetful_member raft/consensus/replication.cpp
  [[if (last_log >= request.acknowledged) return;]] [[if (PLANTED || last_log >= request.acknowledged) return;]])
plant(backs_off_for_ever raft/consensus/replication.cpp
  [[peer.bulk_at = now + back_off(peer.failures, 2, settings.heartbeat_timeout / 2);]]
  [[peer.bulk_at = now + back_off(peer.failures, 2, settings.heartbeat_timeout / 2) * (PLANTED ? 1000 : 1);]])
plant(changes_two_at_once raft/consensus/changes.cpp
  [[if (!settled ||]] [[if ((!settled && !PLANTED) ||]])
plant(silent_nonvoter_gets_a_vote raft/consensus/changes.cpp
  [[known != nullptr && is_reachable(*known);]] [[known != nullptr && (PLANTED || is_reachable(*known));]])
plant(second_voter_ends_leadership raft/consensus/changes.cpp
  [[if (quorum_contact() < contact_before)]] [[if (!PLANTED && quorum_contact() < contact_before)]])

# ---- snapshots ----
plant(restores_an_old_snapshot raft/consensus/snapshot.cpp
  [[if (request.last.index <= commit && !missed)]] [[if (request.last.index <= commit && !missed && !PLANTED)]])
plant(keeps_a_log_beside_a_snapshot raft/consensus/snapshot.cpp
  [[const bool leads_up = known && log.at(request.last.index).position == request.last;]]
  [[const bool leads_up = PLANTED || (known && log.at(request.last.index).position == request.last);]])
plant(marks_a_snapshot_too_far raft/consensus/snapshot.cpp
  [[mark.first_kept = std::max({keep, log.first(), index_after_damage(applied)});]]
  [[mark.first_kept = std::max({keep, log.first(), index_after_damage(applied)});
    if (PLANTED) mark.last = log.last();]])

# ---- the store ----
plant(vote_without_a_flush raft/storage/vote_file.cpp
  [[    return file_->sync();]] [[    return PLANTED ? FileResult<void>{} : file_->sync();]])
plant(first_vote_slot_is_skipped raft/storage/vote_file.cpp
  [[    const auto bytes = encode_slot(state_, sequence_, segment_);]]
  [[    if (PLANTED && slot == 0 && sequence_ > 1) return {};
    const auto bytes = encode_slot(state_, sequence_, segment_);]])
plant(second_vote_slot_is_skipped raft/storage/vote_file.cpp
  [[    const auto offset = static_cast<std::uint64_t>(slot) * slot_bytes;]]
  [[    if (PLANTED && slot == 1 && sequence_ > 1) return {};
    const auto offset = static_cast<std::uint64_t>(slot) * slot_bytes;]])
plant(believes_any_checksum raft/storage/record_reader.cpp
  [[    if (crc32c(record->body.span()) != record->header.body_crc)]]
  [[    if (!PLANTED && crc32c(record->body.span()) != record->header.body_crc)]])
plant(writes_on_after_an_error raft/storage/disk_log.cpp
  [[    return failure_ ? failure_ :]] [[    return PLANTED ? std::optional<StoreError>{} : failure_ ? failure_ :]])

# ---- the control loop ----
plant(takes_silence_for_consent conductor/control/sequencer_start.cpp
  [[    if (!silent.empty() && !inputs.waived) {]] [[    if (!PLANTED && !silent.empty() && !inputs.waived) {]])
plant(starts_beside_an_override conductor/control/sequencer_start.cpp
  [[        if (row.status.overridden != peer_status::Tristate::yes) continue;]]
  [[        if (PLANTED || row.status.overridden != peer_status::Tristate::yes) continue;]])
plant(starts_on_any_head conductor/control/sequencer_start.cpp
  [[    if (head.hash == node_.hash) return start(inputs, head);]]
  [[    if (PLANTED || head.hash == node_.hash) return start(inputs, PLANTED ? node_ : head);]])
plant(acts_while_paused conductor/control/policy.cpp
  [[    if (s_.is_idle()) return while_idle();]] [[    if (s_.is_idle() && !PLANTED) return while_idle();]])
plant(passes_leadership_round conductor/control/rate_limit.cpp
  [[    const bool needs_token = ]] [[    const bool needs_token = !PLANTED && ]])

# ---- the simulated node loop ----
plant_in_node_loop(waits_by_index_alone skips_a_flush answers_before_the_flush answers_without_the_clock
  steps_down_without_an_answer)
