#include "core/daemon/cluster/payload_watch.hpp"

#include <boost/asio/post.hpp>
#include <utility>

#include "core/conductor/payload/unknown_keys.hpp"

namespace conductor::daemon {

namespace {

constexpr std::array fault_names{"unknown_layout", "wrong_hash"};

std::size_t place_of(rpc::PayloadFault fault) {
    return static_cast<std::size_t>(fault);
}

}  // namespace

PayloadWatch::PayloadWatch(metrics::Metrics& metrics, HashCheck* hashes, boost::asio::any_io_executor side)
    : metrics_{metrics}, hashes_{hashes}, side_{std::move(side)} {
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
    if (const auto& position = log.head_position()) {
        const bool moved = std::exchange(head_, position->hash) != position->hash;
        const std::lock_guard lock{mutex_};
        for (auto& refusal : refusals_)
            if (!std::exchange(refusal.recent, false) && moved) refusal.why.clear();
    }
    const auto head = log.whole_head();
    if (head && !head->unknown_keys.empty()) name_unknown_keys(*head);
    if (hashes_ == nullptr) return;
    // An older leader drops unknown keys silently. Only the hash of what it has stored shows that.
    if (head) hashes_->check_stored(*head);
    const auto before = std::exchange(counted_, hashes_->stats());
    count("right", counted_.right - before.right);
    count("not_checked", counted_.not_checked - before.not_checked);
    count("wrong_hash", counted_.wrong - before.wrong);
}

// An unknown field may have megabytes, and parsing it would hold up Raft.
void PayloadWatch::name_unknown_keys(const payload::Envelope& head) {
    const std::lock_guard lock{mutex_};
    if (naming_ || std::exchange(named_, head.hash) == head.hash) return;
    naming_ = true;
    boost::asio::post(side_, [this, head] {
        auto names = payload::unknown_names(head);
        const std::lock_guard later{mutex_};
        unknown_names_ = std::move(names);
        naming_ = false;
    });
}

void PayloadWatch::fill(const chain_log::ChainLog& log, report::Report& report) const {
    const auto head = log.whole_head();
    report.payloads.keeps_unknown_keys = log.has_entry_of_head();
    if (hashes_ != nullptr) report.payloads.wrong_hash = hashes_->stats().error;
    const std::lock_guard lock{mutex_};
    if (head && !head->unknown_keys.empty()) report.payloads.unknown_keys = unknown_names_;
    report.payloads.unknown_layout = refusals_.at(place_of(rpc::PayloadFault::unknown_layout)).why;
    if (report.payloads.wrong_hash.empty())
        report.payloads.wrong_hash = refusals_.at(place_of(rpc::PayloadFault::wrong_hash)).why;
}

}  // namespace conductor::daemon
