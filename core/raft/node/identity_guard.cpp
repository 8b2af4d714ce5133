#include "core/raft/node/identity_guard.hpp"

#include <utility>

#include "core/lib/runtime/clock.hpp"
#include "core/lib/runtime/logging.hpp"
#include "core/raft/node/node_loop.hpp"
#include "core/raft/storage/identity_file.hpp"

namespace conductor::raft_node {

namespace {

constexpr std::chrono::minutes refusal_memory{1};  // also the time between two log lines
constexpr std::size_t max_shown_name = 256;

}  // namespace

IdentityGuard::IdentityGuard(consensus::Admission admission, storage::FileSystem& files, std::string directory,
                             std::function<void(const consensus::ClusterId&)> changed)
    : admission_{std::move(admission)},
      files_{files},
      directory_{std::move(directory)},
      changed_{std::move(changed)} {
    changed_(identity().cluster);
}

bool IdentityGuard::runs() const {
    return raft_node_ != nullptr && raft_node_->is_running();
}

consensus::ClusterId IdentityGuard::mark() const {
    return runs() ? admission_.mark(raft_node_->raft()) : identity().cluster;
}

std::optional<std::string> IdentityGuard::check_request(const consensus::Sender& from,
                                                        const consensus::Message& request) {
    if (!runs()) return std::nullopt;
    auto refusal = admission_.check_request(raft_node_->raft(), from, request);
    if (refusal) note_refusal(from, request);
    if (called_ && std::holds_alternative<consensus::AppendRequest>(request) &&
        raft_node_->raft().is_sole_voter())
        called_(from);
    save();
    return refusal;
}

std::optional<std::string> IdentityGuard::check_answer(const ServerId& addressee, const consensus::Sender& from,
                                                       const consensus::Message& answer) {
    if (!runs()) return std::nullopt;
    auto refusal = admission_.check_answer(raft_node_->raft(), now(), addressee, from, answer);
    save();
    return refusal;
}

void IdentityGuard::found() {
    if (runs()) admission_.found(raft_node_->raft());
    save();
}

void IdentityGuard::elected() {
    if (runs()) admission_.elected(raft_node_->raft(), now());
    save();
}

// A failed write does not stop the member: after a restart it learns the id again, as after an upgrade.
void IdentityGuard::save() {
    if (!runs()) return;
    auto unsaved = admission_.take_unsaved();
    if (!unsaved) return;
    changed_(unsaved->cluster);
    raft_node_->run_before_later_writes([&files = files_, directory = directory_, next = std::move(*unsaved)] {
        if (const auto written = storage::write_identity(files, directory, next); !written)
            return logging::error("cannot save the identity of this member",
                                  {{"err", written.error().text}, {"event", "identity_unsaved"}});
        if (!next.cluster.empty())
            logging::info("this member knows the id of its cluster",
                          {{"cluster", consensus::to_text(next.cluster)}, {"event", "cluster_id"}});
    });
}

void IdentityGuard::note_refusal(const consensus::Sender& from, const consensus::Message& request) {
    const auto at = now();
    const bool candidate = std::holds_alternative<consensus::VoteRequest>(request);
    const auto id = from.id.text().substr(0, max_shown_name);
    const auto address = from.address.substr(0, max_shown_name);
    if (!candidate && !address.empty()) {
        refused_leader_ = id + " at " + address;
        refused_until_ = at + refusal_memory;
    }
    auto& next_line = candidate ? next_candidate_line_ : next_leader_line_;
    if (at < next_line) return;
    next_line = at + refusal_memory;
    const auto theirs = consensus::to_text(from.cluster.value_or(consensus::ClusterId{}));
    if (candidate)
        return logging::warn(
            "refusing a candidate of another cluster",
            {{"id", id}, {"addr", address}, {"cluster", theirs}, {"event", "candidate_refused"}});
    logging::warn("refusing the leader of another cluster",
                  {{"id", id}, {"addr", address}, {"cluster", theirs}, {"event", "leader_refused"}});
}

std::string IdentityGuard::refused_leader() const {
    return now() < refused_until_ ? refused_leader_ : std::string{};
}

}  // namespace conductor::raft_node
