// The recent callers that `auth.mode=enforce` or `tls.mode=require` refuses, or would refuse. It tells an
// operator whom the next step would lock out. The time is an argument. Any thread.
#pragma once

#include <atomic>
#include <cstdint>
#include <mutex>
#include <string>
#include <string_view>
#include <vector>

#include "core/lib/auth/node_call.hpp"
#include "core/lib/base/clock.hpp"

namespace conductor::auth {

struct RefusedCaller {
    std::string name{};     ///< empty without a valid credential
    std::string address{};  ///< without the port
    std::string method{};   ///< a method, a path, or `a request` if the body was not read
    Roles needed{};         ///< one of them, or `operator`
    std::uint64_t count{0};
    Instant last{};
};

struct PlainCaller {
    std::string port{};  ///< `rpc`, `metrics` or `relay`
    std::string address{};
    std::uint64_t count{0};
    Instant last{};
};

/// One call of `conductor_leader`, which is all that a stopped node ever asks its conductor.
struct LeaderQuestion {
    Instant at;
    std::string address;
    std::string peer;  ///< with the port
    NodeCall call;
    bool has_role{false};        ///< its credential would be enough for a commit now
    bool address_served{false};  ///< and so would its address
};

class CallerBook {
public:
    /// Of each kind. A new entry replaces the one that has been silent longest.
    static constexpr std::size_t capacity = 128;

    /// Both return true if a log line is due: for a new entry, and then once a minute.
    bool note_refused(std::string_view name, std::string_view address, std::string_view method, Roles needed,
                      Instant now);
    bool note_plain(std::string_view port, std::string_view address, Instant now);

    /// The member's node has called.
    void note_node(NodeCall call);
    /// Empty if it has not since the start.
    [[nodiscard]] std::optional<NodeCall> node() const;

    /// Records the questions from now on, up to a few thousand.
    void listen() { listens_.store(true); }
    [[nodiscard]] bool listens() const { return listens_.load(); }
    void note_question(LeaderQuestion question);
    /// Ends the recording.
    [[nodiscard]] std::vector<LeaderQuestion> take_questions();

    /// The entries that were last seen at `since` or later, newest first.
    [[nodiscard]] std::vector<RefusedCaller> refused(Instant since = Instant::min()) const;
    [[nodiscard]] std::vector<PlainCaller> plain(Instant since = Instant::min()) const;

private:
    template <class Caller>
    struct Entry {
        Caller caller;
        Instant logged;
    };

    mutable std::mutex mutex_;
    std::optional<NodeCall> node_;
    std::atomic<bool> listens_{false};
    std::vector<LeaderQuestion> questions_;
    std::vector<Entry<RefusedCaller>> refused_;
    std::vector<Entry<PlainCaller>> plain_;
};

}  // namespace conductor::auth
