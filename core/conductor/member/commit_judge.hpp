// Decides whether an offered block goes into the log
// (docs/design/control-loop.md#conflicting-payload-at-the-head). Pure; core thread.
//
// A commit does not show who makes it, and on a shared host a wrong port leads another chain's sequencer here.
// So an offer counts as one of this member's node only if the log links it, or if that node has its parent. Any
// other offer is refused, and changes nothing about this member.
#pragma once

#include <deque>
#include <functional>
#include <optional>
#include <string>
#include <utility>

#include "core/conductor/control/ancestry.hpp"
#include "core/conductor/control/interfaces.hpp"

namespace conductor::member {

class CommitJudge {
public:
    struct Dependencies {
        // As in RaftPort.
        std::function<control::StoredChain()> logged_chain;
        std::function<std::optional<control::CommitError>(const payload::Envelope&)> refusal;
        std::function<void(const payload::Envelope&, control::CommitDone)> append;
        /// The member's own node has offered a block to it, as leader or not. A rival is refused.
        std::function<void(bool rival)> offered;
        /// Whether the leader may acknowledge a block that fits its log.
        std::function<bool(const control::Head& offered, const std::optional<control::Head>& newest)> admits;
        /// As NodeQueries::read_block().
        std::function<void(BlockNumber, std::function<void(control::Answer)>)> read_block;
        /// The node has answered that it lacks the parent of this caller's block.
        std::function<void(const std::string& caller)> parent_denied;
    };
    explicit CommitJudge(Dependencies deps) : deps_{std::move(deps)} {}

    /// The arguments are as in control::Committer.
    void commit(const payload::Envelope& envelope, const std::string& caller, const control::CommitDone& done);

private:
    /// It waits for the node's word on its parent.
    struct Offer {
        payload::Envelope envelope;
        std::string caller;
        control::CommitDone done;  ///< empty if it has had its refusal, so that it must not be stored
    };
    void await_parent(Offer offer);
    void ask_for_parent();
    void parent_read(const Offer& offer, const control::Answer& parent);
    /// For an offer of the own node. That node's chain is known to contain `held`.
    void judge(const payload::Envelope& envelope, const control::CommitDone& done,
               const std::optional<control::Head>& held);
    void check_skip(const payload::Envelope& envelope, const control::CommitDone& done,
                    const control::Head& newest);

    Dependencies deps_;
    /// At most one for each parent. The only question in flight is that for the first.
    std::deque<Offer> waiting_;
};

}  // namespace conductor::member
