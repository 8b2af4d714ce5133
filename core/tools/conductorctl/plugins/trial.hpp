// A trial runs one instance of a plugin in a child process, with the endpoints, the variables and the rights of
// the local daemon.
#pragma once

#include <functional>
#include <future>
#include <memory>
#include <string>
#include <vector>

#include "core/plugin/kinds/instance.hpp"
#include "core/tools/conductorctl/plugins/lookup.hpp"
#include "core/tools/local_daemon/local_daemon.hpp"

namespace conductor::conductorctl {

struct TrialRow {
    std::string verdict{};  ///< empty: there is none
    std::string reason{};
    std::string detail{};
};

struct TrialResult {
    std::vector<TrialRow> rows;
    std::string error;  ///< why it has ended early; empty if it has not
};

struct Trial {
    using Tell = std::function<void(const TrialRow&)>;
    /// Runs its argument with a further instance of the plugin.
    using WithAnother = std::function<void(const std::function<void(plugin::Instance&)>&)>;
    /// Runs in the child, and may throw a CommandError.
    using Work = std::function<void(plugin::Instance&, const Tell&, const WithAnother&)>;

    const Context& context;
    const config::LocalDaemon& daemon;
    const ChosenLibrary& library;
    const std::string& id;
    const config::PluginInstance& table;

    /// The child is killed after `limit`.
    [[nodiscard]] TrialResult run(const Work& work, std::chrono::seconds limit) const;
};

/// Begins a call of the plugin, and returns what its callback gets.
template <class Outcome, class Begin>
Outcome outcome_of(Begin begin) {
    const auto promise = std::make_shared<std::promise<Outcome>>();
    begin([promise](Outcome outcome) { promise->set_value(std::move(outcome)); });
    return promise->get_future().get();
}

}  // namespace conductor::conductorctl
