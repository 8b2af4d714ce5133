// `reset-head`: makes the head of the leader's node the replicated head.
#include <utility>

#include "core/lib/base/json_view.hpp"
#include "core/lib/base/text.hpp"
#include "core/tools/cluster_view/lost_head.hpp"
#include "core/tools/cluster_view/progress.hpp"
#include "core/tools/conductorctl/change/steps.hpp"
#include "core/tools/conductorctl/commands.hpp"

namespace conductor::conductorctl {
namespace {

using cluster_view::Block;

constexpr int reset_attempts = 5;
/// Leadership may pass through all members until one has tried its node.
constexpr std::chrono::seconds state_wait{15};
/// For the search of a hash among the ancestors of the node's head.
constexpr std::uint64_t deepest_ancestor = 4096;
constexpr std::chrono::seconds ancestor_search_time{10};

std::string block_text(const Block& block) {
    return "block " + std::to_string(block.number) + " (" + block.hash + ")";
}

/// Empty if the node lacks that number or does not respond.
std::string hash_at(Change& change, const std::string& id, std::uint64_t number) {
    const auto found = change.session.call_node(id, "block_at", std::to_string(number));
    return found ? json::View::parse(*found)["hash"].string().value_or("") : "";
}

// Unknown is not consent: a node that cannot tell counts as one that lacks the block.
bool descends_from(Change& change, const std::string& id, const Block& head, const Block& block) {
    return head == block || (head.number > block.number && hash_at(change, id, block.number) == block.hash);
}

// A node that derives its chain from L1 has moved on by the time an operator types the hash that `status` has
// named. A descendant gives up no block that the named one would keep, so the hash stands for its branch.
std::optional<Block> find_on_branch(Change& change, const std::string& id, const Block& head,
                                    const std::string& hash) {
    const auto end = change.session.now() + ancestor_search_time;
    auto block = head;
    while (block.hash != hash) {
        if (block.hash.empty() || block.number == 0 || head.number - block.number >= deepest_ancestor ||
            change.session.now() >= end)
            return std::nullopt;
        --block.number;
        block.hash = hash_at(change, id, block.number);
    }
    return block;
}

/// The block on which op-node would build. Empty if it does not tell.
std::optional<Block> own_head(Change& change, const std::string& id) {
    const auto status = change.session.call_node(id, "optimism_syncStatus");
    if (!status) return std::nullopt;
    const auto head = json::View::parse(*status)["unsafe_l2"];
    const auto number = head["number"].u64();
    const auto hash = text::lower(head["hash"].string().value_or(""));
    if (!number || !cluster_view::names_a_block(hash)) return std::nullopt;
    return Block{*number, hash};
}

/// The way to a leader that can reset the head in place of `id`.
std::string fix_by_another_leader(const Cluster& cluster, const std::string& id) {
    for (const auto& other : cluster.members)
        if (other.voter && other.id != id && other.report && other.report->fork.follows_reorganisations &&
            other.report->head && !other.report->fork.abandoned)
            return "Let " + other.id + " do it: conductorctl pause --all; " +
                   command_for("transfer --force --to", other.id) + "; " +
                   command_for("reset-head", other.report->head->hash) + "; conductorctl resume --all";
    return "Run conductord with a driver that has the function reorganisation on " + id +
           ". Then look again: conductorctl status";
}

// After a reorganisation the engine keeps its old head until it gets a block of the new branch. An older
// conductord or driver knows only that head, and would take the state for a sound one.
std::optional<CommandError> hidden_own_head(Change& change, const std::string& id) {
    const auto report = change.report(id);
    if (!change.session.member(id).conductord || !report.head || report.fork.left) return std::nullopt;
    if (report.fork.follows_reorganisations && report.head != report.stored_head) return std::nullopt;
    const auto own = own_head(change, id);
    const bool hidden = own ? own->number <= report.head->number && own != report.head
                            : report.head == report.stored_head &&
                                  (report.fork.offers_conflict || cluster_view::disowns_head(report));
    if (!hidden) return std::nullopt;
    return CommandError{"the node of " + id + " has gone back" + (own ? " to " + block_text(*own) : "") +
                            ", but its conductor sees only the head of the execution client, and cannot "
                            "reset the replicated head to another block",
                        fix_by_another_leader(change.cluster(), id)};
}

// A silent member's node may have the replicated head, and an op-conductor ignores the reset. A stranded leader
// has no other way to go on.
void check_members_follow(Change& change, const Report& leader) {
    for (const auto& member : change.cluster().members) {
        if (!member.listed || (member.report && member.conductord)) continue;
        if (!leader.stranded)
            throw CommandError{
                "refused: every member must be a responding conductord, and " + member.id + " is not",
                "conductorctl status"};
        change.note(member.report
                        ? member.id +
                              " runs op-conductor, which ignores the reset. It cannot take over until "
                              "the new branch has passed the old head."
                        : member.id +
                              " does not respond. If its node has the replicated head, that node is "
                              "forked afterwards, and so is every node that follows it.");
    }
}

void check_reset_is_served(Change& change, const std::string& id, const Report& report) {
    const auto compat = report.settings.find("compat");
    if (serves_reset(report) && (compat == report.settings.end() || compat->second != "go")) return;
    // This method exists only with rpc.enable-admin.
    if (is_unknown_method(
            change.session.call(change.session.contact(id).conductor, "conductor_effectiveConfig")))
        throw CommandError{
            "refused: without rpc.enable-admin, " + id +
                " resets the head only if it knows that its node cannot continue the replicated head",
            lost_head(change.cluster()) && !report.fork.follows_reorganisations && !serves_reset(report)
                ? fix_by_another_leader(change.cluster(), id)
                : "Set OP_CONDUCTOR_RPC_ENABLE_ADMIN=true on all members and restart them."};
}

void check_loss(Change& change, const std::string& id, const Block& stored, const Block& wanted) {
    if (descends_from(change, id, *change.report(id).head, stored)) return;
    const auto loss = "the replicated block " + std::to_string(stored.number) + " would be discarded";
    if (!change.context.has("HASH"))
        change.refuse_with_own_flag(
            loss, "If the node's head is the right one: " + command_for("reset-head", wanted.hash));
    change.note("With this reset " + loss + ".");
    if (change.report(id).fork.abandoned)
        change.note("An earlier reset has discarded the branch of this node.");
    for (const auto& other : change.cluster().members)
        if (other.id != id && other.report && other.report->fork.follows_reorganisations &&
            keeps_head(change.cluster(), other))
            change.note("The node of " + other.id + " has that block, and is forked afterwards.");
}

// Between the plan and the call the node may derive another block or try the stored ones again, or leadership
// may pass to the next member whose node has the same trouble.
void reset_to_branch(Change& change, std::string id, const Block& wanted) {
    const auto planned = change.report(id);
    auto head = *planned.head;
    for (int attempt = 1;; ++attempt) {
        try {
            change.session.command(id, "conductor_resetUnsafeHead", params_of(head.hash));
            return;
        } catch (const CommandError&) {
            if (attempt == reset_attempts) throw;
            const auto ready = [&] {
                const auto* leader = change.cluster().leader();
                if (leader == nullptr || !leader->report->head || !serves_reset(*leader->report)) return false;
                // Above an ancestor of the replicated head lie the blocks that are to be given up.
                if (planned.fork.branch == cluster_view::Branch::on_chain && leader->report->head == wanted)
                    return true;
                return leader->report->fork.branch != cluster_view::Branch::on_chain &&
                       (leader->id != id || leader->report->head != head);
            };
            change.session.refresh();
            change.settle(ready, state_wait);
            if (!ready()) throw;
            id = change.leader();
            const auto report = change.report(id);
            head = *report.head;
            // The operator has agreed to give up these blocks for this branch, and to nothing else.
            if (report.stored_head != planned.stored_head || !descends_from(change, id, head, wanted)) throw;
        }
    }
}

// Every leader that is not paused gives the stored blocks to its node again. A node that drops them climbs to
// the replicated head first, and then looks sound for a moment. Only a newly stored block proves it sound.
bool state_lasts(const Report& leader, const Report& earlier, const std::string& hash) {
    if (leader.stranded) {
        if (!leader.head || !cluster_view::is_being_repaired(leader)) return leader.head != leader.stored_head;
        // The node has just moved, so it may be half way up.
        const bool fell = earlier.head && leader.head->number < earlier.head->number;
        return hash.empty() ? fell : leader.head->hash == hash;
    }
    // After a restart of the node or an election, the leader needs a round of checks to know its state.
    if (!leader.sequencing || (leader.stored_head && leader.fork.branch == cluster_view::Branch::unknown))
        return false;
    // Until a new leader starts its node, that node may lack the block that the old leader has just stored.
    const bool stored = leader.stored_head != earlier.stored_head && leader.sequencing == true;
    return serves_reset(leader) || stored || (leader.paused && leader.head == leader.stored_head);
}

/// Returns the leader. The plan must rest on this function's last survey, because the next may differ again.
std::string await_lasting_state(Change& change, const std::string& hash) {
    auto earlier = change.report(change.leader());
    const auto lasts = [&] {
        const auto* leader = change.cluster().leader();
        if (leader == nullptr) return false;
        return !leader->conductord ||
               state_lasts(*leader->report, std::exchange(earlier, *leader->report), hash);
    };
    bool settled = false;
    // A report can be a second old, so it may differ from the node's own head for that long.
    change.settle([&] { return settled = lasts() && !hidden_own_head(change, change.leader()); }, state_wait);
    if (!settled)
        if (const auto error = hidden_own_head(change, change.leader())) throw CommandError{*error};
    return change.leader();
}

void plan_head_reset(Change& change) {
    const auto hash = text::lower(change.context.value("HASH"));
    const auto id = await_lasting_state(change, hash);
    if (!change.session.member(id).conductord)
        throw CommandError{"refused: the leader " + id + " runs op-conductor, which cannot reset the head",
                           fix_by_another_leader(change.cluster(), id)};
    const auto report = change.report(id);
    check_members_follow(change, report);
    if (!report.head)
        throw CommandError{"the head of the node of " + id + " is unknown", command_for("health", id)};
    if (report.sequencing == true && !report.stranded)
        change.refuse(stands_still(change.cluster(), report)
                          ? "the sequencer of the leader " + id + " is active"
                          : "the leader " + id + " is producing blocks",
                      "conductorctl pause --all; conductorctl sequencer stop");
    auto wanted = report.head;
    if (change.context.has("HASH") && hash != wanted->hash)
        wanted = report.stranded ? find_on_branch(change, id, *report.head, hash) : std::nullopt;
    if (!wanted)
        throw CommandError{"refused: the node of the leader " + id + " is at " + block_text(*report.head),
                           "Transfer leadership to a member whose node has the wanted block as its newest."};
    if (report.stored_head == report.head)
        return change.goal("the replicated head is " + block_text(*report.head) + ".");
    if (report.stored_head) check_loss(change, id, *report.stored_head, *wanted);
    check_reset_is_served(change, id, report);
    const auto target = block_text(*wanted) + ", or to the node's newest block after it";
    change.goal("the replicated head was set to " + target + ".");
    change.step("set the replicated head to " + target,
                [&change, id, wanted = *wanted] { reset_to_branch(change, id, wanted); });
    if (!report.paused) plan_wait_for_blocks(change);
}

}  // namespace

int reset_head(const Context& context) {
    return Change{context}.run(plan_head_reset);
}

}  // namespace conductor::conductorctl
