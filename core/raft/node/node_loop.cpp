#include "core/raft/node/node_loop.hpp"

#include <algorithm>

#include "core/lib/runtime/clock.hpp"

namespace conductor::raft_node {
namespace {

using namespace std::chrono_literals;

constexpr std::int64_t not_leading = INT64_MIN;

}  // namespace

NodeLoop::NodeLoop(boost::asio::io_context& core, NodeOptions options, std::unique_ptr<storage::LogStore> store,
                   Links& links, StateMachine& machine, NodeEvents events)
    : options_{std::move(options)},
      links_{links},
      machine_{machine},
      events_{std::move(events)},
      cache_{options_.cache_bytes},
      outbox_{{core, cache_, machine, disk_, links},
              {[this](const consensus::Unanswered& dropped) { step(dropped); },
               [this](LogIndex index, const storage::StoreError& error) { report_unreadable(index, error); }}},
      protocol_timer_{core},
      disk_timer_{core},
      seal_timer_{core},
      stats_timer_{core},
      replay_timer_{core},
      disk_{core, std::move(store), [this](Duration took) { events_.stored(took); }} {}

void NodeLoop::halt(Phase phase) {
    phase_ = phase;
    leading_until_ns_.store(not_leading);
    for (auto* timer : {&protocol_timer_, &disk_timer_, &seal_timer_, &stats_timer_, &replay_timer_})
        timer->cancel();
    promises_.clear();
    outbox_.clear();
    fail_requests();
}

bool NodeLoop::stop(std::chrono::milliseconds limit) {
    if (phase_ == Phase::stopped) return true;
    ready_.store(false);
    halt(Phase::stopped);
    // A hanging write can be abandoned: no response that depends on it has been sent.
    if (disk_.stop(limit)) return true;
    disk_.abandon();
    return false;
}

void NodeLoop::fail_stop(const storage::StoreError& error) {
    if (!is_running()) return;
    store_unavailable_.store(true);
    halt(Phase::failed);
    // The owner must stop acting as leader now: the next start may come late, or fail on the same disk.
    if (raft_ && raft_->role() == consensus::Role::leader)
        events_.stepped_down({raft_->term(), "the store failed"});
    events_.store_failed(error);
}

void NodeLoop::report_unreadable(LogIndex index, const storage::StoreError& error) {
    if (!is_running()) return;
    events_.unreadable(index, error);
    step(consensus::Unreadable{index});
}

// ---- the protocol ---------------------------------------------------------------------------------------

void NodeLoop::step(const consensus::Input& input) {
    if (!is_running()) return;
    const auto now = conductor::now();
    raft_->woke(now, armed_for_.value_or(now));
    perform(raft_->step(now, input));
    if (!is_running()) return;
    publish();
    answer_reads();
    arm_timer();
}

void NodeLoop::receive(consensus::Received received) {
    const auto* append = std::get_if<consensus::AppendRequest>(&received.message);
    const auto* snapshot = std::get_if<consensus::SnapshotRequest>(&received.message);
    if (!is_running()) {
        if (expects_reply(received.message)) links_.close_connection(received.exchange);
        return;
    }
    // A deposed leader gets the current term as its response, even if its snapshot is invalid.
    if (snapshot != nullptr && snapshot->term >= raft_->term()) {
        // Check before storing. hashicorp/raft stores an invalid snapshot and then fails at every start.
        if (const auto restored = machine_.check_snapshot(snapshot->payload); !restored) {
            const auto name = std::to_string(snapshot->last.term.value()) + "-" +
                              std::to_string(snapshot->last.index.value());
            consensus::ErrorReply refusal{"failed to restore snapshot " + name + ": " + restored.error().text};
            return links_.post({received.from.id, received.exchange, std::move(refusal)}, {});
        }
    }
    if (append != nullptr)
        for (const auto& entry : append->entries) message_bytes_ += entry.bytes();
    step(received);
    message_bytes_ = 0;
}

std::optional<Followed> NodeLoop::followed() const {
    if (!is_running() || raft_->role() != consensus::Role::follower) return std::nullopt;
    const auto contacts = raft_->contacts();
    if (contacts.empty()) return std::nullopt;
    return Followed{contacts.front().id, raft_->term(), contacts.front().at};
}

void NodeLoop::leader_gone(const ServerId& leader) {
    const auto now = followed();
    if (now && now->leader == leader) step(consensus::LeaderGone{});
}

std::optional<consensus::VoteHold> NodeLoop::vote_hold() const {
    if (raft_ == nullptr) return std::nullopt;
    return raft_->vote_hold();
}

// The order matters. A loss of leadership is reported before any I/O, and an election after everything else.
// Messages that promise nothing do not wait for the write. The write is prepared before they are sent, because
// they carry its entries.
void NodeLoop::perform(consensus::Output out) {
    if (out.stepped_down) {
        leading_until_ns_.store(not_leading);
        fail_uncommitted(out);
        if (awaited_refetch_) fail_confirmed(leadership_lost());
        events_.stepped_down(*out.stepped_down);
    }
    if (out.leader) events_.leader_changed(*out.leader);
    if (members_ != raft_->latest_configuration()) {
        members_ = raft_->latest_configuration();
        links_.set_members(members_);
    }
    const auto ticket = out.write ? out.write->ticket : WriteTicket{};
    const bool refetched = out.write && !out.write->put_back.empty();
    std::optional<storage::StoreWrite> prepared;
    if (out.write) prepared = prepare_write(std::move(*out.write));
    for (const auto& member : out.reconnect) {
        outbox_.forget(member);
        links_.reopen_bulk(member);
    }
    for (auto& outgoing : out.send_now) outbox_.post(std::move(outgoing));
    for (const auto exchange : out.close_connection) links_.close_connection(exchange);

    answer_requests(out);
    // `stepped_down` is not set if the leadership was never announced, and the step that accepts an entry can
    // itself end the leadership. Fail the waiting proposals in both cases.
    if (!is_raft_leader()) fail_uncommitted(out);
    for (auto& promise : out.send_when_durable) promises_.push_back(std::move(promise));
    if (prepared) write(std::move(*prepared), ticket);
    for (const auto& member : out.lost_log) events_.lost_log(member);
    if (out.starved) events_.starved(raft_->leader().id);
    for (const auto& refused : out.votes_refused) events_.vote_refused(refused);
    for (const auto& candidate : out.votes_waiting) events_.vote_waits(candidate);
    if (out.commit) commit_ = std::max(commit_, *out.commit);
    if (out.commit || refetched) apply_committed();
    // Applying entries runs another step, which may have found the lease expired.
    if (out.elected && is_raft_leader() && raft_->term() == out.elected->term)
        events_.elected(out.elected->term);
}

// Committed entries still succeed when they are applied: a leader that removes itself steps down in the step
// that commits the removal. If an unreadable entry blocks applying, their callers get the error instead of
// waiting.
void NodeLoop::fail_uncommitted(const consensus::Output& out) {
    pending_bytes_ = 0;
    const auto applicable = awaited_refetch_ ? applied_ : std::max(commit_, out.commit.value_or(commit_));
    waiters_.fail_above(applicable, leadership_lost());
}

// ---- time and views -------------------------------------------------------------------------------------

void NodeLoop::schedule(boost::asio::steady_timer& timer, Duration delay, std::function<void()> action) {
    timer.expires_after(delay);
    timer.async_wait([this, action = std::move(action)](const auto& error) {
        if (!error && is_running()) action();
    });
}

// Most steps postpone the deadline slightly. The timer is then left to fire early and is armed again, because
// moving it would cost system calls for every heartbeat.
void NodeLoop::arm_timer() {
    const auto now = conductor::now();
    const auto deadline = std::min(raft_->next_deadline(), now + consensus::Raft::longest_sleep);
    if (armed_for_ && *armed_for_ <= deadline) return;
    armed_for_ = std::max(deadline, now);
    protocol_timer_.expires_after(std::max(deadline - now, Duration::zero()));
    protocol_timer_.async_wait([this](const auto& error) {
        if (error) return;
        const auto woken = conductor::now();
        raft_->woke(woken, std::exchange(armed_for_, std::nullopt).value_or(woken));
        if (is_raft_leader())
            for (const auto& server : members_.servers)
                if (links_.delivers_to(server.id)) raft_->note_delivery(woken, server.id);
        if (woken < raft_->next_deadline()) return arm_timer();
        step(consensus::Tick{});
    });
}

void NodeLoop::publish() {
    const auto current = followed();
    leader_contact_ = current ? std::optional{current->heard} : std::nullopt;
    leading_until_ns_.store(stalled_ ? not_leading : raft_->leading_until().time_since_epoch().count());

    const auto index = raft_->latest_configuration_index();
    bool other_members = false;
    {
        const std::lock_guard lock{published_mutex_};
        published_leader_ = raft_->leader();
        if (published_members_.index != index || published_members_.servers != members_.servers) {
            published_members_ = {members_.servers, index};
            other_members = index != LogIndex{};
        }
    }
    if (other_members) events_.members_changed();
    damaged_.store(log_abandoned_ || raft_->unreadable().has_value());
    const auto hold = raft_->vote_hold();
    if (vote_hold_.exchange(hold) != hold) events_.vote_hold_changed(hold);
}

bool NodeLoop::is_raft_leader() const {
    return is_running() && raft_->role() == consensus::Role::leader;
}

bool NodeLoop::holds_lease() const {
    return conductor::now().time_since_epoch().count() < leading_until_ns_.load();
}

consensus::Sender NodeLoop::leader() const {
    const std::lock_guard lock{published_mutex_};
    return published_leader_;
}

Members NodeLoop::members() const {
    const std::lock_guard lock{published_mutex_};
    return published_members_;
}

std::string NodeLoop::not_ready() const {
    if (!ready_.load()) return "starting";
    if (store_unavailable_.load()) return "store is mute";
    if (damaged_.load()) return "log is damaged";
    return vote_hold_.load() == consensus::VoteHold::held ? "vote is held" : std::string{};
}

}  // namespace conductor::raft_node
