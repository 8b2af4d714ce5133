#include "core/tools/cluster_view/advice.hpp"

#include <array>
#include <utility>

#include "core/lib/base/text.hpp"
#include "core/tools/cluster_view/cluster.hpp"

namespace conductor::cluster_view {

namespace {

std::string action_sentence(const Advice& advice) {
    const auto ids = text::join(advice.members);
    switch (advice.action) {
        case Action::wait:
            return "Wait a few seconds, and look again.";
        case Action::start_conductor:
            return "Start the conductor of " + ids + ".";
        case Action::check_host:
            return "Check the host of " + ids +
                   " and the network to it: the host is down, or a firewall is in the way.";
        case Action::restart_conductor:
            return "Restart the conductor of " + ids + ": it accepts connections, but hangs." +
                   (advice.names_mtu ? std::string{" "} + mtu_hint : "");
        case Action::check_from_another_host:
            return "Check from another host: look at the status on " + ids + ".";
        case Action::check_network:
            return "Check the network between " + ids + " and the other members.";
        case Action::restart_node:
            return "Restart " + advice.node + " on " + ids + (advice.command.empty() ? "." : " first.");
        case Action::resync_node:
            return "Restart " + advice.node + " on " + ids +
                   ", so that it syncs from the other nodes. If it does not reach their chain, rewind its "
                   "execution client to a block that they share, or restore it from another node. "
                   "recovery.md has the commands.";
        case Action::empty_member:
            return "On " + ids + ", stop the conductor, restart " + advice.node +
                   " with its sequencer stopped, and " +
                   "move the conductor's data directory away. Start it again only if it is to be a member.";
        case Action::finish_maintenance:
            return "Wait until the maintenance of " + ids + " is over.";
        case Action::run:
        case Action::configure:
        case Action::inspect:
        case Action::decide:
            break;
    }
    return {};
}

}  // namespace

Advice run_command(std::vector<std::string> arguments) {
    return {.action = Action::run, .command = std::move(arguments)};
}

Advice configure_on(const std::string& id, const std::string& step) {
    return {
        .action = Action::configure, .members = {id}, .remark = "On " + id + ", " + step, .names_host = true};
}

std::string_view name_of(Action action) {
    constexpr auto names = std::to_array<std::string_view>(
        {"run", "wait", "start_conductor", "restart_conductor", "check_host", "check_from_another_host",
         "check_network", "restart_node", "resync_node", "empty_member", "finish_maintenance", "configure",
         "inspect", "decide"});
    static_assert(names.size() == static_cast<std::size_t>(Action::decide) + 1);
    return names.at(static_cast<std::size_t>(action));
}

std::string to_text(Advice advice, std::string node_name) {
    advice.node = std::move(node_name);
    return to_text(advice);
}

std::string to_text(const Advice& advice) {
    auto out = action_sentence(advice);
    if (!advice.remark.empty()) out += (out.empty() ? "" : " ") + advice.remark;
    if (advice.doctor) out += out.empty() ? "conductorctl doctor" : " conductorctl doctor";
    if (!advice.command.empty()) {
        out += out.empty() ? "conductorctl" : " Then: conductorctl";
        for (const auto& word : advice.command) out += " " + shell_word(word);
    }
    return printable(out);
}

}  // namespace conductor::cluster_view
