// Polls all other conductors in parallel, once per interval, and fills the table
// (docs/design/control-loop.md#status-of-the-other-members). A member is asked through its Raft port.
// Unless it has answered there in the last round, it is also asked for `conductor_peerStatus`.
// A member without that method is an op-conductor, and gets three calls that it knows. An unreadable response
// counts as silence, never as health or consent. A poll may outlast its round. Its response is then used when
// it arrives, and is as old as the request. Runs as coroutines on the core thread.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "core/conductor/peer_status/address_book.hpp"
#include "core/conductor/peer_status/table.hpp"
#include "core/lib/http/jsonrpc_client.hpp"
#include "core/lib/runtime/task_group.hpp"

namespace conductor::peer_status {

struct PollerSettings {
    Duration interval{std::chrono::seconds{1}};
    /// How long a round waits for its responses. It is capped at `interval`, or one hanging member would let
    /// the responses of all others expire.
    Duration limit{std::chrono::milliseconds{300}};
};

class Poller {
public:
    /// Gets the report; an empty one if the member has responded without.
    using ReportDone = std::function<void(Result<std::string, ErrorText>)>;
    struct Callbacks {
        std::function<void(const Note&)> noted;
        std::function<void()> round_ended;  ///< the table has the results of a round, or a late one
        std::function<void(const ServerId&, ReportDone)> ask_raft_port{};  ///< optional
        std::function<void(const Status&)> reported{};  ///< optional: a report has come through Raft
    };
    /// `table` outlives this object.
    Poller(boost::asio::io_context& core, ServerId self, PollerSettings settings, Table& table,
           Callbacks callbacks);

    /// Replaces the members to poll, and begins a round at once. A response from a member's former address is
    /// dropped.
    void set_contacts(std::vector<Contact> contacts);
    /// Begins the next round as soon as the present one has ended.
    void poll_now() {
        poll_now_ = true;
        timer_.cancel();
    }
    /// Call it before destruction.
    boost::asio::awaitable<void> stop() {
        known_.clear();
        return tasks_.stop();
    }

private:
    struct Known {
        Contact contact;
        int go_rounds{0};       ///< remaining rounds in which it is assumed to be an op-conductor
        int rpc_rounds{0};      ///< remaining rounds in which it is assumed to give no report through Raft
        bool reported{false};   ///< through Raft, since the last round began
        bool awaited{false};    ///< by the current round
        int open_polls{0};      ///< at its RPC port
        int open_questions{0};  ///< at its Raft port
        Instant settled{Instant::min()};    ///< when the newest poll with a recorded result began
        std::optional<Note> unexplained{};  ///< its silence; reported when a poll ends with the cause
    };
    struct PollResult;
    struct Poll;
    boost::asio::awaitable<void> run();
    boost::asio::awaitable<void> ask(std::shared_ptr<Poll> poll, bool known_as_go);
    void begin_poll(Known& peer, Instant began);
    void take_report(Poll& poll, const Result<std::string, ErrorText>& text);
    void settle(Poll& poll, PollResult result);
    boost::asio::awaitable<std::optional<Status>> poll_op_conductor(const Contact& contact, Instant until);
    void begin_round(Instant began);
    void end_round();
    [[nodiscard]] bool awaits_response() const;
    void record_result(Known& peer, Instant asked, PollResult result);
    void report(Known& peer, std::vector<Note> notes, const std::string& why);
    void update_members();
    [[nodiscard]] Known* find(const Contact& contact);

    boost::asio::io_context& core_;
    ServerId self_;
    PollerSettings settings_;
    Table& table_;
    Callbacks callbacks_;
    http::Client http_;
    http::JsonRpcClient rpc_{http_};
    std::vector<Known> known_;
    boost::asio::steady_timer timer_;
    std::optional<Instant> round_began_;  ///< empty between two rounds
    bool running_{false};
    bool poll_now_{false};
    TaskGroup tasks_;
};

}  // namespace conductor::peer_status
