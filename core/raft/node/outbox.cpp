#include "core/raft/node/outbox.hpp"

#include <algorithm>
#include <boost/asio/post.hpp>
#include <utility>
#include <variant>

#include "core/lib/base/check.hpp"

namespace conductor::raft_node {

namespace {

// The protocol has at most two requests in flight for a member. Any others are requests that it has given up.
constexpr std::size_t queue_limit = 6;

}  // namespace

void Outbox::post(consensus::OutgoingMessage outgoing) {
    const auto* append = std::get_if<consensus::AppendRequest>(&outgoing.message);
    const auto* snapshot = std::get_if<consensus::SnapshotRequest>(&outgoing.message);
    const bool bulk = snapshot != nullptr || (append != nullptr && !append->heartbeat);
    if (!bulk) return deps_.links.post(std::move(outgoing), {});

    const auto queue = waiting_.find(outgoing.to);
    if (queue != waiting_.end() && queue->second.size() >= queue_limit)
        return drop(outgoing, "too many requests for this member wait for the disk");
    const auto first = append != nullptr ? append->first : LogIndex{};
    const LogIndex end{first.value() + (append != nullptr ? append->count : 0)};
    const auto last = snapshot != nullptr ? snapshot->last : consensus::Position{};
    QueuedRequest request{++last_number_, std::move(outgoing), {}, false};
    if (append != nullptr) return attach_entries(std::move(request), first, end);
    attach_snapshot(std::move(request), last);
}

// The cache holds the newest entries without a gap, so only the first entries can be missing.
void Outbox::attach_entries(QueuedRequest request, LogIndex first, LogIndex end) {
    auto cached = first;
    while (cached < end && deps_.cache.find(cached) == nullptr) cached = cached.next();
    for (auto index = cached; index < end; index = index.next()) {
        const auto* entry = deps_.cache.find(index);
        CONDUCTOR_CHECK(entry != nullptr);
        request.body.entries.push_back(*entry);
    }
    if (cached == first) return send_in_order(std::move(request));

    fetch_then_send(std::move(request), [first, cached](storage::LogStore& store) -> Fetched {
        RequestBody body;
        for (auto index = first; index < cached; index = index.next()) {
            auto entry = store.read(index);
            if (!entry) return ReadError{entry.error(), index};
            body.entries.push_back(wire::encode_entry(*entry));
        }
        return body;
    });
}

void Outbox::attach_snapshot(QueuedRequest request, consensus::Position last) {
    // The read would return a newer snapshot. The protocol retries with that one.
    if (last != newest_snapshot_) return drop(request.outgoing, "a newer snapshot is being written");
    fetch_then_send(std::move(request), [](storage::LogStore& store) -> Fetched {
        auto payload = store.snapshot_payload();
        if (!payload) return ReadError{payload.error(), std::nullopt};
        return RequestBody{{}, std::move(*payload)};
    });
}

void Outbox::send_in_order(QueuedRequest request) {
    request.has_body = true;
    const auto queue = waiting_.find(request.outgoing.to);
    if (queue != waiting_.end()) return queue->second.push_back(std::move(request));
    deps_.links.post(std::move(request.outgoing), std::move(request.body));
}

void Outbox::fetch_then_send(QueuedRequest request, Fetch fetch) {
    const auto to = request.outgoing.to;
    const auto number = request.number;
    waiting_[to].push_back(std::move(request));
    deps_.disk.run([this, to, number,
                    fetch = std::move(fetch)](storage::LogStore& store) -> DiskWorker::Completion {
        return [this, to, number, read = fetch(store)]() mutable { on_fetched(to, number, std::move(read)); };
    });
}

void Outbox::on_fetched(const ServerId& to, std::uint64_t number, Fetched read) {
    const auto queue = waiting_.find(to);
    if (queue == waiting_.end()) return;
    auto& requests = queue->second;
    const auto request = std::ranges::find(requests, number, &QueuedRequest::number);
    if (request == requests.end()) return;
    // The current state can replace an unreadable snapshot: applying the entries in between to it gives the
    // same result.
    if (!read && !read.error().index && !deps_.machine.snapshot().empty())
        read = RequestBody{{}, deps_.machine.snapshot()};
    if (!read) {
        const auto [cause, index] = read.error();
        const auto dropped = std::exchange(requests, {});
        waiting_.erase(queue);
        if (index && cause.code == storage::StoreErrc::corrupt_record) events_.on_unreadable(*index, cause);
        for (const auto& queued : dropped) drop(queued.outgoing, cause.text);
        return;
    }

    auto& body = request->body;
    body.payload = std::move(read->payload);
    body.entries.insert(body.entries.begin(), std::make_move_iterator(read->entries.begin()),
                        std::make_move_iterator(read->entries.end()));
    request->has_body = true;
    while (!requests.empty() && requests.front().has_body) {
        auto next = std::move(requests.front());
        requests.pop_front();
        deps_.links.post(std::move(next.outgoing), std::move(next.body));
    }
    if (requests.empty()) waiting_.erase(queue);
}

// Deferred, because the caller of post() is inside a step.
void Outbox::drop(const consensus::OutgoingMessage& outgoing, const std::string& cause) {
    const consensus::Unanswered dropped{outgoing.to, outgoing.exchange, cause};
    boost::asio::post(deps_.core, [this, dropped] { events_.on_dropped(dropped); });
}

}  // namespace conductor::raft_node
