// Runs consensus::Admission for a node loop: saves the identity when it changes, and reports refused leaders
// (docs/design/identity.md). Core thread.
#pragma once

#include <functional>
#include <optional>
#include <string>

#include "core/lib/base/clock.hpp"
#include "core/raft/consensus/admission.hpp"
#include "core/raft/storage/file.hpp"

namespace conductor::raft_node {

class NodeLoop;

class IdentityGuard {
public:
    /// `files` must live as long as the disk thread. `changed` gets the cluster's id now and after each change.
    IdentityGuard(consensus::Admission admission, storage::FileSystem& files, std::string directory,
                  std::function<void(const consensus::ClusterId&)> changed);
    /// Call it before the node starts. It must live as long as the core thread runs.
    void open(NodeLoop& raft_node) { raft_node_ = &raft_node; }

    /// `called` gets each leader that calls this member while it is a sole voter.
    void report_leaders(std::function<void(const consensus::Sender&)> called) { called_ = std::move(called); }

    // As in consensus::Admission. They do nothing unless the node runs.
    [[nodiscard]] std::optional<std::string> check_request(const consensus::Sender& from,
                                                           const consensus::Message& request);
    [[nodiscard]] std::optional<std::string> check_answer(const ServerId& addressee,
                                                          const consensus::Sender& from,
                                                          const consensus::Message& answer);
    void found();
    void elected();

    [[nodiscard]] consensus::ClusterId mark() const;
    [[nodiscard]] const consensus::Identity& identity() const { return admission_.identity(); }
    /// `ID at ADDRESS` of a leader that was refused within the last minute, or an empty text.
    [[nodiscard]] std::string refused_leader() const;

private:
    [[nodiscard]] bool runs() const;
    void save();
    void note_refusal(const consensus::Sender& from, const consensus::Message& request);

    consensus::Admission admission_;
    storage::FileSystem& files_;
    std::string directory_;
    std::function<void(const consensus::ClusterId&)> changed_;
    std::function<void(const consensus::Sender&)> called_;
    NodeLoop* raft_node_{nullptr};
    std::string refused_leader_;
    Instant refused_until_{Instant::min()};
    Instant next_leader_line_{Instant::min()};
    Instant next_candidate_line_{Instant::min()};
};

}  // namespace conductor::raft_node
