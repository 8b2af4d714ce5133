#include "sequencer_host.hpp"

#include <algorithm>
#include <sstream>

#include "block.hpp"
#include "core/conductor/control/describe.hpp"
#include "loop_hash.hpp"

namespace conductor::sim {

using namespace std::chrono_literals;

namespace {

constexpr Duration too_old = 15s;      // of the sequencer's newest block: `healthcheck.unsafe-interval`
constexpr Duration commit_limit = 1s;  // a sequencer waits no longer for its commit

control::Failed failed(control::FailureKind kind, const char* text) {
    return {kind, text};
}

}  // namespace

class SequencerHost::NodeCalls final : public control::CallPort {
public:
    explicit NodeCalls(SequencerHost& host) : host_{host} {}
    void make(const control::Action& action, std::function<void(control::Answer)> done) override {
        const bool starts = std::holds_alternative<control::StartSequencer>(action.task);
        const bool stops = std::holds_alternative<control::StopSequencer>(action.task);
        // A paused conductor sends no start or stop. A call that was sent before the pause may still arrive.
        if (host_.conductor_->paused() && (starts || stops))
            throw Violation{starts ? "quiet pause: a paused member starts its sequencer"
                                   : "quiet pause: a paused member stops its sequencer"};
        if (starts) host_.check_start();
        auto& random = host_.env_.random;
        const auto there = random.between(100us, 1ms + host_.sequencer.slow);
        const auto back = random.between(100us, 1ms + host_.sequencer.slow);
        if (!host_.sequencer.up)
            return host_.later(there, [done] { done(failed(control::FailureKind::unreachable, "refused")); });
        // The call takes effect on arrival, even if the caller has given up or lost leadership.
        host_.later(there, [this, back, task = action.task, min_start_block = host_.min_start_block_, done] {
            auto answer = host_.answer_of(task, min_start_block);
            host_.later(back, [done, answer = std::move(answer)] { done(answer); });
        });
    }
    void abandon(control::Call) override {}

private:
    SequencerHost& host_;
};

class SequencerHost::ClusterCalls final : public control::CallPort {
public:
    explicit ClusterCalls(SequencerHost& host) : host_{host} {}
    void make(const control::Action& action, std::function<void(control::Answer)> done) override {
        host_.cluster_call(action, std::move(done));
    }
    void abandon(control::Call) override {}

private:
    SequencerHost& host_;
};

SequencerHost::SequencerHost(Environment& env, Node& node)
    : env_{env},
      node_{node},
      node_port_{std::make_unique<NodeCalls>(*this)},
      cluster_port_{std::make_unique<ClusterCalls>(*this)} {
    sequencer.moved_at = env.schedule.now();
    node.on_elected = [this](Term term) {
        if (conductor_) conductor_->elected(term);
    };
    node.on_stepped_down = [this](Term term) {
        if (conductor_) conductor_->stepped_down(term);
    };
    node.on_leader = [this](bool known) {
        if (conductor_) conductor_->leader_changed(known);
    };
    node.on_head = [this](peer_status::Head head) {
        if (conductor_) conductor_->head_moved(head, head.number.value());
    };
    node.on_offered = [this](bool rival) {
        if (conductor_ && rival) conductor_->sibling_refused();
    };
    node.admits = [this](Term term, const control::Head& offered, const std::optional<control::Head>& newest) {
        return conductor_ && conductor_->admits(term, offered, newest);
    };
    node.check_skip = [this](const control::Head& newest) {
        return control::may_skip(
            control::holding_of(newest.hash, answer_of(control::AskBlock{newest.number}, {})));
    };
}

SequencerHost::~SequencerHost() = default;

void SequencerHost::boot() {
    ++epoch_;
    control::PolicySettings policy;
    policy.self = node_.sender().id;
    policy.backoff.seed = env_.random.next();
    control::HealthSchedulerSettings rounds;
    rounds.checks.resize(1);
    rounds.checks[0].settings.instance = "op-node";
    conductor_ = std::make_unique<control::ControlLoop>(
        policy, rounds,
        control::ControlLoop::Dependencies{*this,
                                           *node_port_,
                                           *cluster_port_,
                                           *this,
                                           {this},
                                           [this](const control::Eligibility& e) {
                                               node_.deliver(node_.incarnation(),
                                                             consensus::EligibilityChanged{
                                                                 e.eligible, e.other_eligible, e.why});
                                           },
                                           [] {}});
    conductor_->node_ready();
    if (overridden_) override_leader(true);
}

void SequencerHost::died() {
    ++epoch_;
    ++alarm_;
    conductor_.reset();
    fetched_.reset();
    committing_ = false;
    transfer_times_.clear();  // the pace of transfers does not survive a restart
    last_view_ = seen_ = seen_before_ = {};
}

// Runs `work` after `wait`, or later if the process is frozen. Drops it if the process has ended by then.
void SequencerHost::later(Duration wait, std::function<void()> work) {
    env_.schedule.after(
        wait, [this, epoch = epoch_, incarnation = node_.incarnation(), work = std::move(work)]() mutable {
            node_.run(incarnation, [this, epoch, work = std::move(work)] {
                if (epoch == epoch_ && conductor_) work();
            });
        });
}

Instant SequencerHost::now() const {
    return node_.local_now();
}
std::chrono::nanoseconds SequencerHost::wall() const {
    return (now() + wall_offset_).time_since_epoch();
}

void SequencerHost::wake_at(Instant when, std::function<void()> work) {
    const auto name = ++alarm_;
    const auto wait = std::max(node_.world_time(when) - env_.schedule.now(), Duration{});
    later(wait, [this, name, work = std::move(work)] {
        if (name == alarm_) work();
    });
}

void SequencerHost::write_log(const control::Line& line) {
    hash_line(now(), line);
    if (!env_.trace.enabled()) return;
    std::ostringstream text;
    text << node_.sender().id << " logs: " << line.message;
    for (const auto& fact : line.fields) {
        text << ' ' << fact.key << '=';
        std::visit([&](const auto& value) { text << value; }, fact.value);
    }
    env_.trace.line(env_.schedule.now(), text.str());
}

void SequencerHost::judge(Duration, std::function<void(std::optional<control::Finding>)> done) {
    later(env_.random.between(1ms, 20ms), [this, done = std::move(done)] {
        control::Finding finding;
        finding.status = control::CheckStatus::healthy;
        if (!sequencer.up || sequencer.unhealthy) {
            finding.status = control::CheckStatus::unhealthy;
            if (!sequencer.up) finding.fault = control::FaultClass::node_down;
        } else if (env_.schedule.now() - sequencer.moved_at > too_old) {
            finding.status = control::CheckStatus::unhealthy;
            finding.fault = control::FaultClass::stale;
        }
        conductor_->node_seen({sequencer.up ? std::optional{sequencer.head.number} : std::nullopt});
        done(finding);
    });
}

// ---- the sequencer's answers ----

control::Answer SequencerHost::answer_of(const control::Task& task, BlockNumber min_start_block) {
    using control::FailureKind;
    if (std::holds_alternative<control::AskActive>(task)) return control::ActiveIs{sequencer.active};
    if (std::holds_alternative<control::AskHead>(task)) return control::HeadIs{sequencer.head};
    if (const auto* request = std::get_if<control::AskBlock>(&task)) {
        const auto block = sequencer.at(request->number);
        if (!block) return failed(FailureKind::not_found, "not found");
        return control::HeadIs{*block};
    }
    if (const auto* request = std::get_if<control::PostPayload>(&task)) {
        const auto block = node_.payload(request->number);
        if (!block) return failed(FailureKind::other, "not in the log");
        sequencer.take({block->first, block->second}, env_.schedule.now());
        return control::Done{};
    }
    if (const auto* request = std::get_if<control::FetchPayload>(&task)) {
        const auto* known = sequencer.find(request->block.hash);
        if (known == nullptr) return failed(FailureKind::not_found, "not found");
        fetched_ = *known;
        return control::Done{};
    }
    if (const auto* request = std::get_if<control::StartSequencer>(&task))
        return started(request->head, min_start_block);
    const bool was = std::exchange(sequencer.active, false);
    return control::Done{!was, sequencer.head.hash};
}

control::Answer SequencerHost::started(const BlockHash& head, BlockNumber min_start_block) {
    if (head != sequencer.head.hash) return failed(control::FailureKind::refused, "block hash does not match");
    if (sequencer.head.number < min_start_block)
        throw Violation{"fresh start: on block " + std::to_string(sequencer.head.number.value()) + ", and " +
                        std::to_string(min_start_block.value()) + " was out when leadership was confirmed"};
    uncommitted_.reset();
    const bool was = std::exchange(sequencer.active, true);
    return control::Done{was, head};
}

// ---- the cluster ----

void SequencerHost::cluster_call(const control::Action& action, std::function<void(control::Answer)> done) {
    const auto answer = [this, done = std::move(done)](control::Answer what) {
        later({}, [done, what = std::move(what)] { done(what); });
    };
    if (std::holds_alternative<control::RankTargets>(action.task)) return answer(control::Ranked{});
    if (std::holds_alternative<control::ConfirmLeadership>(action.task)) {
        const auto out = env_.checker.newest_block();
        return node_.confirm([this, out, answer](std::optional<control::Confirmed> confirmed) {
            if (!confirmed) return answer(failed(control::FailureKind::not_leader, "node is not the leader"));
            min_start_block_ = out;
            answer(*confirmed);
        });
    }
    if (const auto* request = std::get_if<control::TransferLeadership>(&action.task)) {
        return node_.transfer(request->target, [this, answer](bool handed) {
            if (handed) note_transfer();
            if (handed) return answer(control::Done{});
            answer(failed(control::FailureKind::other, "it did not work"));
        });
    }
    if (!fetched_) return answer(failed(control::FailureKind::other, "the payload is gone"));
    node_.commit(
        fetched_->block, fetched_->bytes,
        [answer](bool stored) {
            if (stored) return answer(control::Done{});
            answer(failed(control::FailureKind::other, "not committed"));
        },
        true);
}

// ---- producing ----

void SequencerHost::produce() {
    if (!sequencer.up || !sequencer.active || committing_) return;
    // A failed commit is retried, sometimes with a sibling block.
    const bool again =
        uncommitted_ && uncommitted_->block.parent == sequencer.head.hash && env_.random.next() % 4 != 0;
    if (!again) {
        Checker::Block block{sequencer.head.number.next(), {}, sequencer.head.hash};
        const auto bytes = make_block(block.number, block.parent, env_.random.next());
        block.hash = payload::envelope_from_ssz(bytes)->hash;
        uncommitted_ = Sequencer::FullBlock{block, bytes};
    }
    if (!node_.awake()) return;
    committing_ = true;
    const auto asked = ++commits_;
    env_.schedule.after(commit_limit, [this, asked] {
        if (asked == commits_) committing_ = false;
    });
    node_.commit(uncommitted_->block, uncommitted_->bytes,
                 [this, block = *uncommitted_, asked](bool stored) { committed(block, asked, stored); });
}

void SequencerHost::committed(const Sequencer::FullBlock& block, std::uint64_t asked, bool stored) {
    if (asked != commits_ || !committing_) return;  // the call has timed out
    committing_ = false;
    if (!stored) return;
    sequencer.take(block, env_.schedule.now());
    on_block(block);
}

void SequencerHost::update_peers(peer_status::View view) {
    last_view_ = view;
    later({}, [this, view = std::move(view)] {
        seen_before_ = std::exchange(seen_, view);
        seen_at_ = env_.schedule.now();
        conductor_->peers_seen(view);
    });
}

void SequencerHost::update_members(peer_status::View members) {
    for (auto& row : members.rows) {
        const auto* before = last_view_.find(row.member.id);
        if (before == nullptr) continue;
        const auto member = std::exchange(row, *before).member;
        row.member = member;
    }
    update_peers(std::move(members));
}

void SequencerHost::override_leader(bool on) {
    overridden_ = on;
    later({}, [this, on] { conductor_->override_leader({on}, [](const std::string&) {}); });
}

void SequencerHost::lie(Lie how, std::uint64_t salt) {
    lie_ = how;
    lie_salt_ = salt;
    stale_status_ = status();
}

void SequencerHost::answer(peer_status::PeerEntry& row) const {
    row.status = lie_ == Lie::stale ? stale_status_ : status();
    if (lie_ == Lie::silence) {
        row.known = false;
        row.age.reset();
        row.status = {};
    }
    if (lie_ != Lie::invention) return;
    consensus::Random draw{lie_salt_ + static_cast<std::uint64_t>(env_.schedule.now().time_since_epoch() / 5s)};
    auto& status = row.status;
    status.health = static_cast<peer_status::Health>(draw.next() % 5);
    status.paused = static_cast<peer_status::Tristate>(draw.next() % 3);
    status.active = static_cast<peer_status::Tristate>(draw.next() % 3);
    status.ready = static_cast<peer_status::Tristate>(draw.next() % 3);
    status.continuation = static_cast<peer_status::Continuation>(draw.next() % 4);
    if (draw.next() % 3 == 0) status.head.reset();
    if (status.head && draw.next() % 2 == 0) status.head->number = BlockNumber{draw.next() % 2000};
    if (status.head && draw.next() % 2 == 0)
        status.head->hash.bytes.fill(static_cast<std::uint8_t>(draw.next()));
}

// ---- rules for starts and for the rate of transfers ----

// A silent peer must not count as agreeing to a start. Checked at the call, against the member's peer table.
void SequencerHost::check_start() const {
    const auto why = why_not_start(seen_);
    // The control loop may not yet have seen an update of this instant.
    const bool now = seen_at_ == env_.schedule.now();
    if (why && (!now || why_not_start(seen_before_))) throw Violation{*why};
}

std::optional<std::string> SequencerHost::why_not_start(const peer_status::View& seen) const {
    if (node_.voters() > 1 && seen.rows.empty())
        return "silence is not consent: a start, and no member was polled";
    const bool empty = !node_.has_head();
    for (const auto& row : seen.rows) {
        const auto& id = row.member.id.text();
        if (row.status.overridden == peer_status::Tristate::yes)
            return "override: a start beside " + id + ", which is overridden";
        if (!empty || !row.member.voter) continue;
        const bool reported = row.known && row.status.head &&
                              row.status.active != peer_status::Tristate::unknown &&
                              row.status.overridden != peer_status::Tristate::unknown;
        if (!reported)
            return "silence is not consent: a start on an empty cluster, and " + id +
                   " has not reported its full state";
    }
    return std::nullopt;
}

void SequencerHost::note_transfer() {
    const auto now = env_.schedule.now();
    if (std::exchange(block_at_last_transfer_, env_.checker.newest_block()) != env_.checker.newest_block())
        transfer_times_.clear();
    while (!transfer_times_.empty() && now - transfer_times_.front() > 10s) transfer_times_.pop_front();
    transfer_times_.push_back(now);
    // The pace allows the whole cluster five elections at once, and one more in this time.
    if (transfer_times_.size() > 6)
        throw Violation{"bounded work: one member hands leadership over " +
                        std::to_string(transfer_times_.size()) + " times in ten seconds without a block"};
}

void SequencerHost::pause(bool on) {
    later({}, [this, on] {
        on ? conductor_->pause({}, [](const std::string&) {}) : conductor_->resume([](const std::string&) {});
    });
}

peer_status::Status SequencerHost::status() const {
    peer_status::Status status;
    status.id = node_.sender().id;
    status.protocol = peer_status::Protocol::conductord;
    status.health = !sequencer.up || sequencer.unhealthy                 ? peer_status::Health::unhealthy
                    : env_.schedule.now() - sequencer.moved_at > too_old ? peer_status::Health::stalled
                                                                         : peer_status::Health::healthy;
    status.paused = peer_status::tristate(conductor_ && conductor_->paused());
    status.overridden = peer_status::tristate(overridden_);
    status.active = peer_status::tristate(sequencer.active);
    status.ready = peer_status::tristate(true);
    if (sequencer.up) status.head = sequencer.head;
    if (conductor_) conductor_->policy().fill(now(), status);
    return status;
}

}  // namespace conductor::sim
