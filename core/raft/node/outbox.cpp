#include "core/raft/node/outbox.hpp"

#include <algorithm>
#include <boost/asio/post.hpp>
#include <optional>
#include <utility>
#include <variant>

#include "core/base/check.hpp"

namespace conductor::raft_node {

namespace {

// The protocol has at most two requests in flight for a member. Any others are requests that it has given up.
constexpr std::size_t queue_limit = 6;

}  // namespace

struct Outbox::Fetched {
    std::vector<wire::EncodedEntry> entries;
    Bytes payload;
    std::optional<storage::StoreError> error;
    std::optional<LogIndex> unreadable;  ///< the entry that the error is about
};

void Outbox::post(consensus::OutgoingMessage envelope) {
    const auto* append = std::get_if<consensus::AppendRequest>(&envelope.message);
    const auto* snapshot = std::get_if<consensus::SnapshotRequest>(&envelope.message);
    const bool bulk = snapshot != nullptr || (append != nullptr && !append->heartbeat);
    if (!bulk) return deps_.links.post(std::move(envelope), {});

    const auto behind = waiting_.find(envelope.to);
    if (behind != waiting_.end() && behind->second.size() >= queue_limit)
        return lose(envelope, "too many requests for this member wait for the disk");
    const auto first = append != nullptr ? append->first : LogIndex{};
    const LogIndex end{first.value() + (append != nullptr ? append->count : 0)};
    const auto last = snapshot != nullptr ? snapshot->last : consensus::Position{};
    QueuedRequest request{++last_number_, std::move(envelope), {}, false};
    if (append != nullptr) return pack_entries(std::move(request), first, end);
    pack_snapshot(std::move(request), last);
}

// The cache holds the newest entries without a gap, so only the first entries can be missing.
void Outbox::pack_entries(QueuedRequest request, LogIndex first, LogIndex end) {
    auto cached = first;
    while (cached < end && deps_.cache.find(cached) == nullptr) cached = cached.next();
    for (auto index = cached; index < end; index = index.next()) {
        const auto* entry = deps_.cache.find(index);
        CONDUCTOR_CHECK(entry != nullptr);
        request.body.entries.push_back(*entry);
    }
    if (cached == first) return leave(std::move(request));

    wait_for(std::move(request), [first, cached](storage::LogStore& store, Fetched& what) {
        for (auto index = first; index < cached; index = index.next()) {
            auto entry = store.read(index);
            if (!entry) {
                what.error = entry.error();
                if (entry.error().code == storage::StoreErrc::corrupt_record) what.unreadable = index;
                return;
            }
            what.entries.push_back(wire::encode_entry(*entry));
        }
    });
}

void Outbox::pack_snapshot(QueuedRequest request, consensus::Position last) {
    // The read would return a newer snapshot. The protocol retries with that one.
    if (last != newest_snapshot_) return lose(request.envelope, "a newer snapshot is being written");
    wait_for(std::move(request), [](storage::LogStore& store, Fetched& what) {
        auto payload = store.snapshot_payload();
        if (payload) {
            what.payload = std::move(*payload);
        } else {
            what.error = payload.error();
        }
    });
}

void Outbox::leave(QueuedRequest request) {
    request.packed = true;
    const auto before = waiting_.find(request.envelope.to);
    if (before != waiting_.end()) return before->second.push_back(std::move(request));
    deps_.links.post(std::move(request.envelope), std::move(request.body));
}

void Outbox::wait_for(QueuedRequest request, Fetch fetch) {
    const auto to = request.envelope.to;
    const auto number = request.number;
    waiting_[to].push_back(std::move(request));
    deps_.disk.run(
        [this, to, number, fetch = std::move(fetch)](storage::LogStore& store) -> DiskWorker::Answer {
            const auto what = std::make_shared<Fetched>();
            fetch(store, *what);
            return [this, to, number, what] { fetched(to, number, what); };
        });
}

void Outbox::fetched(const ServerId& to, std::uint64_t number, const std::shared_ptr<Fetched>& what) {
    const auto queue = waiting_.find(to);
    if (queue == waiting_.end()) return;
    auto& requests = queue->second;
    const auto request = std::ranges::find(requests, number, &QueuedRequest::number);
    if (request == requests.end()) return;
    if (what->error && std::holds_alternative<consensus::SnapshotRequest>(request->envelope.message) &&
        !deps_.machine.snapshot().empty()) {
        // Send the current state instead: applying the entries in between to it gives the same result.
        what->payload = deps_.machine.snapshot();
        what->error.reset();
    }
    if (what->error) {
        const auto lost = std::exchange(requests, {});
        waiting_.erase(queue);
        if (what->unreadable) events_.on_unreadable(*what->unreadable, *what->error);
        for (const auto& one : lost) lose(one.envelope, what->error->text);
        return;
    }

    auto& body = request->body;
    body.payload = std::move(what->payload);
    body.entries.insert(body.entries.begin(), std::make_move_iterator(what->entries.begin()),
                        std::make_move_iterator(what->entries.end()));
    request->packed = true;
    while (!requests.empty() && requests.front().packed) {
        auto next = std::move(requests.front());
        requests.pop_front();
        deps_.links.post(std::move(next.envelope), std::move(next.body));
    }
    if (requests.empty()) waiting_.erase(queue);
}

// Deferred, because the caller of post() is inside a step.
void Outbox::lose(const consensus::OutgoingMessage& envelope, const std::string& why) {
    boost::asio::post(deps_.core, [this, to = envelope.to, exchange = envelope.exchange, why] {
        events_.on_lost(to, exchange, why);
    });
}

}  // namespace conductor::raft_node
