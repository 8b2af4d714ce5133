// The safety rules that concern several members. They are checked incrementally, at a cost proportional to the
// step. A broken rule throws Violation.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <unordered_map>
#include <unordered_set>
#include <vector>

#include "core/raft/consensus/raft.hpp"

namespace conductor::sim {

class Checker {
public:
    using MemberIndex = std::size_t;
    explicit Checker(std::size_t members) : members_(members) {}

    /// leads() is called after each step of a leader. The view gives its log; empty if a snapshot covers the
    /// index.
    using LogView = std::function<std::optional<consensus::Position>(LogIndex)>;
    void leads(MemberIndex member_index, Term term, const LogView& log);
    /// The member writes these entries after the position `before`.
    void writes(MemberIndex member_index, consensus::Position before,
                const std::vector<consensus::Entry>& entries);
    /// The member sends a vote, or requests votes after voting for itself.
    void votes(MemberIndex member_index, Term term, const std::string& candidate);
    /// The member follows `leader` in this term.
    void follows(MemberIndex member_index, Term term, MemberIndex leader) const;
    /// The member sends a message with this term.
    void sends_term(MemberIndex member_index, Term term);
    void boots(MemberIndex member_index, const consensus::HardState& hard_state);
    /// A starting member has read this entry from its disk.
    void finds(const consensus::Entry& entry) const;
    void wiped(MemberIndex member_index) { members_[member_index] = {}; }
    /// The member's removal is committed, so its earlier votes no longer matter.
    void removal_committed(MemberIndex member_index) {
        std::erase_if(votes_, [&](const auto& vote) { return vote.first.first == member_index; });
    }

    /// A client proposes the command with this digest.
    void proposes(std::uint64_t command) { proposed_.insert(command); }
    /// The member applies an entry. `head` is the digest of its state afterwards.
    void applies(MemberIndex member_index, Term term, const consensus::Entry& entry, std::uint64_t head,
                 BlockNumber head_number);
    /// A restart or a snapshot sets the member's state to this index.
    void restores(MemberIndex member_index, LogIndex index, std::uint64_t head, BlockNumber head_number);

    struct Block {
        BlockNumber number;
        BlockHash hash;
        BlockHash parent;
    };
    /// The member acknowledges a commit. `head` is the head after its entry, and `copies` of `voters` disks
    /// hold the entry.
    void acknowledges(MemberIndex member_index, Term term, consensus::Position position, const Block& block,
                      const Block& head, std::size_t copies, std::size_t voters);
    /// The number of acknowledged blocks that became the head.
    [[nodiscard]] std::uint64_t acknowledged() const noexcept { return acknowledged_; }
    /// The highest acknowledged block.
    [[nodiscard]] BlockNumber newest_block() const noexcept { return newest_block_; }
    [[nodiscard]] std::uint64_t elections() const noexcept { return leaders_.size(); }
    [[nodiscard]] LogIndex committed() const {
        return committed_.empty() ? LogIndex{} : committed_.rbegin()->first;
    }

private:
    struct Member {
        Term sent_term;
        LogIndex applied;
        BlockNumber head;
    };
    struct Committed {
        consensus::Position position;
        std::uint64_t content;
        Term by;  ///< term of the first member that applied it
    };
    struct Written {
        std::uint64_t content;
        consensus::Position before;
    };
    struct PlaceHash {
        std::size_t operator()(const std::pair<std::uint64_t, std::uint64_t>& place) const noexcept {
            return static_cast<std::size_t>(place.first * 0x9e3779b97f4a7c15ULL ^ place.second);
        }
    };

    std::vector<Member> members_;
    std::map<Term, MemberIndex> leaders_;
    std::map<LogIndex, Committed> committed_;
    std::map<LogIndex, std::uint64_t> heads_;
    std::unordered_map<std::pair<std::uint64_t, std::uint64_t>, Written, PlaceHash> written_;
    std::map<std::pair<MemberIndex, Term>, std::string> votes_;
    std::unordered_set<std::uint64_t> proposed_;
    std::map<std::uint64_t, BlockHash> chain_;  ///< the acknowledged blocks and their parents, by number
    BlockNumber newest_block_;
    std::uint64_t acknowledged_{0};
};

/// A digest of the entry's type, data and configuration.
[[nodiscard]] std::uint64_t content_of(const consensus::Entry& entry);

}  // namespace conductor::sim
