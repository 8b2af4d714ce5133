#include "core/tools/conductorctl/show/overview.hpp"

#include <algorithm>
#include <array>
#include <future>
#include <utility>

#include "core/tools/cluster_view/causes.hpp"
#include "core/tools/cluster_view/progress.hpp"
#include "core/tools/conductorctl/cluster/selection.hpp"
#include "core/tools/conductorctl/show/status.hpp"

namespace conductor::conductorctl {
namespace {

int worse_code(int one, int other) {
    constexpr std::array worst_last{exit_ok, exit_degraded, exit_usage, exit_failed, exit_no_leader};
    return std::ranges::find(worst_last, one) < std::ranges::find(worst_last, other) ? other : one;
}

// A node that is ahead of every log may have built blocks that do not count, so stored blocks come first.
std::optional<std::uint64_t> newest_block_of(const Cluster& cluster) {
    std::optional<std::uint64_t> stored, built;
    for (const auto& member : cluster.members) {
        if (!member.report || member.foreign) continue;
        if (const auto& block = member.report->stored_head)
            stored = std::max(stored.value_or(0), block->number);
        if (const auto& block = member.report->head) built = std::max(built.value_or(0), block->number);
    }
    return stored ? stored : built;
}

}  // namespace

Overview::Chain::Chain(const Context& all, std::string network)
    : name{std::move(network)},
      context{.out = unprinted,
              .err = unprinted,
              .command = all.command,
              .format = all.format,
              .values = all.values,
              .address_options = all.address_options,
              .typed = all.typed} {
    select_network(context, name);
}

void Overview::Chain::refresh() {
    error.reset();
    try {
        if (!session) session.emplace(context);
        session->refresh();
    } catch (const CommandError& failure) {
        session.reset();
        error = failure;
    }
}

int Overview::Chain::code() const {
    return session ? status_code(*session) : error.value_or(CommandError{""}).code;
}

json::Object Overview::Chain::json() const {
    json::Object out;
    out.add("name", name).add("exitCode", code());
    out.add("newestBlock", session ? newest_block_of(session->cluster()) : std::nullopt);
    out.add("error", unless_empty(error ? error->what() : ""));
    return out.raw("status", session ? status_json(*session) : "null");
}

void Overview::Chain::add_row(Table& table) const {
    if (error)
        table.add({name, "-", "-", "-", "ERROR", error->what()},
                  {Color::none, Color::none, Color::none, Color::none, Color::red});
    if (!session) return;
    const auto& cluster = session->cluster();
    const auto problems = folded(problems_of(*session));
    const auto block = newest_block_of(cluster);
    const auto age_ms = newest_block_age_ms(cluster);
    std::pair<std::string, Color> state{"OK", Color::green};
    if (!problems.empty()) state = {"WARNING", Color::yellow};
    if (!problems.empty() && problems.front().critical) state = {"CRITICAL", Color::red};
    table.add(
        {name, cluster.leader() != nullptr ? cluster.leader()->id : "-", block ? std::to_string(*block) : "-",
         age_ms ? cluster_view::span_text(*age_ms) : "-", state.first,
         problems.empty() ? "-"
                          : std::string{name_of(problems.front().code)} +
                                (problems.front().member.empty() ? "" : " (" + problems.front().member + ")")},
        {Color::none, Color::none, Color::none, Color::none, state.second});
}

std::optional<Overview> Overview::of_several_networks(const Context& context) {
    if (context.has("--network") || context.has("--rpc") || cluster_file_path(context).empty())
        return std::nullopt;
    const auto networks = read_networks(context);
    if (networks.size() < 2) return std::nullopt;
    Overview out{context};
    for (const auto& network : networks) out.chains_.emplace_back(context, network.name);
    return out;
}

Overview::Outcome Overview::survey() {
    std::vector<std::future<void>> surveys;
    surveys.reserve(chains_.size());
    for (auto& chain : chains_) surveys.push_back(std::async(std::launch::async, &Chain::refresh, &chain));
    for (auto& one : surveys) one.get();

    int code = exit_ok;
    json::Array networks;
    Table table{{"network", "leader", "block", "age", "state", "problem"}};
    std::string details;
    for (const auto& chain : chains_) {
        for (const auto& warning : chain.context.warned) context_->warn(warning);
        if (worse_code(code, chain.code()) != code)
            details = "\n-> " + chain.context.ready_to_paste("conductorctl status") + '\n';
        code = worse_code(code, chain.code());
        networks.add(chain.json());
        chain.add_row(table);
    }
    if (context_->json()) return {json::Object{}.add("networks", networks).text() + '\n', code};
    return {table.text(context_->color) + details, code};
}

}  // namespace conductor::conductorctl
