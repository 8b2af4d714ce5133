#include "raft_loop.hpp"

#include "conductor.hpp"
#include "core/conductor/chain_log/repeated_head.hpp"
#include "core/raft/consensus/describe.hpp"
#include "tests/sim/cluster/mutations/planted.hpp"

namespace conductor::sim::hosts {

using namespace std::chrono_literals;

namespace {

constexpr Duration flush_time = 1ms;
constexpr Duration raft_call_limit = 1s;

std::optional<consensus::Refused> leadership_lost() {
    return consensus::Refused{{}, consensus::RejectReason::leadership_lost, {}};
}

RaftLoop::Done commit_answer(const control::CommitDone& done) {
    return [done](const std::optional<consensus::Refused>& refused) {
        refused ? done(control::CommitError{consensus::client_text(*refused)}) : done({});
    };
}

consensus::Identity identity_of(const Host& host) {
    auto identity = host.data.identity.value_or(consensus::Identity{});
    identity.member = ServerId{host.id};
    return identity;
}

bool expects_reply(const consensus::Message& message) {
    return std::holds_alternative<consensus::AppendRequest>(message) ||
           std::holds_alternative<consensus::VoteRequest>(message) ||
           std::holds_alternative<consensus::TimeoutNowRequest>(message);
}

/// Returns how long the entries of the message need to reach that host.
Duration occupy_link(Host* to, const consensus::Message& message) {
    const auto* append = std::get_if<consensus::AppendRequest>(&message);
    if (to == nullptr || !to->conductor || append == nullptr || append->entries.empty()) return {};
    const auto now = to->world.schedule.now();
    to->link_free_at = std::max(now, to->link_free_at) + to->entry_time * std::ssize(append->entries);
    return to->link_free_at - now;
}

control::Failed failure_of(const consensus::Refused& refused) {
    using consensus::RejectReason;
    auto kind = control::FailureKind::other;
    if (refused.why == RejectReason::not_leader || refused.why == RejectReason::leadership_lost)
        kind = control::FailureKind::not_leader;
    if (refused.why == RejectReason::transfer_in_progress) kind = control::FailureKind::transfer_in_progress;
    if (refused.why == RejectReason::transfer_timeout) kind = control::FailureKind::timed_out;
    return {kind, consensus::client_text(refused)};
}

// In place of the transfer strategy, which is a plugin.
control::Ranked by_health(const peer_status::View& view) {
    control::Ranked ranked;
    for (const auto& member : candidates(view))
        if (member.eligible()) ranked.targets.push_back(member.id());
    return ranked;
}

}  // namespace

consensus::StoredState RaftLoop::stored_state(const DataDirectory& data) {
    consensus::StoredState stored;
    stored.hard_state = data.hard_state;
    for (const auto& entry : data.log)
        stored.entries.push_back({entry.position, entry.type, entry.data.size(), entry.configuration});
    return stored;
}

RaftLoop::RaftLoop(Process& process, consensus::Settings settings, Events events)
    : process_{process},
      events_{std::move(events)},
      log_{process.host.data.log},
      admission_{identity_of(process.host), stored_state(process.host.data), process.world.random.next()},
      raft_{std::move(settings), stored_state(process.host.data), now()},
      state_{events_.head_moved} {
    for (const auto& entry : log_)
        if (entry.type == consensus::EntryType::command)
            state_.entry_stored(entry.position.index, entry.data.span());
    save_identity();
}

void RaftLoop::start() {
    runs_ = true;
    stepping_ = false;
    step(consensus::Tick{});
}

void RaftLoop::step(consensus::Input input) {
    inputs_.push_back(std::move(input));
    if (std::exchange(stepping_, true)) return;
    raft_.woke(now(), armed_);
    for (; !inputs_.empty(); inputs_.pop_front()) perform(raft_.step(now(), inputs_.front()));
    stepping_ = false;
    arm();
}

void RaftLoop::arm() {
    const auto deadline = std::clamp(raft_.next_deadline(), now(), now() + consensus::Raft::longest_sleep);
    if (deadline >= armed_) return;
    armed_ = deadline;
    process_.later(deadline - now() + 1us, [this, deadline] {
        if (armed_ != deadline) return;
        raft_.woke(now(), std::exchange(armed_, Instant::max()));
        step(consensus::Tick{});
    });
}

void RaftLoop::perform(consensus::Output out) {
    if (members_ != raft_.latest_configuration()) {
        members_ = raft_.latest_configuration();
        for (const auto& server : members_.servers) addresses_[server.id] = server.address;
        events_.members_changed();
    }
    if (out.write) write(std::move(*out.write));
    for (auto& outgoing : out.send_now) send(std::move(outgoing));
    for (auto& promise : out.send_when_durable) promises_.emplace(promise.kept_by, std::move(promise.reply));
    for (const auto exchange : out.close_connection) respond(exchange, std::nullopt);
    if (out.elected) admission_.elected(raft_, now());
    save_identity();
    events_.stepped(out);
    answer_requests(out);
}

void RaftLoop::write(consensus::Write update) {
    const auto change = [](std::vector<consensus::Entry>& log, const consensus::Write& by) {
        if (by.truncate) log.resize(by.truncate->value() - 1);
        log.insert(log.end(), by.entries.begin(), by.entries.end());
    };
    change(log_, update);
    if (update.truncate) state_.log_truncated(*update.truncate);
    for (const auto& entry : update.entries)
        if (entry.type == consensus::EntryType::command)
            state_.entry_stored(entry.position.index, entry.data.span());
    process_.later(flush_time, [this, change, update = std::move(update)] {
        auto& data = process_.host.data;
        if (update.hard_state) data.hard_state = *update.hard_state;
        change(data.log, update);
        while (!promises_.empty() && promises_.begin()->first <= update.ticket)
            send(std::move(promises_.extract(promises_.begin()).mapped()));
        step(consensus::Persisted{update.ticket});
    });
}

void RaftLoop::save_identity() {
    if (auto identity = admission_.take_unsaved()) process_.host.data.identity = std::move(identity);
}

// ---- messages ----

consensus::Sender RaftLoop::self() const {
    return {ServerId{process_.host.id}, process_.host.raft_address(), admission_.mark(raft_)};
}

void RaftLoop::send(consensus::OutgoingMessage outgoing) {
    if (!expects_reply(outgoing.message)) return respond(outgoing.exchange, std::move(outgoing.message));
    if (auto* append = std::get_if<consensus::AppendRequest>(&outgoing.message))
        for (std::uint64_t i = 0; i < append->count; ++i)
            append->entries.push_back(log_.at(append->first.value() - 1 + i));
    auto from = self();
    const auto* vote = std::get_if<consensus::VoteRequest>(&outgoing.message);
    if (vote != nullptr && vote->ballot == consensus::Ballot::pre_vote) from.cluster.reset();  // as on the wire
    auto* to = process_.host.firewall == Firewall::none ? process_.world.at(addresses_[outgoing.to]) : nullptr;
    const auto transfer_time = occupy_link(to, outgoing.message);
    process_.call<Reply>(
        to, raft_call_limit + transfer_time,
        [from, transfer_time, request = std::move(outgoing.message)](Conductor& other,
                                                                     const Respond<Reply>& reply) {
            if (transfer_time == Duration::zero()) return other.receive(from, request, reply);
            other.later(transfer_time, [&other, from, request, reply] { other.receive(from, request, reply); });
        },
        [this, peer = outgoing.to, exchange = outgoing.exchange](const Result<Reply, Loss>& reply) {
            answered(peer, exchange, reply);
        });
}

void RaftLoop::answered(const ServerId& peer, consensus::Exchange exchange, const Result<Reply, Loss>& reply) {
    if (!reply || !reply->message)
        return step(
            consensus::Unanswered{peer, exchange, "no response", !reply && reply.error() == Loss::refused});
    const auto refusal = admission_.check_answer(raft_, now(), peer, reply->from, *reply->message);
    save_identity();
    step(
        consensus::Received{exchange, {peer, {}}, refusal ? consensus::ErrorReply{*refusal} : *reply->message});
}

void RaftLoop::receive(const consensus::Sender& from, const consensus::Message& request,
                       const Respond<Reply>& reply) {
    if (from.id.text() == process_.host.id) return reply({self(), consensus::ErrorReply{"this is itself"}});
    const auto refusal = admission_.check_request(raft_, from, request);
    save_identity();
    if (refusal && std::holds_alternative<consensus::AppendRequest>(request)) {
        refused_leader_ = from.id.text() + " at " + from.address;
        refused_at_ = now();
    }
    if (refusal) return reply({self(), consensus::ErrorReply{*refusal}});
    const consensus::Exchange exchange{++last_exchange_};
    serving_.emplace(exchange, reply);
    step(consensus::Received{exchange, from, request});
}

void RaftLoop::respond(consensus::Exchange exchange, std::optional<consensus::Message> message) {
    if (const auto caller = serving_.extract(exchange)) caller.mapped()({self(), std::move(message)});
}

// ---- requests ----

void RaftLoop::found_cluster() {
    admission_.found(raft_);
    save_identity();
}

void RaftLoop::bootstrap(const std::string& address,
                         std::function<void(std::optional<consensus::RejectReason>)> done) {
    founding_ = consensus::RequestId{last_request_ + 1};
    submit(consensus::Bootstrap{{}, {{{ServerId{process_.host.id}, address}}}},
           [done = std::move(done)](const std::optional<consensus::Refused>& refused) {
               done(refused ? std::optional{refused->why} : std::nullopt);
           });
}

void RaftLoop::set_eligibility(const control::Eligibility& is) {
    step(consensus::EligibilityChanged{is.eligible, is.other_eligible, is.why});
}

std::optional<control::CommitError> RaftLoop::refusal(const payload::Envelope& /*block*/) const {
    if (raft_.role() == consensus::Role::leader) return std::nullopt;
    return control::CommitError{control::not_leader_error};
}

void RaftLoop::append(const payload::Envelope& block, control::CommitDone done) {
    if (const auto error = refusal(block)) return done(*error);
    process_.host.chain.stored(process_.host.id, block.hash);
    if (chain_log::repeats_head(block, state_, applied_, raft_)) {
        if (planted(Fault::repeat_skips_the_confirmation)) return done({});
        return submit(consensus::ReadIndexRequest{}, commit_answer(done));
    }
    const auto pending = std::ranges::find_if(
        entries_, [&](const auto& waiter) { return log_.at(waiter.first.value() - 1).data == block.ssz; });
    if (pending == entries_.end()) return propose(block.ssz, done);
    pending->second = [first = std::move(pending->second), second = commit_answer(done)](const auto& refused) {
        first(refused);
        second(refused);
    };
}

void RaftLoop::propose(const Bytes& command, const control::CommitDone& done) {
    submit(consensus::Proposed{{}, command}, commit_answer(done));
}

void RaftLoop::make(const control::Action& action, TakeAnswer done) {
    const auto& task = action.task;
    if (std::holds_alternative<control::RankTargets>(task))
        return done(process_.world.setup == Setup::compat_go ? control::Ranked{} : by_health(events_.peers()));
    if (std::holds_alternative<control::ConfirmLeadership>(task)) return confirm(done);
    if (const auto* handover = std::get_if<control::TransferLeadership>(&task))
        return submit(consensus::TransferLeadershipRequest{{}, handover->target},
                      [done](const std::optional<consensus::Refused>& refused) {
                          refused ? done(failure_of(*refused)) : done(control::Done{});
                      });
    const auto* block = std::exchange(fetched, nullptr);
    if (block == nullptr || !control::may_supersede(block->head(), logged_chain()))
        return done(control::Failed{control::FailureKind::other, control::conflict_error});
    append(*block, [done](const Result<void, control::CommitError>& stored) {
        stored ? done(control::Done{})
               : done(control::Failed{control::FailureKind::other, stored.error().text});
    });
}

void RaftLoop::transfer(const ServerId& target, bool named, std::function<void(const TransferResult&)> done) {
    submit(
        consensus::TransferLeadershipRequest{{}, target, named},
        [done = std::move(done)](const std::optional<consensus::Refused>& refused) {
            done(refused ? TransferResult{consensus::client_text(*refused), refused->why} : TransferResult{});
        });
}

void RaftLoop::confirm(const TakeAnswer& done) {
    const auto answer = [this, done](const std::optional<consensus::Refused>& refused) {
        if (refused) return done(failure_of(*refused));
        done(control::Confirmed{raft_.term(), applied_chain().head, state_.oldest_ancestor()});
    };
    if (holds_lease() && applied_ >= raft_.commit_index()) return answer(std::nullopt);
    submit(consensus::ReadIndexRequest{}, answer);
}

void RaftLoop::answer_requests(const consensus::Output& out) {
    for (const auto& accepted : out.accepted) {
        auto caller = requests_.extract(accepted.request_id);
        if (!caller) continue;
        if (accepted.request_id == founding_) {
            caller.mapped()(std::nullopt);  // it does not wait for the commit
            continue;
        }
        entries_.emplace(
            accepted.position.index, [this, at = accepted.position, done = std::move(caller.mapped())](
                                         const std::optional<consensus::Refused>& refused) {
                done(refused || log_.at(at.index.value() - 1).position == at ? refused : leadership_lost());
            });
    }
    for (const auto& read : out.reads)
        if (auto caller = requests_.extract(read.request_id))
            reads_.emplace(read.index, std::move(caller.mapped()));
    for (const auto& refused : out.refused)
        if (const auto caller = requests_.extract(refused.request_id)) caller.mapped()(refused);
    for (const auto& done : out.done)
        if (const auto caller = requests_.extract(done.request_id)) caller.mapped()(std::nullopt);
    apply();
    if (raft_.role() == consensus::Role::leader) return;
    for (auto* waiting : {&entries_, &reads_})
        for (const auto& [index, done] : std::exchange(*waiting, {})) done(leadership_lost());
}

void RaftLoop::apply() {
    const auto before = applied_;
    while (applied_ < raft_.commit_index()) {
        const auto& entry = log_.at(applied_.value());
        applied_ = applied_.next();
        if (entry.type == consensus::EntryType::command) (void)state_.apply(applied_, entry.data);
    }
    if (applied_ != before) step(consensus::Applied{applied_, state_.head_position().has_value()});
    for (auto* waiting : {&entries_, &reads_})
        while (!waiting->empty() && waiting->begin()->first <= applied_ &&
               (waiting == &entries_ || holds_lease()))
            waiting->extract(waiting->begin()).mapped()(std::nullopt);
}

// ---- the view ----

std::optional<Instant> RaftLoop::leader_contact() const {
    const auto contacts = raft_.contacts();
    if (raft_.role() == consensus::Role::leader || contacts.empty()) return std::nullopt;
    return contacts.front().at == Instant::min() ? std::nullopt : std::optional{contacts.front().at};
}

std::string RaftLoop::refused_leader() const {
    return now() - refused_at_ < 1min ? refused_leader_ : "";
}

control::LeaderView RaftLoop::leader() const {
    return {raft_.leader().id, raft_.leader().address};
}

control::MembershipView RaftLoop::membership() const {
    if (!runs_) return {};
    const auto version = raft_.latest_configuration_index();
    return {raft_.latest_configuration().servers, version, version != LogIndex{}};
}

std::string RaftLoop::not_ready() const {
    if (!node_answered || !runs_) return "starting";
    return raft_.vote_hold() == consensus::VoteHold::held ? "vote is held" : "";
}

}  // namespace conductor::sim::hosts
