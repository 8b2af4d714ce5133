#include "core/config/rollup_config.hpp"

#include <algorithm>

#include "core/config/derived_limits.hpp"
#include "core/config/rollup_keys.hpp"
#include "core/lib/base/text.hpp"

namespace conductor::config {
namespace {

std::string excerpt_of(const json::View& value) {
    std::string out{value.raw().substr(0, 40)};
    std::ranges::replace_if(out, [](char c) { return c < ' ' || c > '~'; }, ' ');
    return out;
}

bool is_hash(std::string_view text) {
    return text.size() == 66 && text.starts_with("0x") &&
           text.find_first_not_of("0123456789abcdef", 2) == std::string_view::npos;
}

class FactReader {
public:
    explicit FactReader(std::vector<RollupProblem>& problems) : problems_{problems} {}

    void read(const json::View& rollup, const RollupKey& key) {
        const auto value = value_at(rollup, key.path);
        const auto raw = value.raw();
        const auto text = text::lower(value.string().value_or(""));
        if (key.fact == genesis_hash_key.fact) {
            if (!is_hash(text))
                return wrong(key.path, value, value.string() ? "0x and 64 hex digits" : "a string");
            facts[std::string{key.fact}] = text;
        } else if (key.fact == block_time_key.fact &&
                   raw.find_first_not_of("-0123456789.") == std::string_view::npos) {
            if (!block_time_of(raw)) return wrong(key.path, value, "above 0 and at most 86400");
            facts[std::string{key.fact}] = raw;
        } else if (key.fact == chain_id_key.fact && !text.empty() && text::is_letter(text.front())) {
            problems_.push_back({text::concat(key.path, " is the name ", excerpt_of(value),
                                              ", as kona-node writes it, so the chain's id is not compared"),
                                 raw, true});
        } else {
            read_number(std::string{key.fact}, key.path, value);
        }
    }

    void read_number(const std::string& fact, std::string_view key, const json::View& value,
                     bool tolerable = false) {
        if (const auto number = value.u64())
            facts[fact] = std::to_string(*number);
        else if (std::ranges::all_of(value.raw(), text::is_digit))  // jq 1.6 rounds the largest number up
            wrong(key, value, "at most 18446744073709551615", tolerable);
        else
            wrong(key, value, "a whole number without quotes", tolerable);
    }

    Profile facts;

private:
    json::View value_at(const json::View& rollup, std::string_view path) {
        auto value = rollup;
        std::size_t begin = 0;
        for (auto dot = path.find('.'); dot != std::string_view::npos; dot = path.find('.', begin)) {
            value = value[path.substr(begin, dot - begin)];
            if (!value.is_object()) wrong(path.substr(0, dot), value, "an object");
            begin = dot + 1;
        }
        return value[path.substr(begin)];
    }

    // `null` means "not set": op-node writes it for a fork that is not scheduled.
    void wrong(std::string_view key, const json::View& value, std::string_view wanted, bool tolerable = false) {
        if (value.is_null()) return;
        auto text = text::concat(key, " must be ", wanted, ", not ", excerpt_of(value));
        if (std::ranges::count(problems_, text, &RollupProblem::text) == 0)
            problems_.push_back({std::move(text), value.raw(), tolerable});
    }

    std::vector<RollupProblem>& problems_;
};

}  // namespace

Profile read_rollup_facts(const json::View& rollup, std::vector<RollupProblem>& problems) {
    FactReader reader{problems};
    for (const auto& key : rollup_keys) reader.read(rollup, key);
    // A key that we do not know may end in `_time` without being the time of a fork.
    for (const auto& [key, value] : rollup.members())
        if (const auto fork = fork_of_rollup_key(key); !fork.empty())
            reader.read_number(std::string{fork_prefix} + fork, key, value, !is_known_fork(fork));
    for (const auto& [key, value] : rollup[nested_forks_key].members())
        if (const auto fork = fork_of_nested_key(key); !fork.empty())
            reader.read_number(std::string{fork_prefix} + fork, text::concat(nested_forks_key, ".", key),
                               value);
    return std::move(reader.facts);
}

std::optional<std::string> other_kind_of_file(const json::View& rollup) {
    if (!rollup[chain_id_key.path].is_null()) return std::nullopt;
    if (rollup["result"].is_object())
        return "it is a whole RPC response; save only its result, as with `jq .result`";
    if (rollup["jsonrpc"].exists() && rollup["error"].exists())
        return "it is an RPC response with an error: " + excerpt_of(rollup["error"]["message"]);
    if (rollup["config"]["chainId"].exists())
        return "it is the engine's genesis.json, and not op-node's rollup.json";
    return text::concat("it has no ", chain_id_key.path, "; is it op-node's rollup.json?");
}

std::optional<std::string> other_kind_of_text(std::string_view text) {
    const auto first = text.find_first_not_of(" \t\r\n");
    if (first == std::string_view::npos || text[first] == '{') return std::nullopt;
    if (text[first] == '<') return "it is a web page, not JSON; download the raw file";
    if (text.find(" = ") == std::string_view::npos) return std::nullopt;
    return "it is TOML, as in the superchain registry, not JSON; use the rollup.json that op-node reads, or "
           "give `conductorctl profile create` the URL of op-node";
}

std::vector<std::string> rollup_config_problems(std::string_view json) {
    std::vector<RollupProblem> found;
    const auto rollup = json::View::parse(json);
    (void)read_rollup_facts(rollup, found);
    std::vector<std::string> problems;
    problems.reserve(found.size() + 1);
    for (auto& problem : found) problems.push_back(std::move(problem.text));
    if (auto other = other_kind_of_file(rollup)) problems.push_back(*std::move(other));
    return problems;
}

std::string fact_of_rollup_key(const std::string& key) {
    const auto renamed = std::ranges::find(rollup_keys, key, &RollupKey::path);
    if (renamed != rollup_keys.end()) return std::string{renamed->fact};
    if (!key.ends_with(fork_suffix)) return key;
    auto stem = key.substr(0, key.size() - fork_suffix.size());
    if (stem.starts_with(fork_prefix)) return stem;
    return is_known_fork(fork_of_rollup_key(key)) ? std::string{fork_prefix} + stem : key;
}

std::string effective_fork_time(const std::string& time, const Profile& facts) {
    const auto at = text::to_integer<std::uint64_t>(time);
    if (at >= largest_profile_number) return {};
    const auto genesis = facts.find(genesis_time_key.fact);
    if (genesis == facts.end()) return time;
    return at && at <= text::to_integer<std::uint64_t>(genesis->second) ? "0" : time;
}

}  // namespace conductor::config
