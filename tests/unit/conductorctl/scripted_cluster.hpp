// Runs a command of conductorctl in this process and in virtual time, against members that exist only as
// reports.
#pragma once

#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "core/conductor/report/report.hpp"

namespace conductor::test {

/// At first `a` leads three voters, all at block 100, and no sequencer is active.
struct ScriptedCluster {
    using Block = report::Block;
    using Report = report::Report;

    struct Run {
        int code{0};
        std::string text;
    };

    ScriptedCluster();
    /// Gives the cluster another member.
    Report& add(const std::string& id, bool voter);
    /// `values` are the command's options and arguments, by their names in the command table.
    Run run(const std::string& command, const std::map<std::string, std::string>& values = {});

    std::map<std::string, Report> reports;
    std::set<std::string> silent;
    std::set<std::string> op_conductors;
    std::map<std::uint64_t, std::string> hashes;  ///< what every node responds to `block_at`
    std::optional<Block> own_head;                ///< of every op-node; empty: the reported head
    std::string seen_overrides{"[]"};             ///< of `conductor_peerStatus`
    std::function<void()> on_survey = [] {};
    std::function<void()> on_change = [] {};  ///< before a member serves a call that changes something
    std::vector<std::string> changes;         ///< the calls that have changed something, as `id method params`
};

}  // namespace conductor::test
