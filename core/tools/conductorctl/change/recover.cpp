// `recover`: rewrites the Raft configuration in the data directory of a stopped survivor
// (docs/recovery.md#a-majority-is-permanently-lost).
#include <algorithm>
#include <filesystem>
#include <ostream>

#include "core/conductor/chain_log/data_directory.hpp"
#include "core/config/remedies.hpp"
#include "core/lib/base/json_view.hpp"
#include "core/lib/base/text.hpp"
#include "core/tools/cluster_view/member_query.hpp"
#include "core/tools/conductorctl/change/local_directory.hpp"
#include "core/tools/conductorctl/cluster/session.hpp"
#include "core/tools/conductorctl/commands.hpp"
#include "core/tools/local_daemon/local_daemon.hpp"

namespace conductor::conductorctl {
namespace {

using OldMembers = std::vector<consensus::Server>;

// No option skips this check: a member that is alive could form a second cluster.
void require_silence(Session& session, const config::LocalDaemon& local, const OldMembers& others) {
    std::vector<std::string> addresses, asked, alive;
    std::vector<http::RpcCall> calls;
    for (const auto& server : others) {
        addresses.push_back(server.address);
        auto contact = session.known_contact(server.id.text());
        const auto guess =
            http::read_endpoint("http://" + server.address.substr(0, server.address.rfind(':') + 1) +
                                    std::to_string(local.settings.rpc.port),
                                "");
        if (!contact && guess && !local.rpc_source.empty())
            contact = Contact{server.id.text(), session.credentials().for_discovered(*guess, server.id.text())};
        if (!contact) continue;
        calls.emplace_back(contact->conductor, "conductor_active");
        asked.push_back(server.id.text() + " at " + contact->conductor.shown());
    }
    const auto errors = session.dial_all(addresses);
    for (std::size_t i = 0; i < others.size(); ++i)
        if (errors[i].empty()) alive.push_back(others[i].id.text() + " at " + addresses[i]);
    const auto responses = session.call_all(std::move(calls));
    for (std::size_t i = 0; i < asked.size(); ++i)
        if (responses[i] || cluster_view::is_lockout(responses[i].error())) alive.push_back(asked[i]);
    if (!alive.empty())
        throw CommandError{"refused: old members still respond: " + text::join(alive),
                           "If the survivors are a majority, start them all, and no recovery is needed. "
                           "Otherwise stop their conductors, and recover the one with the newest Raft log."};
}

// The survivor's log may be too old to list the members that run the chain now.
void require_no_leader(Session& session, const config::LocalDaemon& local, const std::string& id) {
    std::vector<std::string> asked;
    std::vector<http::RpcCall> calls;
    for (const auto& peer : local.settings.peers.rpc) {
        const auto contact = peer.id == id ? std::nullopt : session.known_contact(peer.id);
        if (!contact) continue;
        calls.emplace_back(contact->conductor, "conductor_leader");  // also true under an override
        asked.push_back(peer.id + " at " + contact->conductor.shown());
    }
    const auto responses = session.call_all(std::move(calls));
    for (std::size_t i = 0; i < asked.size(); ++i) {
        if (!responses[i] && cluster_view::is_lockout(responses[i].error()))
            throw CommandError{
                "refused: " + asked[i] + " runs, and may lead a cluster: " + responses[i].error().message,
                session.credentials().hint()};
        if (responses[i] && *responses[i] == "true")
            throw CommandError{
                "refused: " + asked[i] + " leads a cluster, and a recovery would fork the chain",
                "Run conductorctl status there. If that cluster produces the chain's blocks, move this "
                "member's data directory away, and add the member to it. Otherwise stop that conductor "
                "and its sequencer, and repeat the command."};
    }
}

// Blocks that reach a stopped node prove that another sequencer runs, although no conductor responds. A node
// that sequences under an override makes its blocks itself, and a safe head comes from L1.
void require_no_new_blocks(Session& session, const std::string& id) {
    constexpr std::chrono::seconds shortest_watch{1};
    constexpr std::chrono::seconds longest_block_gap{5};
    const auto contact = session.known_contact(id);
    if (!contact || !contact->node) return;
    const auto active = session.call(*contact->node, "admin_sequencerActive");
    if (!active || *active != "false") return;

    std::optional<std::uint64_t> first;
    for (const auto began = session.now(); session.now() - began < longest_block_gap;
         session.sleep(std::chrono::milliseconds{200})) {
        const auto response = session.call(*contact->node, "optimism_syncStatus");
        if (!response) return;
        const auto status = json::View::parse(*response);
        const auto number = status["unsafe_l2"]["number"].u64();
        if (!number) return;
        if (!first) first = number;
        if (number > first && number > status["safe_l2"]["number"].u64())
            throw CommandError{
                "refused: the stopped node of " + id + " still gets new blocks (now " +
                    std::to_string(*number) + "), so a sequencer runs, and a recovery would fork the chain",
                "Run conductorctl status on another host, and repair the network. If the node is only "
                "catching up, repeat the command when it has finished."};
        const auto made = status["unsafe_l2"]["timestamp"].u64();
        const auto unix_seconds = static_cast<std::uint64_t>(session.unix_ms() / 1000);
        const bool old = made && *made + static_cast<std::uint64_t>(longest_block_gap.count()) < unix_seconds;
        if (old && session.now() - began >= shortest_watch) return;
    }
}

/// Prints the survivor and the machines to be fenced, and returns the same as JSON.
json::Object describe_recovery(const Context& context, const chain_log::DirectoryContents& contents,
                               const std::string& id, const std::string& address, const OldMembers& others) {
    Table table{{"id", "Raft address"}};
    json::Array fence;
    for (const auto& server : others) {
        table.add({server.id.text(), server.address});
        fence.add(json::Object{}.add("id", server.id.text()).add("address", server.address));
    }
    std::optional<json::Object> head;
    std::string block = "none";
    if (contents.head) {
        head = json::Object{}
                   .add("number", contents.head->number.value())
                   .add("hash", to_hex(contents.head->hash));
        block = std::to_string(contents.head->number.value()) + " (" + to_hex(contents.head->hash) + ")";
    }
    const auto term = contents.last.term.value();
    const auto index = contents.last.index.value();
    if (!context.json()) {
        context.out << "Survivor:        " << id << " at " << cluster_view::printable(address)
                    << "\nLast log entry:  term " << term << ", index " << index
                    << "\nNewest block:    " << block << "\n\n";
        if (!others.empty())
            context.out << "These machines must be fenced. Neither their conductor nor their node may run\n"
                           "again before the conductor's data directory is emptied:\n\n"
                        << table.text(context.color) << '\n';
    }
    return json::Object{}
        .add("id", id)
        .add("address", address)
        .add("lastTerm", term)
        .add("lastIndex", index)
        .add("head", head)
        .add("fence", fence);
}

std::string steps_after_recovery(const Context& context, const std::filesystem::path& directory,
                                 bool unreadable) {
    const std::string restart = "  (restart the node)\n";
    const auto remedies = config::remedies(context.packaged_chain());
    const auto tool = [&](const std::string& words) {
        return "  " + remedies.sudo + context.ready_to_paste("conductorctl " + words);
    };
    auto out = "  " + remedies.start + "\n";
    if (unreadable)
        out.insert(0, "  (set OP_CONDUCTOR_STORAGE_GIVE_UP_UNREADABLE=true, and remove it after the start)\n");
    std::error_code ignored;
    if (std::filesystem::exists(directory / "override", ignored)) {
        out += restart + tool("override off") + '\n' + tool("undrain") + '\n';
    } else if (std::filesystem::exists(directory / "override-ended", ignored)) {
        out += restart + tool("undrain") + '\n';
    } else if (std::filesystem::exists(directory / "paused", ignored)) {
        out += tool("resume") + '\n';
    }
    return out + tool("member add ID RAFT_ADDRESS") + "    (for each new, empty member)";
}

}  // namespace

int recover(const Context& context) {
    const auto local = context.local_daemon();
    Session session{context};
    LocalDirectory place{context, local, context.has("--i-fenced-the-others") && !context.has("--dry-run"),
                         "If the majority is permanently lost"};
    const auto& path = place.path;
    const auto& id = place.id;
    if (place.belongs_to_op_conductor())
        throw CommandError{
            "refused: " + path.string() + " belongs to op-conductor",
            "Start conductord once, which takes the directory over. Then stop it, and repeat the command."};
    auto directory = place.open();

    const auto& contents = directory.contents();
    auto others = contents.configuration.servers;
    const auto self = std::ranges::find(others, ServerId{id}, &consensus::Server::id);
    if (self == others.end())
        throw CommandError{
            "refused: the Raft log in " + path.string() + " does not list " + id + " as a member",
            "Recover another survivor."};
    const auto address = context.has("--address") ? context.value("--address") : self->address;
    check_raft_address(address, "--address");
    const bool unchanged = others.size() == 1 && address == self->address;
    others.erase(self);

    auto summary = describe_recovery(context, contents, id, address, others);
    const auto finish = [&](const char* result, const std::string& message) {
        context.out << (context.json() ? summary.add("result", result).text()
                                       : context.network_line(local.settings.values.text("network")) + message)
                    << '\n';
        return exit_ok;
    };
    // After a crash within make_sole_voter() the vote may still be held; that counts as damage.
    if (unchanged && contents.damage.empty() && contents.unknown_layout.empty())
        return finish("unchanged", "Nothing to do: " + id + " is the only member.");
    require_silence(session, local, others);
    require_no_leader(session, local, id);
    require_no_new_blocks(session, id);
    if (!contents.unknown_layout.empty() && !context.has("--force"))
        throw CommandError{
            "refused: " + contents.unknown_layout + ", so this version could not start afterwards",
            "Install a release that knows this layout, or go back to op-conductor: conductorctl revert"};
    if (!contents.damage.empty() && !context.has("--force"))
        throw CommandError{"refused: " + contents.damage + " (--force skips this check)",
                           "Recover another member if one is left."};
    if (context.has("--dry-run"))
        return finish("planned", "No old member responds. Dry run: nothing was changed.");
    if (!context.has("--i-fenced-the-others"))
        throw CommandError{"nothing was changed: an old member that comes back could fork the chain",
                           "Fence them, then repeat the command with --i-fenced-the-others."};
    if (const auto written = directory.make_sole_voter(ServerId{id}, address); !written)
        throw CommandError{written.error().text, "The command can be repeated."};
    return finish("done", "Done: " + id + " is the only voter and has kept its whole Raft log. Next:\n" +
                              steps_after_recovery(context, path, contents.unreadable));
}

}  // namespace conductor::conductorctl
