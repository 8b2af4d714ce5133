// `profile create`: writes the facts of a rollup.json, or of a running op-node, as a profile file.
#include <sys/stat.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <ostream>

#include "core/config/remedies.hpp"
#include "core/config/rollup_config.hpp"
#include "core/config/rollup_keys.hpp"
#include "core/lib/base/go_text.hpp"
#include "core/lib/base/json_view.hpp"
#include "core/lib/base/json_write.hpp"
#include "core/lib/base/text.hpp"
#include "core/lib/base/text_file.hpp"
#include "core/opstack/bindings/chain_facts.hpp"
#include "core/plugin/common/text.hpp"
#include "core/plugin/profiles/network_lookup.hpp"
#include "core/tools/conductorctl/cluster/surroundings.hpp"
#include "core/tools/conductorctl/commands.hpp"

namespace conductor::conductorctl {
namespace {

struct RollupText {
    std::string name;  ///< for messages; it has no secret of a URL
    std::string text;
};

RollupText read_rollup_text(const Context& context, const std::string& source) {
    if (source.find("://") == std::string::npos) {
        const auto file = config::disk_files().read(source);
        if (!file) throw CommandError{"cannot read " + source + ": " + file.error().text};
        return {source, file->text};
    }
    if (const auto path = text::lower(source.substr(0, source.find_first_of("?#")));
        path.ends_with(".json") || path.ends_with(".toml"))
        throw CommandError{"that URL names a file, but a URL must be the RPC address of op-node",
                           "Download the file, and name your copy."};
    const auto node = value_or_fail(http::read_endpoint(source, context.value("--cert")), exit_usage);
    http::RpcCall call{node, "optimism_rollupConfig"};
    if (context.has("--timeout")) call.limit = context.duration("--timeout");
    const auto answer = real_surroundings()->call_all({call}).front();
    if (!answer)
        throw CommandError{node.shown() + ": optimism_rollupConfig: " + answer.error().message,
                           "Give the RPC address of op-node, not that of its engine or its conductor. If the "
                           "URL names a file, download it first."};
    return {node.shown(), *answer};
}

opstack::ChainFacts checked_facts(const RollupText& rollup, std::vector<std::string>& notes) {
    const auto fail = [&rollup](const std::string& problem) {
        return CommandError{rollup.name + ":" + problem};
    };
    const auto content = text::as_text(rollup.text);
    if (!content) throw fail(content.error().text);
    const auto& file = *content;
    if (const auto other = config::other_kind_of_text(file)) throw fail(" " + *other);
    if (const auto problem = text::json_problem(file)) throw fail(*problem);
    auto document = json::View::parse(file);
    if (document["jsonrpc"].exists() && document["result"].is_object()) document = document["result"];

    std::vector<config::RollupProblem> problems;
    auto facts = config::read_rollup_facts(document, problems);
    for (const auto& problem : problems) {
        const auto offset = static_cast<std::size_t>(problem.value.data() - file.data());
        if (!problem.tolerable) throw fail(text::line_and_column(file, offset) + ": " + problem.text);
        if (problem.value.data() == document[config::chain_id_key.path].raw().data())
            notes.push_back(problem.text);
    }
    if (const auto other = config::other_kind_of_file(document)) throw fail(" " + *other);
    if (!facts.contains(config::block_time_key.fact))
        throw fail(text::concat(" it has no ", config::block_time_key.path, "; is it op-node's rollup.json?"));
    return facts;
}

// A fork that never comes keeps its key, because it must override the time in a shipped profile.
opstack::ChainFacts fitted_to_toml(const opstack::ChainFacts& facts, std::vector<std::string>& notes) {
    opstack::ChainFacts out;
    for (const auto& [fact, value] : facts) {
        if (text::to_integer<std::uint64_t>(value).value_or(0) <= config::largest_profile_number)
            out[fact] = value;
        else if (fact.starts_with(config::fork_prefix))
            out[fact] = std::to_string(config::largest_profile_number);
        else
            notes.push_back(
                text::concat(fact, " is ", value, ", which a profile cannot hold, so it is not compared"));
    }
    return out;
}

std::string profile_text_of(const opstack::ChainFacts& facts) {
    constexpr auto fork = config::fork_prefix;
    std::string plain;
    std::string forks;
    for (const auto& [fact, value] : facts) {
        if (fact.starts_with(fork))
            forks += text::concat(fact.substr(fork.size()), " = ", value, "\n");
        else
            plain += text::concat(fact, " = ", fact == "genesis_l2_hash" ? go_quote(value) : value, "\n");
    }
    return "# The health thresholds follow from block_time_s. A table [policy] can set any option "
           "instead.\n[facts]\n" +
           plain + (forks.empty() ? "" : "\n[facts.forks]\n" + forks);
}

/// The profile as the daemon would see it. The daemon refuses a file that contradicts a shipped profile.
config::ProfileContent merged_with_shipped(const std::string& network, const std::string& profile) {
    auto shipped = plugin::network_providers();
    shipped.erase(shipped.begin());  // the operator's files
    auto texts = value_or_fail(plugin::profile_texts(network, shipped));
    texts.insert(texts.begin(), {"the rollup configuration", profile});
    auto merged = plugin::merge_profiles(texts, network);
    if (!merged) throw CommandError{merged.error().text, "Choose another name for the network."};
    return std::move(*merged);
}

void write_profile(const std::filesystem::path& file, const std::string& profile, bool replace) {
    const auto files = config::disk_files();
    if (const auto earlier = files.read(file); earlier && earlier->text == profile) return;
    if (files.exists(file) && !replace)
        throw CommandError{file.string() + " exists, and has other content",
                           "To replace it, with any policy that it has, add --force."};
    ::umask(022);  // the daemon has another user
    std::error_code error;
    std::filesystem::create_directories(file.parent_path(), error);
    const auto draft = file.parent_path() / ("." + file.filename().string() + ".new");
    if (!error && !(std::ofstream{draft} << profile << std::flush))
        error.assign(errno, std::generic_category());
    if (!error) std::filesystem::rename(draft, file, error);
    if (!error) return;
    std::error_code ignored;
    std::filesystem::remove(draft, ignored);
    throw CommandError{"cannot write " + file.string() + ": " + error.message(),
                       "Run this " + config::remedies().as_root + ", or name another directory with --to."};
}

}  // namespace

int profile_create(const Context& context) {
    const auto network = text::lower(context.value("NETWORK"));
    if (network.empty() || network.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-_") != network.npos)
        throw CommandError{"the network's name " + go_quote(context.value("NETWORK")) +
                               " may have only letters, digits, - and _",
                           "conductorctl profile create our-chain rollup.json", exit_usage};
    const auto rollup = read_rollup_text(context, context.value("SOURCE"));
    std::vector<std::string> notes;
    const auto profile = profile_text_of(fitted_to_toml(checked_facts(rollup, notes), notes));
    if (profile.size() > plugin::profile_bound)
        throw CommandError{rollup.name + ": its facts need more than the 256 KiB that a profile may have",
                           "Remove the keys that end in _time and are not forks."};
    const auto merged = merged_with_shipped(network, profile);
    notes.insert(notes.end(), merged.warnings.begin(), merged.warnings.end());
    const auto file = std::filesystem::absolute(context.value("--to")) / (network + ".toml");
    write_profile(file, profile, context.has("--force"));

    for (const auto& note : notes) context.err << "warning: " << note << '\n';
    json::Object values;
    Table table{{"key", "value"}};
    for (const auto& [part, entries] : {std::pair{"facts.", &merged.facts}, {"policy.", &merged.policy}})
        for (const auto& [key, value] : *entries) {
            values.add(part + key, value);
            table.add({part + key, value});
        }
    if (context.json())
        context.out << json::Object{}.add("path", file.string()).add("profile", values).text() << '\n';
    else
        context.out << table.text() << "\nThe profile is in " << file.string()
                    << ". To use it, set OP_CONDUCTOR_NETWORK=" << network << ".\n";
    return exit_ok;
}

}  // namespace conductor::conductorctl
