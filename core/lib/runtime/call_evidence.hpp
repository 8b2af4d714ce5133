// From where the node and the other members have really called (docs/design/rpc.md#public-addresses). The ports
// record it, and open to public addresses if refusing those would stop the chain. Any thread.
#pragma once

#include <map>
#include <mutex>
#include <optional>
#include <set>
#include <string>

#include "core/lib/base/clock.hpp"

namespace conductor {

class CommitEvidence {
public:
    /// The leader's sequencer has become active, and will have offered a block by then. Empty: it has stopped.
    void expect_by(std::optional<Instant> due);
    /// A commit has come that is served in any case: from a private address, or with a credential.
    void trusted_commit_came();
    /// Any other commit has been stored.
    void public_commit_stored();

    /// Why commits from public addresses must be served; empty if they need not.
    [[nodiscard]] std::string why_open(Instant now) const;

private:
    mutable std::mutex mutex_;
    std::optional<Instant> due_;
    bool public_stored_{false};
};

class MemberEvidence {
public:
    struct Calls {
        std::optional<Instant> private_at;  ///< the last one
        bool last_was_public{false};
    };

    /// Only these ids are recorded, because callers choose the ids that they send.
    void watch(const std::set<std::string>& ids);
    void called(const std::string& id, bool privately, Instant now);
    [[nodiscard]] Calls calls_of(const std::string& id) const;

private:
    mutable std::mutex mutex_;
    std::map<std::string, Calls> calls_;
};

}  // namespace conductor
