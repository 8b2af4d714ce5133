// One conductord with one simnode, as on a sequencer's host. Every wait has a time limit, after which the
// function returns a failure. Blocking; one thread.
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "tests/integration/conductord.hpp"
#include "tests/support/simnode_process.hpp"

namespace conductor::test {

/// The whole environment of a daemon on loopback, with the node's addresses.
using Variables = std::map<std::string, std::string>;

/// `more`, and metrics on a free port: for SequencingHost::metric().
[[nodiscard]] Variables with_metrics(Variables more = {});

class SequencingHost {
public:
    /// The node listens, has one peer and a fresh genesis, and knows no conductor; the daemon does not run.
    explicit SequencingHost(const std::string& name, Variables variables = {},
                            std::vector<std::string> node_arguments = {});

    SequencingHost(const SequencingHost&) = delete;
    SequencingHost& operator=(const SequencingHost&) = delete;

    SimnodeProcess& node() { return node_; }
    ConductorDaemon& daemon() { return daemon_; }
    [[nodiscard]] const std::filesystem::path& work() const { return work_.path(); }

    /// Starts or restarts the daemon and gives its address to the node. False if its RPC does not open.
    [[nodiscard]] bool start_daemon();
    /// Starts the daemon, resumes it as leader, and waits until the node has sealed `blocks` blocks.
    [[nodiscard]] bool sequence(std::uint64_t blocks = 2);
    /// Follows op-conductor's runbook: starts the node by hand under a paused leader, then resumes. This also
    /// works with compat=go, which never starts on an empty log. Returns the error, if any.
    [[nodiscard]] std::string sequence_by_hand();
    struct Sibling {
        std::string head;     ///< hash of the block that was the node's head
        std::string payload;  ///< another one of its height, as JSON
    };
    /// Stalls the node (sim_stall) and moves it back to the parent of its head.
    [[nodiscard]] Sibling sibling_of_head();
    /// Commits a rival of the head, for which even a sole voter stops its sequencer. heal() lets it go on.
    void provoke_stop() { (void)ask("conductor_commitUnsafePayload", "[" + sibling_of_head().payload + "]"); }
    /// Pauses the daemon and stops the sequencer, so that the node's head is the replicated head.
    [[nodiscard]] bool pause_and_stop();

    /// The `result` of a call on the daemon, or its whole answer where it has none.
    [[nodiscard]] std::string ask(std::string_view method, std::string_view params = "[]");
    [[nodiscard]] int status(std::string_view path);
    [[nodiscard]] bool returns(std::string_view method, std::string_view result,
                               std::chrono::milliseconds limit = time_limit);
    /// Whether the log has `text`, within `limit`.
    [[nodiscard]] bool logs(const std::string& text, std::chrono::milliseconds limit = time_limit);
    [[nodiscard]] std::uint64_t logged(const std::string& text);

    /// The number of calls of `method` at the node, including refused ones.
    [[nodiscard]] std::uint64_t calls(const std::string& method);
    /// The value of a series, named with its labels and without `op_conductor_`. Empty if it is not served.
    [[nodiscard]] std::optional<double> metric(const std::string& series);
    [[nodiscard]] bool produces(std::uint64_t more = 1, std::chrono::milliseconds limit = time_limit);
    void fault(const std::string& surface, const std::string& spec) {
        (void)node_.sim("sim_fault", "[\"" + surface + "\"," + spec + "]");
    }
    /// Ends every fault of the node.
    void heal();
    /// Makes the unsafe head look too old, or undoes that.
    void make_head_stale(bool unhealthy) { (void)node_.sim("sim_skew", unhealthy ? "[100000,0]" : "[0,0]"); }

private:
    TempDir work_;
    SimnodeProcess node_;
    ConductorDaemon daemon_;
};

}  // namespace conductor::test
