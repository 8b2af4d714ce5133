// Makes the calls to the sequencer's node through the driver plugin, one at a time. An abandoned call is
// cancelled, but occupies the driver until it returns. The next call waits here within its own time limit, so
// that a stop does not fail only because a query is still running.
//
// A status query never delays another call. It runs on a thread of its own if the driver allows that. Otherwise
// it is cancelled when another call comes, and repeated afterwards. Core thread.
#pragma once

#include <array>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "core/conductor/control/loop_interfaces.hpp"
#include "core/daemon/node/fetched_payload.hpp"
#include "core/plugin/kinds/sequencer_driver.hpp"

namespace conductor::daemon {

/// Converts a plugin's error for the control loop.
[[nodiscard]] control::Failed failure_of(const plugin::CallError& error);

class NodePort final : public control::CallPort, public plugin::DriverTurns {
public:
    using JsonDone = std::function<void(Result<std::string, ErrorText>)>;
    using PayloadDone = std::function<void(Result<payload::Envelope, ErrorText>)>;
    struct Dependencies {
        control::CoreLoop& core;
        plugin::Instance& driver;  ///< open; must outlive this object and its calls
        FetchedPayload& fetched_payload;
        /// Reads a recent payload from the log as a JSON envelope. Calls back on the core thread.
        std::function<void(BlockNumber, JsonDone)> stored_payload;
        /// Runs slow work, such as decoding and hashing a block, on another thread.
        std::function<void(std::function<void()>)> worker;
        std::function<std::optional<payload::Envelope>()> replicated_head = [] { return std::nullopt; };
        /// A start or an override that did not come from the control loop has ended, with any result.
        std::function<void()> commanded = [] {};
    };
    explicit NodePort(Dependencies deps);

    void make(const control::Action& action, std::function<void(control::Answer)> done) override;
    void abandon(control::Call call) override;

    /// For opstack::NodeCalls. Such calls wait until driver_opened().
    [[nodiscard]] bool take_turn(plugin::DriverTurn turn) override;
    void driver_opened();

    /// Asks whether the node has its conductor enabled. `done` gets ActiveIs, or Failed, with the kind
    /// `unsupported` if the node lacks the method. Queued like other calls; at most one probe at a time.
    void probe(Duration limit, std::function<void(control::Answer)> done);
    /// The same, but it delays no other call, and fails if one comes.
    void probe_again(Duration limit, std::function<void(control::Answer)> done);
    /// Fetches and verifies the payload of a block. Queued like other calls; the caller limits their number.
    void payload_of(const peer_status::Head& block, Duration limit, PayloadDone done);
    /// An operator's control::PostPayload. It fails while another one is under way.
    void post_stored(BlockNumber number, Duration limit, std::function<void(control::Answer)> done);

private:
    using Done = std::function<void(control::Answer)>;
    enum class Kind : std::uint8_t { call, probe, probe_again, newest, post, command, query };
    struct QueuedCall {
        Kind kind{Kind::call};
        control::Call call;  ///< only for Kind::call
        std::function<void()> begin;
        Instant until;
        Done done;
        bool reads{false};  ///< it changes nothing, so an operator's stop may interrupt it
        bool abandoned{false};
    };
    struct Turn {
        plugin::DriverTurn call;
        Instant until;
    };
    /// The queries of one thread of a driver with concurrent queries.
    struct Lane {
        std::deque<Turn> waiting;
        bool running{false};
    };
    static constexpr std::size_t waiting_limit = 64;  ///< for each lane, and for each kind in `waiting_`

    /// Wraps `callback` so that it does nothing after this object has been destroyed.
    template <class Callback>
    auto while_alive(Callback callback);
    /// A callback for the driver that ends the current call with the converted result, or with the error.
    template <class Convert>
    auto end_with(Convert convert);
    [[nodiscard]] bool place(Turn turn);
    void begin_in_lane(std::size_t lane);
    void queue_turn(const Turn& turn);
    void enqueue(QueuedCall queued);
    /// Moves the waiting calls that yield to the end, and cancels the current one if it yields.
    void go_before(bool (*yields)(const QueuedCall&));
    void go_before_queries();
    void drop_expired_turns();
    void begin_next();
    void perform(const control::Task& task);
    void ended(control::Answer answer);
    [[nodiscard]] Duration time_left() const;
    void post_payload(BlockNumber number);
    void posted(const Result<control::Done, plugin::CallError>& result,
                std::shared_ptr<const std::string> json);
    void fetch(const peer_status::Head& block);
    void fetched(Result<std::string, plugin::CallError> json, peer_status::Head block);

    Dependencies deps_;
    plugin::SequencerDriver driver_;
    std::optional<QueuedCall> current_;  ///< running, possibly abandoned
    std::deque<QueuedCall> waiting_;     ///< at most one call of the control loop, and one probe
    std::array<Lane, plugin::query_lanes> lanes_;
    std::deque<Turn> early_;  ///< wait for driver_opened()
    bool opened_{false};
    bool interrupted_{false};           ///< the current call was cancelled in favour of another
    std::uint64_t reads_{0};            ///< counts log reads, to recognise an outdated result
    bool reading_{false};               ///< the current call waits for the log or a hash, not for the node
    payload::Envelope newest_payload_;  ///< result of payload_of()
    std::shared_ptr<void> alive_ = std::make_shared<char>();
};

}  // namespace conductor::daemon
