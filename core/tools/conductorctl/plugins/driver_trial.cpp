#include "core/tools/conductorctl/plugins/driver_trial.hpp"

#include <algorithm>
#include <csignal>

#include "core/tools/conductorctl/cluster/session.hpp"
#include "core/tools/conductorctl/plugins/driver_rehearsal.hpp"

namespace conductor::conductorctl {
namespace {

constexpr std::chrono::seconds driver_trial_limit{600};

std::string traits_text(const control::NodeTraits& node) {
    auto text = (node.recognised ? "" : "not recognised, so taken for ") + node.name;
    if (node.refusal_harms) text += "; it cannot handle a rejected commit";
    if (node.polling_disturbs) text += "; polling disturbs it";
    if (node.override_futile) text += "; an override makes no block";
    return text;
}

/// Returns false if a required function has failed.
bool read_from_node(BlockingDriver& driver, const Trial::Tell& tell) {
    using Driver = BlockingDriver::Driver;
    bool sound = true;
    const auto required = [&](const char* function, bool kept, const std::string& detail) {
        tell({kept ? rule_kept : rule_broken, function, detail});
        sound = sound && kept;
    };
    const auto optional = [&](const char* function, const auto& answer, const std::string& without) {
        if (answer) return tell({rule_kept, function});
        const bool lacks = answer.error().status == CONDUCTOR_UNSUPPORTED;
        tell({lacks ? rule_not_checked : rule_broken, function,
              lacks ? "it is optional; " + without : answer.error().text});
    };

    const auto active = driver.active();
    required("active", active.has_value(),
             !active   ? active.error().text
             : *active ? "the sequencer runs"
                       : "the sequencer is stopped");
    const auto head = driver.head();
    required("unsafe_head", head.has_value(),
             head ? "block " + std::to_string(head->number.value()) : head.error().text);
    if (!head) return false;
    const auto same = driver.ask<plugin::Block>(&Driver::block_at, head->number);
    const auto beyond =
        driver.ask<plugin::Block>(&Driver::block_at, BlockNumber{head->number.value() + 1'000'000});
    if (!same || *same != *head)
        required("block_at", false, same ? "it differs from unsafe_head" : same.error().text);
    else if (beyond || beyond.error().status != CONDUCTOR_NOT_FOUND)
        required("block_at", false, "a block above the head must give NOT_FOUND");
    else
        required("block_at", true, {});

    const auto enabled = driver.ask<bool>(&Driver::conductor_enabled);
    if (enabled && !*enabled)
        tell({rule_broken, "conductor_enabled", "the node uses no conductor"});
    else
        optional("conductor_enabled", enabled, "make sure yourself that the node commits its blocks");
    if (head->number.value() > 0)  // block 0 has no payload
        optional("payload_at", driver.ask<std::string>(&Driver::payload_at, head->number),
                 "without it, reset-head fails, and the blocks of an override cannot be stored");
    optional("chain_facts", driver.ask<std::string>(&Driver::chain_facts),
             "without it, doctor may not check the network");
    optional("node_status", driver.ask<std::string>(&Driver::node_status), "unsafe_head stands in for it");
    const auto traits = driver.ask<control::NodeTraits>(&Driver::node_traits);
    if (traits)
        tell({rule_kept, "node_traits", traits_text(*traits)});
    else
        optional("node_traits", traits,
                 "if the node cannot handle a rejected commit, set control.stop-soft-timeout=10s");
    return sound;
}

// A node of a running cluster would get blocks that its log lacks. The child also looks at the node itself.
void check_no_cluster_runs(const Context& context) {
    Session session{context};
    session.include_local_peers();
    for (const auto& member : session.refresh().members)
        if (member.locked() || member.foreign || (member.report && !member.report->servers.empty()))
            throw CommandError{
                "refused: the conductor of " + member.id + " runs, and a rehearsal could fork its chain",
                "Rehearse on a node of a test chain, before the bootstrap."};
}

}  // namespace

TrialResult try_driver(const Trial& trial) {
    const auto& settings = trial.daemon.settings;
    const auto limit = trial.table.timeout.value_or(settings.node.timeout);
    const bool rehearses = trial.context.has("--rehearse");
    if (rehearses) {
        check_no_cluster_runs(trial.context);
        const bool agreed = trial.context.confirm(
            "This starts and stops the sequencer. The node builds and publishes blocks that no cluster "
            "stores.\n",
            settings.values.text("network"));
        if (!agreed && !trial.context.has("--yes"))
            throw CommandError{
                "a rehearsal makes the node publish blocks, so it needs a terminal or --yes", {}, exit_usage};
        // Ctrl-C still ends the child. This process stays, and stops the sequencer.
        std::signal(SIGINT, SIG_IGN);
    }
    auto result = trial.run(
        [&](plugin::Instance& instance, const Trial::Tell& tell, const Trial::WithAnother& with_another) {
            BlockingDriver driver{instance, limit};
            if (!read_from_node(driver, tell) || !rehearses) return;
            if (instance.descriptor().single) return rehearse_driver(driver, nullptr, settings.rpc, tell);
            with_another([&](plugin::Instance& second) {
                BlockingDriver onlooker{second, limit};
                rehearse_driver(driver, &onlooker, settings.rpc, tell);
            });
        },
        driver_trial_limit);
    const auto told = [&](const char* rule) {
        return std::ranges::count(result.rows, rule, &TrialRow::reason) != 0;
    };
    if (!told(rehearsal_may_begin) || told(left_stopped)) return result;
    const auto after_crash = trial.run(
        [&](plugin::Instance& instance, const Trial::Tell& tell, const Trial::WithAnother&) {
            BlockingDriver driver{instance, limit};
            tell(leave_stopped(driver));
        },
        driver_trial_limit);
    result.rows.push_back(after_crash.rows.empty()
                              ? TrialRow{rule_broken, left_stopped, "stop it by hand: " + after_crash.error}
                              : after_crash.rows.front());
    return result;
}

}  // namespace conductor::conductorctl
