#include "checker.hpp"

#include "block.hpp"
#include "core/raft/consensus/describe.hpp"
#include "trace.hpp"

namespace conductor::sim {

namespace {

std::string at(consensus::Position position) {
    return std::to_string(position.term.value()) + ":" + std::to_string(position.index.value());
}

[[noreturn]] void broken(const std::string& rule, const std::string& detail) {
    throw Violation{rule + ": " + detail};
}

}  // namespace

std::uint64_t content_of(const consensus::Entry& entry) {
    const auto type = static_cast<std::uint64_t>(entry.type);
    // The leader that created a configuration has not encoded it yet.
    if (entry.configuration) return digest(byte_view(consensus::go_text(*entry.configuration))) + type;
    return digest(entry.data) + type;
}

void Checker::leads(MemberIndex member_index, Term term, const LogView& log) {
    const auto [known, fresh] = leaders_.try_emplace(term, member_index);
    if (known->second != member_index)
        broken("election safety", "two leaders in term " + std::to_string(term.value()));
    if (!fresh) return;
    for (const auto& [index, entry] : committed_) {
        if (entry.by >= term) continue;
        const auto here = log(index);
        if (here && *here != entry.position)
            broken("leader completeness", "the leader of term " + std::to_string(term.value()) + " has " +
                                              at(*here) + " where " + at(entry.position) + " is committed");
    }
}

void Checker::writes(MemberIndex /*member_index*/, consensus::Position before,
                     const std::vector<consensus::Entry>& entries) {
    for (const auto& entry : entries) {
        const auto content = content_of(entry);
        const std::pair place{entry.position.index.value(), entry.position.term.value()};
        const auto [known, fresh] = written_.try_emplace(place, Written{content, before});
        if (known->second.content != content) broken("log matching", "two entries at " + at(entry.position));
        // After a snapshot the predecessor is unknown.
        const bool comparable = before.term != Term{} && known->second.before.term != Term{};
        if (comparable && known->second.before != before)
            broken("log matching", "before " + at(entry.position) + " stand " + at(before) + " and " +
                                       at(known->second.before));
        before = entry.position;
    }
}

void Checker::votes(MemberIndex member_index, Term term, const std::string& candidate) {
    const auto [known, fresh] = votes_.try_emplace(std::pair{member_index, term}, candidate);
    if (known->second != candidate)
        broken("vote durability", "two votes in term " + std::to_string(term.value()) + ": for " + candidate +
                                      " and " + known->second);
}

void Checker::follows(MemberIndex member_index, Term term, MemberIndex leader) const {
    if (member_index == leader) return;
    const auto known = leaders_.find(term);
    if (known == leaders_.end() || known->second != leader)
        broken("leader of the term",
               "a member is followed in term " + std::to_string(term.value()) + " that did not win it");
}

void Checker::finds(const consensus::Entry& entry) const {
    const auto known = written_.find({entry.position.index.value(), entry.position.term.value()});
    if (known == written_.end() || known->second.content != content_of(entry))
        broken("no invention", "a disk holds at " + at(entry.position) + " an entry that was never written");
}

void Checker::sends_term(MemberIndex member_index, Term term) {
    auto& sent_term = members_[member_index].sent_term;
    if (term < sent_term) broken("vote durability", "a term went back to " + std::to_string(term.value()));
    sent_term = term;
}

void Checker::boots(MemberIndex member_index, const consensus::HardState& hard_state) {
    if (hard_state.term < members_[member_index].sent_term)
        broken("vote durability", "after a restart the term is " + std::to_string(hard_state.term.value()) +
                                      ", and " + std::to_string(members_[member_index].sent_term.value()) +
                                      " was sent");
}

void Checker::applies(MemberIndex member_index, Term term, const consensus::Entry& entry, std::uint64_t head,
                      BlockNumber head_number) {
    auto& member = members_[member_index];
    const auto index = entry.position.index;
    if (index != member.applied.next()) broken("state-machine safety", "entries are applied out of order");
    const auto content = content_of(entry);
    const auto [known, fresh] = committed_.try_emplace(index, Committed{entry.position, content, term});
    if (known->second.position != entry.position || known->second.content != content)
        broken("state-machine safety",
               "one applies " + at(entry.position) + ", another " + at(known->second.position));
    if (fresh && entry.type == consensus::EntryType::command && proposed_.count(digest(entry.data)) == 0)
        broken("no invention", "no client proposed " + at(entry.position));
    const auto [state, first] = heads_.try_emplace(index, head);
    if (state->second != head) broken("state-machine safety", "two heads behind " + at(entry.position));
    if (head_number < member.head) broken("monotonic head", "the head fell at " + at(entry.position));
    member.applied = index;
    member.head = head_number;
}

void Checker::restores(MemberIndex member_index, LogIndex index, std::uint64_t head, BlockNumber head_number) {
    if (index != LogIndex{}) {
        const auto known = heads_.find(index);
        if (known == heads_.end()) broken("no invention", "a snapshot covers an unapplied entry");
        if (known->second != head)
            broken("state-machine safety", "a snapshot has another head at " + std::to_string(index.value()));
    }
    members_[member_index].applied = index;
    members_[member_index].head = head_number;
}

void Checker::acknowledges(MemberIndex /*member_index*/, Term term, consensus::Position position,
                           const Block& block, const Block& head, std::size_t copies, std::size_t voters) {
    if (2 * copies <= voters)
        broken("durability", "an answer rests on " + std::to_string(copies) + " of " + std::to_string(voters) +
                                 " disks at " + at(position));
    const auto known = committed_.find(position.index);
    if (known == committed_.end() || known->second.position != position)
        broken("durability", "an answer for " + at(position) + ", which is not what is committed there");
    if (term != position.term) broken("single committer", "a leader answers for an entry of another term");
    if (block.number > head.number) broken("single committer", "a block is out that is not taken");
    // A block also names the block before it.
    for (const auto& [number, hash] :
         {std::pair{block.number.value(), block.hash}, std::pair{block.number.value() - 1, block.parent}})
        if (chain_.try_emplace(number, hash).first->second != hash)
            broken("one chain", "two blocks of number " + std::to_string(number) + " are out");
    if (block.hash != head.hash) return;
    ++acknowledged_;
    newest_block_ = std::max(newest_block_, block.number);
}

}  // namespace conductor::sim
