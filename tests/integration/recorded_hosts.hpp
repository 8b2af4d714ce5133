// Recreates the states of the recordings with real processes, each next to a simnode: a sequencing leader, its
// non-voting follower, and a separate leader that receives the commits. Blocking; one thread.
#pragma once

#include <map>
#include <memory>
#include <string>

#include "tests/integration/sequencing.hpp"
#include "tests/unit/rpc/recordings.hpp"

namespace conductor::test {

/// Accepts connections and sends nothing, which is enough to pass the address check for a new member.
class SilentPort {
public:
    SilentPort();
    ~SilentPort();
    SilentPort(const SilentPort&) = delete;
    SilentPort& operator=(const SilentPort&) = delete;
    [[nodiscard]] const std::string& address() const noexcept { return address_; }

private:
    int socket_{-1};
    std::string address_;
};

class RecordedHosts {
public:
    /// `flavour` selects the server ids of the recording. `compat` is the value of OP_CONDUCTOR_COMPAT.
    RecordedHosts(const std::string& flavour, const std::string& compat);

    /// Starts the three daemons and waits for their roles. Returns an error, or an empty text.
    [[nodiscard]] std::string start();
    /// The daemon for this case, in the state that was recorded.
    [[nodiscard]] SequencingHost& host_for(const rpc::test::Line& recorded);
    /// The request's bytes, with the recorded member addresses replaced by local ones.
    [[nodiscard]] std::string bytes(const rpc::test::Line& request);
    /// The phase in which a case runs. Cases that stop a process come last.
    [[nodiscard]] static int phase(const rpc::test::Line& recorded);
    /// Prepares the given phase.
    void change_to(int phase);

    [[nodiscard]] SequencingHost& follower() { return *follower_; }

private:
    std::string follower_id_;
    std::unique_ptr<SequencingHost> leader_, follower_, committer_;
    std::map<std::string, SilentPort> members_;
    bool unhealthy_{false};
};

}  // namespace conductor::test
