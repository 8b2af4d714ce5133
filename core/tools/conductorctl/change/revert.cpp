// `revert`: gives the data directory of a stopped member to op-conductor (docs/migration.md#go-back).
#include <algorithm>
#include <array>
#include <ostream>

#include "core/conductor/chain_log/data_directory.hpp"
#include "core/conductor/config/remedies.hpp"
#include "core/conductor/member/saved_state.hpp"
#include "core/lib/base/json_write.hpp"
#include "core/lib/base/text.hpp"
#include "core/lib/raft/consensus/membership.hpp"
#include "core/lib/raft/storage/posix_files.hpp"
#include "core/lib/raft/takeover/takeover.hpp"
#include "core/tools/cluster_view/cluster.hpp"
#include "core/tools/conductorctl/change/local_directory.hpp"
#include "core/tools/conductorctl/commands.hpp"

namespace conductor::conductorctl {
namespace {

namespace saved_name = member::saved_name;

struct SavedFact {
    const char* file;
    const char* meaning;
    bool prevents_fork{false};
};

constexpr auto saved_facts = std::to_array<SavedFact>({
    {saved_name::overridden, "this member's override; end it with conductorctl override off", true},
    {saved_name::override_ended,
     "that its node may have kept an override; restart the node, and run conductorctl undrain", true},
    {saved_name::displaced, "that this member has founded a second cluster", true},
    {saved_name::paused, "the pause; to keep it, start op-conductor with OP_CONDUCTOR_PAUSED=true"},
    {saved_name::unstored, "that its node may have published blocks which the log lacks"},
    {saved_name::started_by_hand, "that an operator has started the sequencer"},
    {saved_name::overrides_seen, "the overrides of other members"},
    {saved_name::history, "the history that conductorctl log shows"},
    {saved_name::problems, "which problems the observers were told"},
});

[[noreturn]] void refuse_reversion(const std::string& id, const std::string& reason) {
    throw CommandError{"refused: " + reason,
                       "Let conductord run until that has passed. Or replace the member: " +
                           cluster_view::command_for("member remove", id) +
                           "; empty its directory, start op-conductor, then: " +
                           cluster_view::command_for("member add", id) + " RAFT_ADDRESS"};
}

template <class T>
// NOLINTNEXTLINE(performance-unnecessary-value-param): the value is moved out, unless T is void
T unless_failed(Result<T, storage::StoreError> result) {
    if (!result && result.error().code == storage::StoreErrc::locked)
        throw CommandError{result.error().text, "Stop conductord first: " + config::remedies().stop};
    if (!result)
        throw CommandError{result.error().text, "Remove the cause, and repeat the command " +
                                                    config::remedies().beside_daemon + "."};
    if constexpr (!std::is_void_v<T>) return std::move(*result);
}

// An init container also meets the volume of a new member. A store beside it suggests a mistyped id instead.
bool is_new_volume(const std::filesystem::path& directory) {
    std::error_code error;
    if (std::filesystem::exists(directory, error)) return std::filesystem::is_empty(directory, error);
    if (directory.parent_path() == config::packaged_storage && !config::in_container())
        return false;  // only a default
    const std::filesystem::directory_iterator neighbours{directory.parent_path(), error};
    return !error && std::none_of(begin(neighbours), end(neighbours), holds_store);
}

/// Refuses what op-conductor cannot represent safely, and returns the rest.
std::vector<std::string> forgotten_facts(chain_log::DataDirectory& directory, const std::filesystem::path& path,
                                         const std::string& id) {
    const auto& contents = directory.contents();
    const auto identity = directory.identity_of(ServerId{id});
    if (!identity) throw CommandError{"refused: " + identity.error().text};
    if (const auto reason = takeover::why_not_revert(directory.store().recovered()); !reason.empty())
        refuse_reversion(id, reason);
    if (!contents.damage.empty())
        refuse_reversion(id, "the log is unreadable: " + contents.damage.substr(0, contents.damage.find(';')));
    if (contents.depends_on_reset)
        refuse_reversion(id,
                         "the chain has not yet passed the blocks that a reset gave up, and op-conductor would "
                         "return to them");
    std::vector<std::string> out;
    for (const auto& fact : saved_facts) {
        if (std::error_code ignored; !std::filesystem::exists(path / fact.file, ignored)) continue;
        if (fact.prevents_fork)
            refuse_reversion(
                id, text::concat("the chain could fork, because op-conductor would forget ", fact.meaning));
        out.emplace_back(fact.meaning);
    }
    if (!identity->cluster.empty())
        out.emplace_back("the cluster's id, which keeps the leaders of other clusters out");
    for (const auto& server : contents.configuration.servers)
        if (server.suffrage == consensus::Suffrage::staging)
            out.push_back("that " + server.id.text() +
                          " is to vote again when it has caught up; promote it then");
    return out;
}

}  // namespace

int revert(const Context& context) {
    const auto path = local_directory(context, context.local_daemon());
    const auto id = context.has("--id") ? context.value("--id") : path.filename().string();
    std::vector<std::string> forgets;
    const auto finish = [&](const char* result, const std::string& message) {
        json::Object summary;
        summary.add("id", id).add("directory", path.string()).add("forgets", forgets).add("result", result);
        context.out << (context.json() ? summary.text() : message) << '\n';
        return exit_ok;
    };
    become_owner_of(path);
    storage::PosixFiles files;
    if (!context.has("--dry-run")) unless_failed(takeover::finish_conversion(files, path));
    if (unless_failed(takeover::owner_of(files, path)) == takeover::Owner::op_conductor)
        return finish("unchanged", "Nothing to do: " + path.string() + " belongs to op-conductor.");
    if (is_new_volume(path))
        return finish("unchanged", "Nothing to do: there is no data in " + path.string() + ".");

    auto directory = chain_log::DataDirectory::open(path);
    if (!directory)
        throw CommandError{directory.error().text,
                           "Run this on the member's host, after: " + config::remedies().stop};
    forgets = forgotten_facts(*directory, path, id);
    unless_failed(takeover::check_space(files, path, takeover::space_to_revert(directory->store())));
    const auto& contents = directory->contents();
    auto plan = "Plan: give " + path.string() + " to op-conductor, with term " +
                std::to_string(contents.term.value()) + " and the log up to entry " +
                std::to_string(contents.last.index.value()) + ".\n";
    for (const auto& fact : forgets)
        plan += "Note: op-conductor will forget " + cluster_view::printable(fact) + ".\n";
    if (!context.json()) context.out << plan << std::flush;
    if (context.has("--dry-run")) return finish("planned", "Dry run: nothing was changed.");
    context.confirm(context.json() ? plan : "");

    const auto* self = find_server(contents.configuration, ServerId{id});
    takeover::Reversion reversion{path, self != nullptr ? self->address : id};
    for (const auto& fact : saved_facts) reversion.own_files.emplace_back(fact.file);
    unless_failed(takeover::revert(files, directory->store(), reversion));
    return finish("done", "Done: op-conductor can start as " + id +
                              ". A start of conductord would take the directory over again.");
}

}  // namespace conductor::conductorctl
