// Requests to the node loop: proposals, reads, leadership transfers and membership changes. The protocol
// decides each outcome; this file matches the outcomes to the waiting callers.
#include <algorithm>

#include "core/lib/base/check.hpp"
#include "core/raft/consensus/describe.hpp"
#include "core/raft/node/node_loop.hpp"

namespace conductor::raft_node {
namespace {

// Far more than one application and a few operators have in progress.
constexpr std::size_t operations_limit = 64;

// The texts of hashicorp/raft.
constexpr const char* shut_down = "raft is already shutdown";
constexpr const char* not_leader = "node is not the leader";
constexpr const char* queue_full = "timed out enqueuing operation";

}  // namespace

std::optional<RequestError> NodeLoop::check_operation() const {
    if (phase_ == Phase::loading) return RequestError{consensus::RejectReason::not_leader, not_leader};
    if (!is_running()) return RequestError{std::nullopt, shut_down};
    if (requests_.size() + reads_.size() + confirmed_reads_.size() >= operations_limit)
        return RequestError{std::nullopt, queue_full};
    return std::nullopt;
}

std::optional<RequestError> NodeLoop::check_proposal(std::size_t bytes) const {
    if (phase_ == Phase::failed || phase_ == Phase::stopped) return RequestError{std::nullopt, shut_down};
    // During a leadership transfer the protocol rejects the proposal with its own reason.
    if (!is_raft_leader()) return RequestError{consensus::RejectReason::not_leader, not_leader};
    const auto waiting = std::max(pending_bytes_, unwritten_bytes_);
    if (waiting + bytes > options_.pending_bytes || waiters_.size() >= options_.pending_commits)
        return RequestError{std::nullopt, queue_full};
    return std::nullopt;
}

consensus::RequestId NodeLoop::track(RequestDone done, std::uint64_t bytes) {
    const consensus::RequestId request{++last_request_};
    pending_bytes_ += bytes;
    requests_.emplace(request, PendingRequest{bytes, std::move(done)});
    return request;
}

void NodeLoop::propose(Bytes command, RequestDone done, Bytes extensions) {
    const auto bytes = command.size() + extensions.size();
    if (const auto error = check_proposal(bytes)) return done(*error);
    const auto request = track(std::move(done), bytes);
    step(consensus::Proposed{request, std::move(command), std::move(extensions)});
}

bool NodeLoop::join_proposal(const Bytes& command, const RequestDone& done) {
    for (auto index = applied_.next(); is_running() && index <= raft_->last().index; index = index.next()) {
        const auto* entry = cache_.find(index);
        if (entry == nullptr || !waiters_.waits_for(entry->facts.position) || entry->data != command) continue;
        waiters_.add(entry->facts.position, done);
        return true;
    }
    return false;
}

void NodeLoop::bootstrap(consensus::Configuration configuration,
                         std::function<void(std::optional<consensus::RejectReason>)> done) {
    CONDUCTOR_CHECK(is_running());
    const consensus::RequestId request{++last_request_};
    bootstraps_.emplace(request, std::move(done));
    step(consensus::Bootstrap{request, std::move(configuration)});
}

void NodeLoop::read_index(ReadDone done) {
    if (const auto error = check_operation()) return done(*error);
    const consensus::RequestId request{++last_request_};
    reads_.emplace(request, std::move(done));
    step(consensus::ReadIndexRequest{request});
}

void NodeLoop::transfer(ServerId target, RequestDone done, bool named) {
    if (const auto error = check_operation()) return done(*error);
    step(consensus::TransferLeadershipRequest{track(std::move(done)), std::move(target), named});
}

void NodeLoop::change(consensus::Change change, ServerId id, std::string address, LogIndex version,
                      RequestDone done) {
    if (const auto error = check_operation()) return done(*error);
    step(consensus::ConfChangeRequest{track(std::move(done)), change, std::move(id), std::move(address),
                                      version});
}

void NodeLoop::set_eligibility(consensus::EligibilityChanged eligibility) {
    eligibility_ = eligibility;
    step(eligibility);  // ignored while the log is being read; begin() repeats it
}

void NodeLoop::set_campaign_bar(consensus::CampaignBarChanged change) {
    barred_ = change.barred;
    step(change);  // ignored while the log is being read; begin() repeats it
}

void NodeLoop::run_before_later_writes(std::function<void()> work) {
    disk_.run_in_order([work = std::move(work)](storage::LogStore&) -> DiskWorker::Completion {
        work();
        return {};
    });
}

void NodeLoop::answer_requests(const consensus::Output& out) {
    for (const auto& accepted : out.accepted) {
        if (auto caller = requests_.extract(accepted.request_id))
            waiters_.add(accepted.position, std::move(caller.mapped().done));
        if (auto caller = bootstraps_.extract(accepted.request_id)) caller.mapped()(std::nullopt);
    }
    for (const auto& refused : out.refused) {
        const RequestError error{refused.why, consensus::client_text(refused)};
        if (auto caller = requests_.extract(refused.request_id)) {
            pending_bytes_ -= std::min(pending_bytes_, caller.mapped().bytes);
            caller.mapped().done(error);
        }
        if (auto caller = reads_.extract(refused.request_id)) caller.mapped()(error);
        if (auto caller = bootstraps_.extract(refused.request_id)) caller.mapped()(refused.why);
    }
    for (const auto& done : out.done)
        if (auto caller = requests_.extract(done.request_id)) caller.mapped().done({});
    for (const auto& read : out.reads)
        if (auto caller = reads_.extract(read.request_id))
            confirmed_reads_.push_back({read.index, raft_->term(), std::move(caller.mapped())});
}

// A caller that acts on a read expects holds_lease() to be true. After a failed leadership transfer the lease
// returns only when the leader's next entry is committed, so reads wait for that.
void NodeLoop::answer_reads() {
    if (is_raft_leader() && !holds_lease()) return;
    while (!confirmed_reads_.empty() && confirmed_reads_.front().index <= applied_) {
        const auto read = std::move(confirmed_reads_.front());
        confirmed_reads_.pop_front();
        read.done(read.term);
    }
}

void NodeLoop::fail_requests() {
    waiters_.fail_all({consensus::RejectReason::leadership_lost, shut_down, false, true});
    const RequestError error{std::nullopt, shut_down, false, true};
    for (auto& [id, request] : std::exchange(requests_, {})) request.done(error);
    for (auto& [id, done] : std::exchange(reads_, {})) done(error);
    fail_confirmed(error);
    bootstraps_.clear();
}

void NodeLoop::fail_confirmed(const RequestError& why) {
    for (auto& read : std::exchange(confirmed_reads_, {})) read.done(why);
}

}  // namespace conductor::raft_node
