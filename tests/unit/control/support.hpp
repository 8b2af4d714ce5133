// Test values, and a driver for one Policy that answers its calls and records its decisions.
#pragma once

#include <algorithm>
#include <catch2/catch.hpp>
#include <deque>
#include <string>
#include <vector>

#include "core/conductor/control/policy.hpp"

namespace conductor::control::test {

using namespace std::chrono_literals;

inline const ServerId self{"seq-0"};
inline const ServerId peer_b{"seq-1"};
inline const ServerId peer_c{"seq-2"};
inline const Instant start_of_time{1h};

inline BlockHash hash(std::uint8_t value) {
    BlockHash made;
    made.bytes.fill(value);
    return made;
}
inline Head block(std::uint64_t number) {
    return {BlockNumber{number}, hash(static_cast<std::uint8_t>(number))};
}

inline HealthStatus healthy_status() {
    return {};
}
inline HealthStatus unhealthy_status(FaultClass fault = FaultClass::stale) {
    HealthStatus health;
    health.healthy = false;
    health.fault = fault;
    health.text = error_text(fault, "");
    health.only_stale = fault == FaultClass::stale;
    health.only_partial = fault == FaultClass::builder_partial;
    return health;
}

inline peer_status::PeerEntry peer(const ServerId& id,
                                   peer_status::Health health = peer_status::Health::healthy) {
    peer_status::PeerEntry row;
    row.member = {id, true, peer_status::Reach::configured};
    row.known = row.asked = true;
    row.age = 100ms;
    row.status.id = id;
    row.status.protocol = peer_status::Protocol::conductord;
    row.status.health = health;
    row.status.paused = row.status.overridden = row.status.active = peer_status::Tristate::no;
    row.status.ready = peer_status::Tristate::yes;
    row.status.head = block(10);
    return row;
}
inline peer_status::PeerEntry standby(const ServerId& id, peer_status::Continuation continuation) {
    auto row = peer(id);
    row.status.continuation = continuation;
    return row;
}
inline peer_status::PeerEntry having_given_up(const ServerId& id, std::uint64_t term) {
    auto row = peer(id);
    row.status.gave_up = true;
    row.status.gave_up_in = Term{term};
    return row;
}
inline peer_status::PeerEntry silent_peer(const ServerId& id) {
    peer_status::PeerEntry row;
    row.member = {id, true, peer_status::Reach::guessed};
    row.asked = true;
    return row;
}

/// A silent member that has responded before.
inline peer_status::PeerEntry lost_peer(const ServerId& id) {
    auto row = silent_peer(id);
    row.age = 5s;
    return row;
}

inline PolicySettings settings() {
    PolicySettings made;
    made.self = self;
    made.active = Active::no;
    made.backoff.jitter = false;
    return made;
}
inline PolicySettings go_settings() {
    auto made = settings();
    apply_go_compat(made);
    return made;
}

/// A policy with its calls in flight and its output so far.
class PolicyDriver {
public:
    explicit PolicyDriver(PolicySettings with = settings(),
                          std::vector<peer_status::PeerEntry> rows = {peer(peer_b), peer(peer_c)})
        : policy{std::move(with), start_of_time} {
        see(std::move(rows));
    }

    Decision send(const Event& event) {
        auto decision = policy.step(now, event);
        for (const auto call : decision.abandon)
            std::erase_if(in_flight, [&](const Action& action) { return action.call == call; });
        for (const auto& action : decision.actions) {
            in_flight.push_back(action);
            called.emplace_back(name_of(action.task));
        }
        for (const auto& line : decision.lines) lines.push_back(line);
        for (const auto& count : decision.counts) counts.push_back(count);
        for (const auto& reply : decision.replies) replies.push_back(reply);
        finished = finished || decision.finished;
        return decision;
    }
    /// Advances the time, with a Tick at every deadline.
    void pass(Duration duration) {
        const auto until = now + duration;
        for (int guard = 0; guard < 10000; ++guard) {
            const auto due = policy.next_deadline();
            if (!due || *due > until) break;
            now = std::max(now, *due);
            send(Tick{});
        }
        now = until;
        send(Tick{});
    }
    void see(std::vector<peer_status::PeerEntry> rows) { send(PeersSeen{{std::move(rows)}}); }
    void lead() { send(RoleChanged{true, term = term.next(), true}); }
    /// As lead(), but no leader has asked for this election.
    void win() { send(RoleChanged{true, term = term.next(), true, true}); }
    void follow() { send(RoleChanged{false, term = term.next(), true}); }
    void report_health(const HealthStatus& health) { send(HealthReported{health}); }

    /// The only call of this kind in flight; fails the test if there is none.
    const Action& pending(const std::string& name) const {
        const auto found = std::find_if(in_flight.begin(), in_flight.end(),
                                        [&](const Action& action) { return name_of(action.task) == name; });
        INFO("expected in flight: " << name << ", is: " << pending_names());
        REQUIRE(found != in_flight.end());
        return *found;
    }
    [[nodiscard]] bool is_pending(const std::string& name) const {
        return std::any_of(in_flight.begin(), in_flight.end(),
                           [&](const Action& action) { return name_of(action.task) == name; });
    }
    std::string pending_names() const {
        std::string names;
        for (const auto& action : in_flight) names += std::string{name_of(action.task)} + " ";
        return names;
    }
    Decision answer(const std::string& name, Answer with) {
        const auto call = pending(name).call;
        std::erase_if(in_flight, [&](const Action& action) { return action.call == call; });
        return send(Answered{call, std::move(with)});
    }
    Decision fail(const std::string& name, FailureKind kind = FailureKind::remote_error,
                  std::string text = "boom") {
        return answer(name, Failed{kind, std::move(text)});
    }
    void refreshed(bool active) {
        if (is_pending("active")) answer("active", ActiveIs{active});
    }

    Decision confirm(std::optional<Head> head, std::optional<BlockNumber> postable_from = BlockNumber{1}) {
        return answer("confirm", Confirmed{term, head, head ? postable_from : std::nullopt});
    }
    /// Answers with equal heads until the start is called.
    void answer_until_start() {
        confirm(block(10));
        answer("head", HeadIs{block(10)});
        REQUIRE(is_pending("start"));
    }
    /// T-T-T, by an election in good health.
    void sequence() {
        lead();
        answer_until_start();
        answer("start", Done{});
        refreshed(true);
        REQUIRE(policy.situation().sequencer.active() == Active::yes);
        called.clear();
        lines.clear();
        counts.clear();
    }
    [[nodiscard]] ServerId target() const {
        return std::get<TransferLeadership>(pending("transfer").task).target;
    }
    /// What the policy adds to `conductor_peerStatus`.
    [[nodiscard]] peer_status::Status report() const {
        peer_status::Status status;
        policy.fill(now, status);
        return status;
    }
    [[nodiscard]] long count_of(const std::string& name) const {
        return std::count(called.begin(), called.end(), name);
    }
    [[nodiscard]] const Line* line(const std::string& message) const {
        const auto found = std::find_if(lines.rbegin(), lines.rend(),
                                        [&](const Line& logged) { return logged.message == message; });
        return found == lines.rend() ? nullptr : &*found;
    }
    [[nodiscard]] std::string field(const std::string& message, const std::string& key) const {
        const auto* logged = line(message);
        if (!logged) return "(no such line)";
        for (const auto& pair : logged->fields) {
            if (pair.key != key) continue;
            if (const auto* text = std::get_if<std::string>(&pair.value)) return *text;
            if (const auto* flag = std::get_if<bool>(&pair.value)) return *flag ? "true" : "false";
            return std::to_string(std::get<std::uint64_t>(pair.value));
        }
        return "(no such key)";
    }
    [[nodiscard]] long counted(Counter counter, bool success) const {
        return std::count_if(counts.begin(), counts.end(), [&](const Count& count) {
            return count.counter == counter && count.success == success;
        });
    }
    [[nodiscard]] LoopState loop_state() const { return policy.situation().loop_state(); }
    [[nodiscard]] LoopState prev() const { return policy.situation().prev; }

    Instant now{start_of_time};
    Policy policy;
    Term term{1};
    std::vector<Action> in_flight;
    std::vector<std::string> called;
    std::vector<Line> lines;
    std::vector<Count> counts;
    std::vector<Reply> replies;
    bool finished{false};
};

}  // namespace conductor::control::test
