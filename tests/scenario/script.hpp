// The language of the scenarios (README.md): one line a step, played on a ScriptedCluster.
#pragma once

#include <istream>
#include <optional>
#include <string>

namespace conductor::scenario {

/// Runs a script. On failure it returns `name:line: …` and the state of all members.
[[nodiscard]] std::optional<std::string> play(const std::string& name, std::istream& script);

}  // namespace conductor::scenario
