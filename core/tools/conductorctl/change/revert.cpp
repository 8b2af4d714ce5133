// `revert`: gives the data directory of a stopped member to op-conductor (docs/migration.md#go-back).
#include <algorithm>
#include <array>
#include <ostream>
#include <set>

#include "core/conductor/chain_log/data_directory.hpp"
#include "core/conductor/member/saved_state.hpp"
#include "core/config/remedies.hpp"
#include "core/lib/base/json_write.hpp"
#include "core/lib/base/text.hpp"
#include "core/raft/consensus/membership.hpp"
#include "core/raft/storage/directory.hpp"
#include "core/raft/takeover/takeover.hpp"
#include "core/tools/cluster_view/cluster.hpp"
#include "core/tools/conductorctl/change/local_directory.hpp"
#include "core/tools/conductorctl/commands.hpp"

namespace conductor::conductorctl {
namespace {

namespace saved_name = member::saved_name;

struct SavedFact {
    const char* file;
    const char* meaning;
    const char* remedy{nullptr};  ///< only if the fact prevents a fork
};

constexpr auto wait_for_status =
    "Start conductord again, and wait until that has ended; conductorctl status names any step that it needs. "
    "Then repeat the command.";

// A start trusts the index, and so would not meet the damage.
constexpr auto scan_the_log =
    "Delete the folder index in the data directory. Start conductord again, and wait until conductorctl status "
    "shows no problem. Then repeat the command.";

constexpr auto saved_facts = std::to_array<SavedFact>({
    {saved_name::overridden,
     "this member's override, which conductorctl override off ends once a majority is back", wait_for_status},
    {saved_name::override_ended, "that its node may have kept an override",
     "Restart the node, and start conductord again. Before you repeat the command, run on this host: "
     "conductorctl undrain"},
    {saved_name::displaced, "that this member has founded a second cluster", wait_for_status},
    {saved_name::paused, "the pause; to keep it, start op-conductor with OP_CONDUCTOR_PAUSED=true"},
    {saved_name::unstored, "that its node may have published blocks which the Raft log lacks"},
    {saved_name::started_by_hand, "that an operator has started the sequencer"},
    {saved_name::overrides_seen, "the overrides of other members"},
    {saved_name::proven_chain, "the chain that the Raft log has proven"},
    {saved_name::history, "the history that conductorctl log shows"},
    {saved_name::problems, "which problems the observers were told"},
});

// Replacing the member is no way around these refusals. An op-conductor with an empty directory skips a reset
// too, and halts the chain when it leads. And without a majority, this store may be the only one that is left.
[[noreturn]] void refuse_reversion(const std::string& reason, const char* remedy = wait_for_status) {
    throw CommandError{"refused: " + reason, remedy};
}

/// Adds the directories with a store, from `folder` downwards. Throws if a folder cannot be read.
void find_stores(const std::filesystem::path& folder, std::set<std::filesystem::path>& seen,
                 std::vector<std::filesystem::path>& found) {
    std::error_code error;
    if (!std::filesystem::is_directory(folder, error) ||
        !seen.insert(std::filesystem::canonical(folder, error)).second)
        return;
    const bool is_store = holds_store(folder);
    if (is_store) found.push_back(folder);
    for (std::filesystem::directory_iterator at{folder, error}, end; !error && at != end; at.increment(error)) {
        const auto name = at->path().filename();
        if (name != "lost+found" && !(is_store && name == storage::conversion_folder))
            find_stores(at->path(), seen, found);
    }
    if (error && error != std::errc::no_such_file_or_directory)
        throw CommandError{"cannot tell whether " + folder.string() + " holds a store: " + error.message(),
                           "Run this " + config::remedies().beside_daemon +
                               ", and name the member's own directory with --data-dir."};
}

// An init container also meets the volume of a new member, and one that is op-conductor's already. After exit
// code 0 it starts op-conductor. So a wrong id or folder must fail, or op-conductor would start empty as this
// member.
void require_nothing_to_revert(LocalDirectory& local) {
    auto top = local.given;
    std::error_code ignored;
    while (top.has_relative_path() && !std::filesystem::exists(top, ignored)) top = top.parent_path();
    const bool is_new = !holds_store(local.path);
    const auto no_store = "there is no store in " + local.path.string();
    const bool only_default = local.given == config::packaged_storage && !config::in_container();
    if (is_new && (!top.has_relative_path() || (only_default && !std::filesystem::exists(local.path, ignored))))
        throw CommandError{no_store, "Run this " + config::remedies().beside_daemon +
                                         ". Check --data-dir and --id, and that the volume is mounted."};
    std::set<std::filesystem::path> seen;
    std::vector<std::filesystem::path> stores;
    find_stores(top, seen, stores);
    for (const auto& store : stores) {
        const auto owner = takeover::owner_of(local.files(), store);
        if (!is_new && owner && *owner == takeover::Owner::op_conductor) continue;
        throw CommandError{
            is_new ? no_store + ", but there is one in " + store.string()
                   : local.path.string() + " belongs to op-conductor, but " + store.string() + " does not",
            "Check --data-dir and --id. If several members share the directory, name this member's own "
            "directory with --data-dir."};
    }
}

/// Refuses what op-conductor cannot represent safely, and returns the rest. A snapshot that does not decode is
/// no obstacle: op-conductor may know its layout, and gets the same bytes.
std::vector<std::string> forgotten_facts(chain_log::DataDirectory& directory, const std::filesystem::path& path,
                                         const std::string& id) {
    const auto& contents = directory.contents();
    if (const auto reason = takeover::why_not_revert(directory.store().recovered()); !reason.empty())
        refuse_reversion(reason, contents.damage.empty() ? wait_for_status : scan_the_log);
    if (!contents.damage.empty())
        refuse_reversion("the Raft log is unreadable: " + contents.damage, scan_the_log);
    if (contents.depends_on_reset)
        refuse_reversion(
            "the chain has not yet passed the blocks that a reset discarded, and op-conductor would return to "
            "them");
    std::vector<std::string> out;
    for (const auto& fact : saved_facts) {
        if (std::error_code ignored; !std::filesystem::exists(path / fact.file, ignored)) continue;
        if (fact.remedy != nullptr)
            refuse_reversion(
                text::concat("the chain could fork, because op-conductor would forget ", fact.meaning),
                fact.remedy);
        out.emplace_back(fact.meaning);
    }
    if (const auto identity = directory.identity_of(ServerId{id}); identity && !identity->cluster.empty())
        out.emplace_back("the cluster's id, which keeps the leaders of other clusters out");
    for (const auto& server : contents.configuration.servers)
        if (server.suffrage == consensus::Suffrage::staging)
            out.push_back("that " + server.id.text() +
                          " is to vote again when it has caught up; promote it then");
    return out;
}

}  // namespace

int revert(const Context& context) {
    const auto daemon = context.local_daemon();
    const auto& network = daemon.settings.values.text("network");
    LocalDirectory local{context, daemon, !context.has("--dry-run"), "If conductorctl status shows no problem"};
    const auto& path = local.path;
    const auto& id = local.id;
    std::vector<std::string> forgets;
    const auto finish = [&](const char* result, const std::string& message) {
        json::Object summary;
        summary.add("id", id).add("directory", path.string()).add("forgets", forgets).add("result", result);
        context.out << (context.json() ? summary.text() : message) << '\n';
        return exit_ok;
    };
    if (!holds_store(path) || local.belongs_to_op_conductor()) {
        require_nothing_to_revert(local);
        return finish("unchanged", holds_store(path)
                                       ? "Nothing to do: " + path.string() + " belongs to op-conductor."
                                       : "Nothing to do: conductord has no data in " + path.string() + ".");
    }

    auto directory = local.open();
    forgets = forgotten_facts(directory, path, id);
    local.require(takeover::check_space(local.files(), path, takeover::space_to_revert(directory.store())));
    const auto& contents = directory.contents();
    auto plan = context.network_line(network) + "Plan: give " + path.string() + " to op-conductor, with term " +
                std::to_string(contents.term.value()) + " and the Raft log up to entry " +
                std::to_string(contents.last.index.value()) + ".\n";
    for (const auto& fact : forgets)
        plan += "Note: op-conductor will forget " + cluster_view::printable(fact) + ".\n";
    if (!context.json()) context.out << plan << std::flush;
    if (context.has("--dry-run")) return finish("planned", "Dry run: nothing was changed.");
    context.confirm(context.json() ? plan : "", network);

    const auto* self = find_server(contents.configuration, ServerId{id});
    takeover::Reversion reversion{path, self != nullptr ? self->address : id};
    for (const auto& fact : saved_facts) reversion.own_files.emplace_back(fact.file);
    local.require(takeover::revert(local.files(), directory.store(), reversion));
    return finish("done", context.network_line(network) + "Done: op-conductor can start as " + id +
                              ". A start of conductord would take the directory over again.");
}

}  // namespace conductor::conductorctl
