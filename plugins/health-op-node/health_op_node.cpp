// The two default checks of the consensus node: the age of its heads and its peer count
// (docs/design/sequencer-node.md#health-checks). They have separate ids, so that another check can be
// configured between them. The log lines match op-conductor's, because operators alert on them.
#include <algorithm>
#include <conductor/cpp/health_check.hpp>
#include <optional>

#include "plugins/health-op-node/l1_watch.hpp"

namespace {

using conductor::Finding;
using op_node::L1Watch;
using op_node::second_ns;
using op_node::Standstill;

constexpr std::int64_t longest_ns = INT64_MAX;  // Go takes any number of seconds

struct Head {
    std::uint64_t number;
    std::uint64_t timestamp_s;
};

Head read_head(const conductor::Json& status, const std::string& which) {
    return {status.natural("/" + which + "/number"), status.natural("/" + which + "/timestamp")};
}

// A node reports an all-zero head before it is initialised, and briefly after a leadership transfer. The
// genesis block also has number 0, but it has a hash.
bool is_empty(const conductor::Json& status, const std::string& which) {
    const auto head = read_head(status, which);
    if (head.number != 0) return false;
    const auto hash = "/" + which + "/hash";
    if (status.kind(hash) != CONDUCTOR_JSON_STRING) return head.timestamp_s == 0;
    return status.string(hash).find_first_not_of("0x") == std::string::npos;
}

// Unsigned whole seconds, as in Go: a head of the future has age 0.
std::uint64_t age_s(const Head& head, std::uint64_t now_s) {
    return now_s > head.timestamp_s ? now_s - head.timestamp_s : 0;
}

// Strictly greater: an age equal to the interval is still good.
bool too_old(std::uint64_t age, std::int64_t interval_ns) {
    return age > static_cast<std::uint64_t>(interval_ns) / second_ns;
}

}  // namespace

/// Unhealthy when op-node does not answer, or a head is older than its interval.
class OpNodeSync final : public conductor::HealthCheck {
public:
    static constexpr conductor::About about{"io.conductord.op-node-sync", "op-node sync status",
                                            CONDUCTOR_VERSION,
                                            "op-node answers, and its unsafe and safe heads are recent"};
    static constexpr std::array options{
        conductor::consensus_node,
        conductor::live(conductor::required(conductor::option_duration(
            "unsafe_interval", nullptr, 0, longest_ns, "unhealthy when the unsafe head is older"))),
        conductor::live(conductor::option_bool("safe_enabled", "false", "also check the safe head")),
        conductor::live(conductor::option_duration("safe_interval", "20m", 0, longest_ns,
                                                   "unhealthy when the safe head is older")),
        conductor::option_duration("empty_head_timeout", "5s", 0, longest_ns,
                                   "how long the last result stays while the node reports an empty head")};
    static constexpr std::array<const char*, 8> reasons{"node.down", "unsafe.old", "safe.old",     "head.empty",
                                                        "l1.silent", "l1.behind",  "l1.underived", nullptr};
    static constexpr std::array metrics{
        conductor::gauge("unsafe_head_number", "Block number of op-node's unsafe head"),
        conductor::gauge("unsafe_head_age_seconds", "Age in seconds of op-node's unsafe head"),
        conductor::gauge("safe_head_age_seconds", "Age in seconds of op-node's safe head")};

    explicit OpNodeSync(conductor::Host host)
        : host_{host},
          node_{host.string("node")},
          unsafe_interval_ns_{host.integer("unsafe_interval")},
          safe_interval_ns_{host.integer("safe_interval")},
          empty_timeout_ns_{host.natural("empty_head_timeout")},
          checks_safe_{host.boolean("safe_enabled")} {}

    Finding judge(const conductor_call& call) override {
        last_ = check(call);
        return last_;
    }

private:
    Finding check(const conductor_call& call) {
        const auto answer = host_.call(call, node_, "optimism_syncStatus");
        if (!answer.ok()) {
            host_.log(CONDUCTOR_LOG_ERROR, "health monitor failed to get sync status", {{"err", answer.why()}});
            return Finding::unhealthy("node.down", answer.why(), CONDUCTOR_NODE_DOWN);
        }
        if (is_empty(answer, "unsafe_l2")) return empty_head("unsafe_l2");
        const bool safe_empty = checks_safe_ && is_empty(answer, "safe_l2");
        if (!safe_empty) empty_since_ns_.reset();

        const auto now_s = static_cast<std::uint64_t>(host_.unix_ns() / second_ns);
        const auto unsafe = read_head(answer, "unsafe_l2");
        // After a step back of the wall clock the head is in the future, and op-node builds nothing until then.
        const auto unsafe_age =
            std::max(age_s(unsafe, now_s), unsafe_.seconds(unsafe.number, host_.monotonic_ns()));
        host_.gauge("unsafe_head_number", static_cast<double>(unsafe.number));
        host_.gauge("unsafe_head_age_seconds", static_cast<double>(unsafe_age));
        const auto l1 = l1_.judge(answer, host_.monotonic_ns());
        if (too_old(unsafe_age, unsafe_interval_ns_)) {
            host_.log(CONDUCTOR_LOG_ERROR, "unsafe head is falling behind the unsafe interval",
                      {{"now", std::to_string(now_s)},
                       {"unsafe_head_num", std::to_string(unsafe.number)},
                       {"unsafe_head_time", std::to_string(unsafe.timestamp_s)},
                       {"unsafe_interval", std::to_string(unsafe_interval_ns_ / second_ns)},
                       {"cur_unsafe_time_diff", std::to_string(unsafe_age)}});
            return stale("unsafe.old", "unsafe head", unsafe, unsafe_age, unsafe_interval_ns_, l1);
        }
        if (!checks_safe_) return l1;
        if (safe_empty) return empty_head("safe_l2");

        const auto safe = read_head(answer, "safe_l2");
        const auto safe_age = age_s(safe, now_s);
        host_.gauge("safe_head_age_seconds", static_cast<double>(safe_age));
        if (!too_old(safe_age, safe_interval_ns_)) return l1;
        host_.log(CONDUCTOR_LOG_ERROR, "safe head is not progressing as expected",
                  {{"now", std::to_string(now_s)},
                   {"safe_head_num", std::to_string(safe.number)},
                   {"safe_head_time", std::to_string(safe.timestamp_s)},
                   {"safe_interval", std::to_string(safe_interval_ns_ / second_ns)}});
        return stale("safe.old", "safe head", safe, safe_age, safe_interval_ns_, l1);
    }

    Finding empty_head(const std::string& which) {
        const auto now = host_.monotonic_ns();
        if (!empty_since_ns_) empty_since_ns_ = now;
        if (now - *empty_since_ns_ < empty_timeout_ns_) return last_;
        host_.log(CONDUCTOR_LOG_ERROR, "node keeps reporting an empty head",
                  {{"head", which}, {"event", "head_empty"}});
        return Finding::unhealthy("head.empty", which + " of optimism_syncStatus is empty", CONDUCTOR_STALE);
    }

    static Finding stale(const char* reason, const std::string& head_name, const Head& head, std::uint64_t age,
                         std::int64_t interval_ns, const Finding& l1) {
        auto finding = Finding::unhealthy(
            reason,
            head_name + " " + std::to_string(head.number) + " is " + std::to_string(age) + " s old, at most " +
                std::to_string(interval_ns / second_ns) + " s allowed" +
                (l1.detail.empty() || l1.reason == "l1.underived" ? "" : ", and " + l1.detail),
            CONDUCTOR_STALE);
        // A timestamp of 0 would be shown as "unhealthy since 1970".
        if (head.timestamp_s != 0)
            finding.since_unix_ns = static_cast<std::int64_t>(head.timestamp_s) * second_ns + interval_ns;
        return finding;
    }

    conductor::Host host_;
    std::string node_;
    std::int64_t unsafe_interval_ns_;
    std::int64_t safe_interval_ns_;
    std::uint64_t empty_timeout_ns_;
    bool checks_safe_;
    std::optional<std::uint64_t> empty_since_ns_;
    Standstill unsafe_;
    L1Watch l1_;
    Finding last_{Finding::unknown("head.empty", "the node has not reported a head yet")};
};

/// Unhealthy when op-node has fewer than `min` connected peers, or does not answer.
class OpNodePeers final : public conductor::HealthCheck {
public:
    static constexpr conductor::About about{"io.conductord.op-node-peers", "op-node peers", CONDUCTOR_VERSION,
                                            "op-node has enough connected peers"};
    static constexpr std::array options{conductor::consensus_node, conductor::option_minimum("min", "1")};
    static constexpr std::array<const char*, 3> reasons{"node.down", "peers.few", nullptr};
    static constexpr std::array metrics{
        conductor::gauge("connected_peers", "P2P peers of the client that this check asks")};

    explicit OpNodePeers(conductor::Host host)
        : host_{host}, node_{host.string("node")}, min_{host.natural("min")} {}

    Finding judge(const conductor_call& call) override {
        const auto answer = host_.call(call, node_, "opp2p_peerStats");
        if (!answer.ok()) {
            host_.log(CONDUCTOR_LOG_ERROR, "health monitor failed to get peer stats", {{"err", answer.why()}});
            return Finding::unhealthy("node.down", answer.why(), CONDUCTOR_NODE_DOWN);
        }
        const auto connected = answer.natural("/connected");
        host_.gauge("connected_peers", static_cast<double>(connected));
        if (connected >= min_) return Finding::healthy();
        host_.log(CONDUCTOR_LOG_ERROR, "peer count is below minimum",
                  {{"connected", std::to_string(connected)}, {"minPeerCount", std::to_string(min_)}});
        return Finding::unhealthy("peers.few",
                                  std::to_string(connected) + " connected, want " + std::to_string(min_));
    }

private:
    conductor::Host host_;
    std::string node_;
    std::uint64_t min_;
};

CONDUCTOR_EXPORT_PLUGINS(OpNodeSync, OpNodePeers)
