// A command's connection to the cluster: finds the members (docs/conductorctl.md#finding-the-cluster), keeps
// their latest reports and calls them. Every function blocks, each within a timeout.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "core/lib/base/json_write.hpp"
#include "core/lib/http/jsonrpc_client.hpp"
#include "core/tools/cluster_view/survey.hpp"
#include "core/tools/conductorctl/cluster/cluster_file.hpp"
#include "core/tools/conductorctl/cluster/credentials.hpp"
#include "core/tools/conductorctl/cluster/surroundings.hpp"

namespace conductor::conductorctl {

using cluster_view::Cluster;
using cluster_view::Contact;
using cluster_view::Member;
using cluster_view::Report;
using report::EventKind;
using report::Health;

[[nodiscard]] bool is_unknown_method(const Response& response);

using cluster_view::command_for;

template <class... Values>
[[nodiscard]] std::string params_of(const Values&... values) {
    json::Array array;
    (array.add(values), ...);
    return array.text();
}

class Session {
public:
    /// For calls that change something. The daemon itself responds within 30 s.
    static constexpr Duration change_timeout = std::chrono::seconds{35};

    /// Reads the addresses and asks no member yet.
    explicit Session(const Context& context);

    /// Asks all members at once. References to the previous reports become invalid.
    const Cluster& refresh();
    /// As refresh(), but throws if no member responds.
    const Cluster& connect();
    [[nodiscard]] const Cluster& cluster() const { return survey_.cluster; }
    [[nodiscard]] const ClusterFile& file() const { return file_; }
    [[nodiscard]] const Credentials& credentials() const { return credentials_; }
    [[nodiscard]] const Context& context() const { return context_; }
    /// The name that the members or the cluster file give the chain, or else its chain id. Empty if all are
    /// unknown.
    [[nodiscard]] std::string network() const;

    /// Throws for an unknown id and names the nearest one.
    [[nodiscard]] const Member& member(const std::string& id) const;
    /// The argument `ID`, or else the member that `--rpc` or the local configuration addresses.
    [[nodiscard]] std::string chosen_id() const;
    /// Throws if the member's RPC address is unknown.
    [[nodiscard]] const Contact& address_of(const std::string& id) const;
    /// For a call. It also throws if the member has reported only through Raft.
    [[nodiscard]] const Contact& contact(const std::string& id) const;
    /// The address of `--rpc` or of the local daemon, or else the first one of the cluster file.
    [[nodiscard]] const Contact& first_contact() const { return given_.front(); }
    /// The address that the cluster file, the local `peers.rpc` or an earlier survey has for this id.
    [[nodiscard]] std::optional<Contact> known_contact(const std::string& id) const;
    /// From now on this conductor has a row, even if it is not in the Raft configuration. Here and in probe()
    /// it gets only the credentials that `wanted` has.
    void include(const Contact& wanted);
    /// Includes all conductors of the local `peers.rpc`.
    void include_local_peers();
    /// If `--rpc` has named one member, adds the members of its `peers.rpc`, and replaces the reports.
    void include_reported_peers();
    /// Asks one conductor without including it.
    [[nodiscard]] Member probe(const Contact& wanted);

    /// Makes all calls at once. Their timeout is `--timeout`, but at least `at_least`.
    std::vector<Response> call_all(std::vector<http::RpcCall> calls, Duration at_least = {});
    Response call(const http::Endpoint& endpoint, const std::string& method, const std::string& params = "[]",
                  Duration at_least = {});
    /// Calls a method of the member's conductor that changes something, at an address that has just proved to
    /// be that member. Throws if the call fails.
    std::string command(const std::string& id, const std::string& method, const std::string& params = "[]");
    /// As command(), but returns the failure of the call itself.
    Response try_command(const std::string& id, const std::string& method, const std::string& params = "[]");
    /// The value of one of that conductor's options; empty if it does not tell.
    [[nodiscard]] std::string option_of(const http::Endpoint& conductor, std::string_view name);
    /// Calls the member's op-node, through its conductor or directly.
    Response call_node(const std::string& id, const std::string& method, const std::string& hash = {});
    /// Whether the conductor would pass this tool's `admin_overrideLeader` on. True if it cannot tell.
    [[nodiscard]] bool may_override_node(const std::string& id);
    /// Connects to all `host:port` at once. Returns the error for each, or an empty text.
    std::vector<std::string> dial_all(const std::vector<std::string>& addresses);
    /// The error for a failed call. If the method is unknown, it finds out whether a conductor listens there.
    [[nodiscard]] CommandError explain(const http::Endpoint& endpoint, const std::string& method,
                                       const Response& failed);

    // A command that changes the cluster uses no other clock, so that the simulator can run it.
    [[nodiscard]] Instant now() const { return surroundings_.now(); }
    [[nodiscard]] std::int64_t unix_ms() const { return surroundings_.unix_ms(); }
    void sleep(Duration time) { surroundings_.sleep(time); }

private:
    void read_local_daemon();
    void leave_shared_addresses();
    /// Why the conductor at the member's address is not known to be that member; empty if it is.
    std::string doubt_about(const std::string& id);
    [[nodiscard]] http::Endpoint addressed_to(const std::string& id) const;
    [[nodiscard]] Duration timeout() const;
    cluster_view::Survey run_survey(std::vector<Contact> contacts, bool discover,
                                    std::optional<Duration> limit = {});
    cluster_view::Survey survey_all(const std::vector<Contact>& contacts);

    const Context& context_;
    std::unique_ptr<Surroundings> real_;  // null if the context brings its own
    Surroundings& surroundings_;
    ClusterFile file_;
    Credentials credentials_;
    std::shared_ptr<const TlsTrust> trust_;
    std::vector<Contact> given_;             // always have a row
    std::map<std::string, Contact> known_;   // have a row while the Raft configuration lists them
    std::string address_hint_;               // the fix if no conductor responds
    std::vector<std::string> maybe_shared_;  // ids that were first heard at an address of --rpc
    std::map<std::string, Contact> left_;    // those addresses, once the member's own has replaced them
    std::string cluster_id_;                 // the first one seen; a command never moves to another cluster
    cluster_view::Survey survey_;
    std::set<std::string> hanging_;  // timed out in the last full survey
    Instant next_full_survey_{};
};

}  // namespace conductor::conductorctl
