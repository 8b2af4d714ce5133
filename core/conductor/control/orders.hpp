// An operator's pause and leadership override as a state machine (docs/design/overrides.md): what is saved,
// what the control loop is told, and how an override ends. Each call returns effects, which the caller carries
// out in order and outside the call. Pure; core thread.
#pragma once

#include <chrono>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "core/conductor/control/interfaces.hpp"
#include "core/conductor/control/policy.hpp"

namespace conductor::control {

/// The content of one saved file.
struct OrderRecord {
    using Wall = std::chrono::sys_time<std::chrono::milliseconds>;

    std::optional<Wall> since{};  ///< empty if it is unreadable
    std::optional<Wall> until{};  ///< empty if it does not expire
    std::string by{};             ///< the caller as `host:port`; empty if unknown
    std::string reason{};
    bool drained{false};
    bool after_override{false};  ///< this pause holds back a node that may be overridden, so it is always kept
    bool sequenced{false};       ///< the node has sequenced under this override
    bool called_back{false};     ///< the node has passed its override on to the conductor
    bool needs_probe{false};     ///< the node may have kept an override of its own, and can be asked
    /// The highest block above the replicated head that the node was seen to have under the override. No log
    /// has it, so only this record tells that a node which has crashed is short of published blocks.
    std::optional<Head> highest{};
    PauseLasts lasts{PauseLasts::until_restart};
    bool held{false};  ///< the host is drained, and the fields above describe that hold
    struct OwnPause {
        std::optional<Wall> since{};
        std::string by{};
        std::string reason{};
        bool drained{false};
        friend bool operator==(const OwnPause&, const OwnPause&) = default;
    };
    std::optional<OwnPause> own_pause{};  ///< it stays when the hold ends; empty without a hold
    friend bool operator==(const OrderRecord&, const OrderRecord&) = default;
};

struct SavedOrders {
    std::optional<OrderRecord> overridden{};
    std::optional<OrderRecord> paused{};
    std::optional<OrderRecord> ended{};  ///< from the end of an override until the next resume
};

/// The state of the member at the time of a call.
struct OrderFacts {
    Instant now{};
    OrderRecord::Wall wall{};
    bool leads{false};
    bool paused{false};
    bool sequencing{false};
    bool commits{false};  ///< it leads unpaused, and the log has the blocks of its node
    bool publishes_unstored{false};
    bool others_may_start{false};         ///< another voter is not known to be paused
    ServerId successor{};                 ///< a voter that could lead; empty if there is none
    bool node_met{true};                  ///< the node has responded at some time since this process began
    bool sole_voter{false};               ///< no other member votes
    std::optional<Head> unstored_head{};  ///< the node's newest block, if it is above the replicated head
};
[[nodiscard]] OrderFacts order_facts(Instant now, OrderRecord::Wall wall, const Situation& situation,
                                     const std::optional<peer_status::Head>& node_head,
                                     const std::optional<peer_status::Head>& stored_head,
                                     bool publishes_unstored);

namespace order {
/// An empty `record` removes the file.
struct Save {
    std::optional<OrderRecord> SavedOrders::* file{};
    std::optional<OrderRecord> record;
};
/// Answer with Orders::loop_paused().
struct PauseLoop {
    std::optional<OperatorRequestId> request;
};
/// Answer with Orders::loop_resumed().
struct ResumeLoop {
    OperatorRequestId request;
};
/// Answer with Orders::node_stopped(), within a time limit.
struct StopNode {};
/// Find out whether the node still has its own override. Answer with Orders::node_probed(). Until then deny
/// leadership to the node, because only a node that skips that question shows its override.
struct ProbeNode {
    std::optional<OperatorRequestId> request;  ///< of a resume
};
/// Transfer leadership. It needs no answer.
struct Transfer {
    ServerId target;
};
/// LeaderOverride goes to the control loop. A Reply waits for the earlier saves, within a time limit.
using Effect =
    std::variant<Save, LeaderOverride, PauseLoop, ResumeLoop, StopNode, ProbeNode, Transfer, Reply, Line>;
using Effects = std::vector<Effect>;
}  // namespace order

struct OrderSettings {
    bool keep_pause{false};  ///< `paused.persist`
    /// A node that publishes without commits is stopped, at the end of an override or without one. A resume
    /// then checks that the node has kept no override of its own.
    bool guards_overrides{true};
    Duration reminder{std::chrono::minutes{1}};
};

class Orders {
public:
    using Effects = order::Effects;
    static constexpr Duration stop_retry = std::chrono::milliseconds{500};
    /// How long a request to end the override waits for the node.
    static constexpr Duration end_limit = std::chrono::seconds{25};

    explicit Orders(OrderSettings settings) : settings_{settings} {}

    /// Call it again after taking the directory's lock, because its previous owner may have changed the files.
    [[nodiscard]] Effects restore(const OrderFacts& facts, const SavedOrders& saved);
    [[nodiscard]] bool survives_restart(const OrderRecord& pause) const;
    /// This process owns the directory and may call the node from now on.
    [[nodiscard]] Effects open(const OrderFacts& facts);
    /// The Raft log has a block.
    [[nodiscard]] Effects block_stored(const OrderFacts& facts);
    /// Call it at next_tick().
    [[nodiscard]] Effects tick(const OrderFacts& facts);
    [[nodiscard]] Instant next_tick(Instant now) const;

    // Each request gets exactly one Reply.
    [[nodiscard]] Effects pause(const OrderFacts& facts, OperatorRequestId request, const PauseOrder& order);
    [[nodiscard]] Effects resume(const OrderFacts& facts, OperatorRequestId request, Ends ends = Ends::both);
    [[nodiscard]] Effects override_leader(const OrderFacts& facts, OperatorRequestId request,
                                          const LeaderOverride& order);

    [[nodiscard]] Effects loop_paused(const OrderFacts& facts, std::optional<OperatorRequestId> request);
    [[nodiscard]] Effects loop_resumed(const OrderFacts& facts, OperatorRequestId request,
                                       const std::string& error);
    /// `error` is empty if the node has confirmed that it does not sequence.
    [[nodiscard]] Effects node_stopped(const OrderFacts& facts, bool was_running, const std::string& error);
    /// `overridden` is true also if the node has not responded, and false if it cannot be asked.
    [[nodiscard]] Effects node_probed(const OrderFacts& facts, std::optional<OperatorRequestId> request,
                                      bool overridden);

    /// What is in force, whether or not it is on disk.
    [[nodiscard]] const SavedOrders& state() const { return state_; }
    [[nodiscard]] bool awaits_first_block() const {
        return state_.paused && state_.paused->lasts == PauseLasts::until_first_block;
    }
    /// The override has expired or was ended, and the node has not confirmed its stop yet.
    [[nodiscard]] bool ending() const { return ending_.has_value(); }
    /// The node must not be started before it was asked whether it has kept its override.
    [[nodiscard]] bool needs_probe(const OrderFacts& facts) const;

private:
    struct Ending {
        bool on_request{false};
        std::string by{};
        Instant retry_at{};
    };
    struct Waiting {
        OperatorRequestId request;
        Instant until;
    };
    void save(std::optional<OrderRecord> SavedOrders::* file, std::optional<OrderRecord> record);
    void activate(const OrderFacts& facts, const OrderRecord& record);
    void begin_override(const OrderFacts& facts, OperatorRequestId request, const LeaderOverride& order);
    void begin_end(const OrderFacts& facts, Ending ending);
    void finish_end(const OrderFacts& facts, const std::string& by);
    void hold_back_node(const OrderFacts& facts);
    void pause_loop(std::optional<OperatorRequestId> request);
    void resume_loop(OperatorRequestId request);
    void answer_waiting(const std::string& error);
    void remind(const OrderFacts& facts);
    void note_highest_block(const OrderFacts& facts);
    void watch_override(const OrderFacts& facts);
    [[nodiscard]] Effects advance(const OrderFacts& facts);

    OrderSettings settings_;
    SavedOrders state_;
    Effects out_;
    bool open_{false};
    bool changed_here_{false};  ///< this process has changed the override
    std::optional<Instant> expires_;
    Instant remind_at_{};
    Instant transfer_at_{};
    Instant unstored_at_{};
    std::optional<Ending> ending_;
    bool stopping_node_{false};
    bool stop_outdated_{false};  ///< the stop under way belongs to an earlier override
    RepeatFilter stop_errors_;
    std::vector<Waiting> waiting_;  ///< requests to end the override
    int pauses_under_way_{0};
    std::vector<OperatorRequestId> resumes_;  ///< under way, and no pause has followed them
};

}  // namespace conductor::control
