// What an operator does about a problem, as data. The text is made from it, so a program that follows the
// advice does what a person reads. Pure; any thread.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace conductor::cluster_view {

/// All but `run` and `wait` need a person.
enum class Action : std::uint8_t {
    run,                      ///< only `Advice::command`
    wait,                     ///< the cluster is changing by itself; look again
    start_conductor,          ///< of `members`, and their hosts if these are down
    restart_conductor,        ///< of `members`, which accept connections and do not respond
    check_host,               ///< `members` accept no connection and refuse none: they are off or cut off
    check_from_another_host,  ///< `members` cannot be seen from here, and may produce blocks
    check_network,            ///< between `members` and the other members
    restart_node,             ///< of `members`; start it if it is down
    resync_node,              ///< bring the nodes of `members` to the replicated chain
    empty_member,             ///< stop conductor and sequencer of `members`, and empty their data directories
    finish_maintenance,       ///< of `members`
    configure,                ///< change a setting or an address; `remark` says which
    inspect,                  ///< the reports do not show the cause; `remark` says where to look
    decide,                   ///< every way out has a risk that a person must accept; `remark` lists them
};

struct Advice {
    Action action{Action::inspect};
    std::vector<std::string> members{};
    /// The arguments of conductorctl, to be run after the action. Never one that accepts a risk.
    std::vector<std::string> command{};
    /// Sentences for a person: details, and other ways out with their conditions.
    std::string remark{};
    bool doctor{false};  ///< the reports do not show the cause, so the text ends with `conductorctl doctor`
    std::string node{"op-node"};  ///< what the text calls the node
    bool names_mtu{false};        ///< the text names a path MTU black hole as the other possible cause
    bool names_host{false};       ///< `remark` begins with `On` and the first of `members`

    [[nodiscard]] bool needs_person() const { return action != Action::run && action != Action::wait; }
    friend bool operator==(const Advice&, const Advice&) = default;
};

/// To a caller on another host, a frozen process and a path MTU black hole look the same.
inline constexpr const char* mtu_hint =
    "If it responds on its own host, the network loses large packets instead: check the MTU.";

[[nodiscard]] Advice run_command(std::vector<std::string> arguments);
/// `On ID, ` and `step`.
[[nodiscard]] Advice configure_on(const std::string& id, const std::string& step);
/// The name of the enumerator, for JSON.
[[nodiscard]] std::string_view name_of(Action action);
/// A command in the text ends at a semicolon or at the end.
[[nodiscard]] std::string to_text(const Advice& advice);
[[nodiscard]] std::string to_text(Advice advice, std::string node_name);

}  // namespace conductor::cluster_view
