// The keys of op-node's rollup.json, and the facts of a chain that they stand for. Files, profiles and the
// answers of nodes are all read by this table. Pure.
#pragma once

#include <array>
#include <string>
#include <string_view>

namespace conductor::config {

struct RollupKey {
    std::string_view path;  ///< with dots
    std::string_view fact;
};

inline constexpr RollupKey chain_id_key{"l2_chain_id", "chain_id"};
inline constexpr RollupKey block_time_key{"block_time", "block_time_s"};
inline constexpr RollupKey genesis_time_key{"genesis.l2_time", "genesis_l2_time"};
inline constexpr RollupKey genesis_number_key{"genesis.l2.number", "genesis_l2_number"};
inline constexpr RollupKey genesis_hash_key{"genesis.l2.hash", "genesis_l2_hash"};  ///< the others are numbers

inline constexpr std::array rollup_keys{chain_id_key,
                                        RollupKey{"l1_chain_id", "l1_chain_id"},
                                        block_time_key,
                                        RollupKey{"max_sequencer_drift", "max_sequencer_drift_s"},
                                        RollupKey{"seq_window_size", "seq_window_l1_blocks"},
                                        genesis_time_key,
                                        genesis_number_key,
                                        RollupKey{"genesis.l1.number", "genesis_l1_number"},
                                        genesis_hash_key};

inline constexpr std::string_view fork_prefix = "forks.";
inline constexpr std::string_view fork_suffix = "_time";

/// The fork of a key `NAME_time`, in lower case and without underscores. Empty for any other key. op-node reads
/// keys in any letter case.
[[nodiscard]] inline std::string fork_of_rollup_key(std::string_view key) {
    std::string name;
    for (const char c : key) name += c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c;
    if (!name.ends_with(fork_suffix) || name == block_time_key.path) return {};
    name.resize(name.size() - fork_suffix.size());
    std::erase(name, '_');
    return name.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789") == std::string::npos ? name : "";
}

/// Base's node lists its own forks in this object, as in `"base": {"azul": TIME}`.
inline constexpr std::string_view nested_forks_key = "base";

/// As fork_of_rollup_key(), for a key of that object. The node also accepts a version in place of a name.
[[nodiscard]] inline std::string fork_of_nested_key(std::string_view key) {
    if (key == "v1") return "azul";
    if (key == "v2") return "beryl";
    if (key == "v3") return "cobalt";
    return fork_of_rollup_key(std::string{key}.append(key.ends_with(fork_suffix) ? "" : fork_suffix));
}

}  // namespace conductor::config
