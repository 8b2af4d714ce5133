// Decides whether a block that the node offers goes into the log
// (docs/design/control-loop.md#conflicting-payload-at-the-head). Pure; core thread.
#pragma once

#include <functional>
#include <optional>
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
        /// A block was offered to this member, as leader or not. A rival is refused.
        std::function<void(bool rival)> offered;
        /// Whether the leader may acknowledge a block that fits its log.
        std::function<bool(const control::Head& offered, const std::optional<control::Head>& newest)> admits;
        /// A block skips numbers above `newest`. `done` gets the result of control::may_skip().
        std::function<void(const control::Head& newest, std::function<void(bool)> done)> check_skip;
        /// As NodeQueries::read_block().
        std::function<void(BlockNumber, std::function<void(control::Answer)>)> read_block;
    };
    explicit CommitJudge(Dependencies deps) : deps_{std::move(deps)} {}

    void commit(const payload::Envelope& envelope, const control::CommitDone& done) {
        judge(envelope, done, {false, std::nullopt});
    }

private:
    /// What the node has been asked for this commit.
    struct Checked {
        bool parent;
        std::optional<control::Head> newest;  ///< the node's chain is known to contain that block
    };
    void judge(const payload::Envelope& envelope, const control::CommitDone& done, const Checked& checked);
    void check_parent(const payload::Envelope& envelope, const control::CommitDone& done);

    Dependencies deps_;
};

}  // namespace conductor::member
