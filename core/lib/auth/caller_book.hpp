// The recent callers that `auth.mode=enforce` or `tls.mode=require` refuses, or would refuse. It tells an
// operator whom the next step would lock out. The time is an argument. Any thread.
#pragma once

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
    std::vector<Entry<RefusedCaller>> refused_;
    std::vector<Entry<PlainCaller>> plain_;
};

}  // namespace conductor::auth
