#include "core/lib/runtime/call_evidence.hpp"

namespace conductor {

void CommitEvidence::expect_by(std::optional<Instant> due) {
    const std::lock_guard lock{mutex_};
    due_ = due;
}

void CommitEvidence::trusted_commit_came() {
    const std::lock_guard lock{mutex_};
    due_.reset();
    public_stored_ = false;
}

void CommitEvidence::public_commit_stored() {
    const std::lock_guard lock{mutex_};
    public_stored_ = true;
}

std::string CommitEvidence::why_open(Instant now) const {
    const std::lock_guard lock{mutex_};
    if (public_stored_) return "its last commit came from a public address";
    return due_ && now >= *due_ ? "its sequencer is active, and no commit comes from a private address" : "";
}

void MemberEvidence::watch(const std::set<std::string>& ids) {
    const std::lock_guard lock{mutex_};
    std::erase_if(calls_, [&](const auto& entry) { return !ids.contains(entry.first); });
    for (const auto& id : ids) calls_.try_emplace(id);
}

void MemberEvidence::called(const std::string& id, bool privately, Instant now) {
    const std::lock_guard lock{mutex_};
    const auto found = calls_.find(id);
    if (found == calls_.end()) return;
    found->second.last_was_public = !privately;
    if (privately) found->second.private_at = now;
}

MemberEvidence::Calls MemberEvidence::calls_of(const std::string& id) const {
    const std::lock_guard lock{mutex_};
    const auto found = calls_.find(id);
    return found == calls_.end() ? Calls{} : found->second;
}

}  // namespace conductor
