// Reads the facts of a chain from op-node's rollup.json, and says what is wrong with a file that is not quite
// that. Pure.
#pragma once

#include <cstdint>
#include <limits>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/config/load.hpp"
#include "core/lib/base/json_view.hpp"

namespace conductor::config {

struct RollupProblem {
    std::string text;        ///< names the key
    std::string_view value;  ///< the place in the rollup configuration
    bool tolerable{false};   ///< the key may be right, and mean something else than we expect
};
/// Leaves out each fact that has a problem.
[[nodiscard]] Profile read_rollup_facts(const json::View& rollup, std::vector<RollupProblem>& problems);

/// Empty if `rollup` is op-node's file. Otherwise it says what the file seems to be.
[[nodiscard]] std::optional<std::string> other_kind_of_file(const json::View& rollup);
/// The same for a text that is no JSON. Empty if it only has a mistake, which text::json_problem() finds.
[[nodiscard]] std::optional<std::string> other_kind_of_text(std::string_view text);

/// Why facts of a rollup.json are not compared: it has none, or a known key has another type.
[[nodiscard]] std::vector<std::string> rollup_config_problems(std::string_view json);

/// The fact that a key of rollup.json stands for in a profile. Any other key stays as it is.
[[nodiscard]] std::string fact_of_rollup_key(const std::string& key);

/// The largest number that TOML, and so a profile, can hold. As the time of a fork it means never, and so does
/// each larger one.
inline constexpr std::uint64_t largest_profile_number = std::numeric_limits<std::int64_t>::max();

/// The form in which times are compared: `0` for a fork that was active at the genesis of the chain with these
/// facts, empty for one that never comes, and otherwise `time`.
[[nodiscard]] std::string effective_fork_time(const std::string& time, const Profile& facts);

}  // namespace conductor::config
