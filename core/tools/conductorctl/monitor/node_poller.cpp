#include "core/tools/conductorctl/monitor/node_poller.hpp"

#include <algorithm>
#include <array>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/this_coro.hpp>
#include <boost/asio/use_awaitable.hpp>

#include "core/lib/base/json_view.hpp"
#include "core/lib/base/text.hpp"
#include "core/lib/runtime/clock.hpp"
#include "core/lib/runtime/logging.hpp"

namespace conductor::conductorctl::monitor {

namespace {

// A node's texts become label values, so their number and length are limited.
constexpr std::size_t max_error_series = 64;
constexpr std::size_t max_error_label = 160;
constexpr std::size_t max_response_bytes = std::size_t{64} << 10U;

// Each reader returns false if the result has the wrong shape.
bool read_state(const json::View& result, const char* state, NodeSample& sample) {
    const auto value = result.boolean();
    if (value) sample.states[state] = *value;
    return value.has_value();
}

// An overridden conductor responds with a placeholder instead of an id.
bool read_leader(const json::View& result, const char* state, NodeSample& sample) {
    const auto id = result["id"].string();
    if (!id) return false;
    const bool overridden = text::lower(*id) == "n/a (leader overridden)";
    sample.states[state] = overridden;
    sample.leader = overridden ? "" : *id;
    return true;
}

// Early versions of op-conductor respond with the bare list.
bool read_membership(const json::View& result, const char* /*state*/, NodeSample& sample) {
    const auto servers = result.is_array() ? result : result["servers"];
    if (!servers.is_array() && servers.raw() != "null") return false;
    auto& voters = sample.voters.emplace();
    for (const auto& server : servers.elements())
        if (const auto id = server["id"].string()) voters[*id] = server["suffrage"].i64() == 0;
    return true;
}

struct Question {
    const char* method;
    const char* label;
    const char* state;
    bool (*read)(const json::View&, const char*, NodeSample&);
};

constexpr std::array questions{
    Question{"conductor_paused", "conductor.Paused", "paused", read_state},
    Question{"conductor_stopped", "conductor.Stopped", "stopped", read_state},
    Question{"conductor_active", "conductor.Active", "active", read_state},
    Question{"conductor_sequencerHealthy", "conductor.SequencerHealthy", "healthy", read_state},
    Question{"conductor_leader", "conductor.Leader", "leader", read_state},
    Question{"conductor_leaderWithID", "conductor.LeaderWithID", "overridden", read_leader},
    Question{"conductor_clusterMembership", "conductor.ClusterMembership", "", read_membership}};

/// Only the letters, with `_` between words, as in op-conductor-mon.
std::string error_label(const std::string& error) {
    std::string label;
    for (const char c : error) {
        if (text::is_letter(c)) label += c;
        if (c == ' ' && !label.ends_with('_')) label += '_';
    }
    return label.substr(0, max_error_label);
}

}  // namespace

// All pollers keep the same rhythm, so that `leader_count` adds up samples of about the same moment.
boost::asio::awaitable<void> NodePoller::run() {
    boost::asio::steady_timer timer{co_await boost::asio::this_coro::executor};
    const auto start = now();
    while (true) {
        co_await poll();
        timer.expires_after(config_.poll_interval - (now() - start) % config_.poll_interval);
        co_await timer.async_wait(boost::asio::use_awaitable);
    }
}

boost::asio::awaitable<void> NodePoller::poll() {
    NodeSample fresh;
    for (const auto& question : questions) {
        http::RpcCall call{config_.nodes.at(name_), question.method};
        call.limit = config_.rpc_timeout;
        call.answer_limit = max_response_bytes;
        call.repeat = http::Repeat::once;
        const auto start = now();
        const auto result = co_await rpc_.call(std::move(call));
        if (result && question.read(json::View::parse(*result), question.state, fresh)) {
            fresh.latencies[question.label] = now() - start;
            continue;
        }
        count_error(question.label, result ? "unexpected result" : result.error().message);
        // After a timeout or a refused connection, the other calls would fail in the same way.
        if (!result && result.error().kind != http::RpcFailure::Kind::remote) break;
    }
    fresh.taken = now();
    fresh.complete = fresh.latencies.size() == questions.size();
    logging::debug("polled node", {{"node", name_}, {"complete", fresh.complete}});
    sample_ = std::move(fresh);
}

void NodePoller::count_error(const std::string& method, const std::string& error) {
    logging::error("call failed", {{"node", name_}, {"method", method}, {"err", error.substr(0, 500)}});
    Errors::key_type key{method, error_label(error)};
    if (!errors_.contains(key) && errors_.size() >= max_error_series) key.second = "other";
    ++errors_[key];
}

std::optional<NodeSample> NodePoller::sample() const {
    const auto lifetime = std::max(config_.state_expiration, 2 * config_.poll_interval);
    if (sample_ && now() - sample_->taken > lifetime) return NodeSample{};
    return sample_;
}

}  // namespace conductor::conductorctl::monitor
