#include "core/daemon/cluster/payload_watch.hpp"

#include <utility>

#include "core/conductor/payload/unknown_keys.hpp"

namespace conductor::daemon {

namespace {

constexpr std::array fault_names{"unknown_layout", "wrong_hash"};

std::size_t place_of(rpc::PayloadFault fault) {
    return static_cast<std::size_t>(fault);
}

}  // namespace

PayloadWatch::PayloadWatch(metrics::Metrics& metrics, HashCheck* hashes) : metrics_{metrics}, hashes_{hashes} {
    for (const auto* result : {"right", "not_checked", "wrong_hash", "unknown_layout"}) count(result, 0);
}

void PayloadWatch::count(const char* result, std::uint64_t times) {
    metrics_.payload_checks.add({{"result", result}}, times);
}

void PayloadWatch::refused(rpc::PayloadFault fault, const std::string& why) {
    const auto* name = fault_names.at(place_of(fault));
    count(name, 1);
    lines_.log(logging::Level::error, "a payload is refused",
               {{"fault", name}, {"err", why}, {"event", "payload_refused"}});
    const std::lock_guard lock{mutex_};
    refusals_.at(place_of(fault)) = {why, true};
}

void PayloadWatch::look(const chain_log::ChainLog& log) {
    // A node that is stopped no longer repeats its commit. So only a stored block ends the fault.
    if (const auto& head = log.head_position()) {
        const bool moved = std::exchange(head_, head->hash) != head->hash;
        const std::lock_guard lock{mutex_};
        for (auto& refusal : refusals_)
            if (!std::exchange(refusal.recent, false) && moved) refusal.why.clear();
    }
    if (hashes_ == nullptr) return;
    // An older leader drops unknown keys silently. Only the hash of what it has stored shows that.
    if (const auto head = log.whole_head()) hashes_->check_stored(*head);
    const auto before = std::exchange(counted_, hashes_->stats());
    count("right", counted_.right - before.right);
    count("not_checked", counted_.not_checked - before.not_checked);
    count("wrong_hash", counted_.wrong - before.wrong);
}

void PayloadWatch::fill(const chain_log::ChainLog& log, cluster_view::Report& report) const {
    if (const auto head = log.whole_head()) report.unknown_keys = payload::unknown_names(*head);
    report.keeps_unknown_keys = log.has_entry_of_head();
    if (hashes_ != nullptr) report.wrong_hash = hashes_->stats().error;
    const std::lock_guard lock{mutex_};
    report.unknown_layout = refusals_.at(place_of(rpc::PayloadFault::unknown_layout)).why;
    if (report.wrong_hash.empty())
        report.wrong_hash = refusals_.at(place_of(rpc::PayloadFault::wrong_hash)).why;
}

}  // namespace conductor::daemon
