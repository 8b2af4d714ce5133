#include "core/conductor/peer_status/status_json.hpp"

#include <algorithm>
#include <functional>

#include "core/lib/base/hex.hpp"
#include "core/lib/base/json_view.hpp"
#include "core/lib/base/json_write.hpp"
#include "core/lib/base/text.hpp"

namespace conductor::peer_status {

namespace {

constexpr std::string_view conductord_protocol{"conductord"};
constexpr std::string_view go_protocol{"op-conductor"};
// A larger value makes no sense and could overflow a Duration.
constexpr std::uint64_t longest_span_ms = std::uint64_t{1} << 32U;

std::optional<std::string_view> nullable(std::string_view text) {
    if (text.empty()) return std::nullopt;
    return text;
}

std::optional<bool> nullable(Tristate flag) {
    if (flag == Tristate::unknown) return std::nullopt;
    return flag == Tristate::yes;
}

std::optional<std::int64_t> nullable(const std::optional<Duration>& span) {
    if (!span) return std::nullopt;
    return std::chrono::duration_cast<std::chrono::milliseconds>(*span).count();
}

std::optional<json::Object> nullable(const std::optional<Head>& head) {
    if (!head) return std::nullopt;
    return json::Object{}.add("number", head->number.value()).add("hash", to_hex(head->hash));
}

json::Object status_object(const ServerId& id, const Status& status) {
    constexpr std::string_view protocols[] = {"", go_protocol, conductord_protocol};
    json::Object object;
    object.add("id", id.text())
        .add("version", nullable(status.version))
        .add("protocol", nullable(protocols[static_cast<std::size_t>(status.protocol)]))
        .add("leaseTimeoutMs", nullable(status.lease_timeout))
        .add("health", nullable(to_text(status.health)))
        .add("paused", nullable(status.paused))
        .add("overridden", nullable(status.overridden))
        .add("active", nullable(status.active))
        .add("ready", nullable(status.ready))
        .add("head", nullable(status.head));
    // Only a member that judges its node has these keys.
    if (status.offers_rival != Tristate::unknown)
        object.add("forked", nullable(status.forked))
            .add("contains", nullable(status.contains))
            .add("offersRival", nullable(status.offers_rival))
            .add("unstored", nullable(status.unstored));
    if (status.gave_up) object.add("gaveUp", true);
    if (status.gave_up_in != Term{}) object.add("gaveUpTerm", status.gave_up_in.value());
    if (status.continuation != Continuation::unknown) object.add("continues", to_text(status.continuation));
    if (status.priority != 0) object.add("priority", status.priority);
    if (status.gossip_lost_in != Term{}) object.add("gossipLostTerm", status.gossip_lost_in.value());
    if (status.gossip_missing) object.add("gossipMissingMs", nullable(status.gossip_missing));
    if (status.witness) object.add("witness", true);
    if (status.builder != Tristate::unknown) object.add("builder", nullable(status.builder));
    if (status.left) object.add("left", nullable(status.left));
    if (status.first_left) object.add("firstLeft", nullable(status.first_left));
    if (status.abandoned) object.add("abandoned", true);
    if (status.follows_reorganisations) object.add("followsReorganisations", true);
    if (status.receives_blocks) object.add("receivesBlocks", true);
    if (status.drops_head) object.add("dropsHead", true);
    return object;
}

std::optional<Head> read_head(const json::View& value) {
    const auto number = text::to_integer<std::uint64_t>(value["number"].raw());
    const auto hash = value["hash"].string().value_or("");
    if (!number || !hash.starts_with("0x")) return std::nullopt;
    Head head{BlockNumber{*number}, {}};
    const auto bytes = from_hex(std::string_view{hash}.substr(2));
    if (!bytes || bytes->size() != head.hash.bytes.size()) return std::nullopt;
    std::ranges::copy(*bytes, head.hash.bytes.begin());
    return head;
}

std::optional<Duration> read_span(const json::View& value) {
    const auto number = text::to_integer<std::uint64_t>(value.raw());
    if (!number || *number > longest_span_ms) return std::nullopt;
    return std::chrono::milliseconds{static_cast<std::int64_t>(*number)};
}

}  // namespace

std::string status_json(const Status& status) {
    auto out = status_object(status.id, status);
    if (!status.cluster_id.empty()) out.add("clusterId", status.cluster_id);
    json::Array successors;
    for (const auto& id : status.successors) successors.add(id.text());
    if (!status.successors.empty()) out.add("successors", successors);
    if (status.node_seen) out.add("nodeSeenMs", nullable(status.node_seen));
    if (status.certificates_passed) out.add("certificatesPassedMs", nullable(status.certificates_passed));
    if (status.relapse_wait) out.add("relapseWaitMs", nullable(status.relapse_wait));
    if (!status.rpc_address.empty()) out.add("rpcAddress", status.rpc_address);
    if (status.genesis) out.add("genesis", nullable(status.genesis));
    if (status.chain.known()) out.raw("nodeChain", chain_json(status.chain));
    if (status.chain_proven) out.add("chainProven", true);
    if (status.guards_commits) out.add("guardsCommits", true);
    if (status.drained) out.add("drained", true);
    if (!status.peer_id.empty()) out.add("peerId", status.peer_id);
    if (status.unix_ms) out.add("unixMs", status.unix_ms);
    if (status.founding) out.add("founding", true);
    if (status.override_since_ms != 0) out.add("overrideSinceMs", status.override_since_ms);
    if (!status.seen_overrides.empty()) out.raw("seenOverrides", seen_overrides_json(status.seen_overrides));
    return out.text();
}

std::string chain_json(const ChainIdentity& chain) {
    return json::Object{}
        .add("chainId", chain.chain_id)
        .add("l1ChainId", chain.l1_chain_id)
        .add("blockZero", chain.block_zero)
        .text();
}

ChainIdentity read_chain(std::string_view text) {
    const auto object = json::View::parse(text);
    const auto fact = [&](std::string_view key) { return object[key].string().value_or(""); };
    return {fact("chainId"), fact("l1ChainId"), fact("blockZero")};
}

std::string seen_overrides_json(const std::vector<SeenOverride>& seen) {
    json::Array out;
    for (const auto& one : seen) {
        json::Object entry;
        entry.add("id", one.id.text()).add("sinceMs", one.since_ms).add("changes", one.changes);
        if (one.unstored_head) entry.add("unstoredHead", nullable(one.unstored_head)).add("forked", one.forked);
        out.add(entry);
    }
    return out.text();
}

std::vector<SeenOverride> read_seen_overrides(std::string_view text) {
    std::vector<SeenOverride> seen;
    for (const auto& one : json::View::parse(text).elements()) {
        const auto id = one["id"].string();
        const auto since_ms = one["sinceMs"].u64();
        const auto changes = one["changes"].u64();
        if (id && since_ms && changes)
            seen.push_back({ServerId{*id}, *since_ms, *changes, read_head(one["unstoredHead"]),
                            one["forked"].boolean().value_or(false)});
    }
    return seen;
}

std::string table_json(const View& view) {
    json::Array rows;
    for (const auto& row : view.rows)
        rows.add(status_object(row.member.id, row.status)
                     .add("ageMs", nullable(row.age))
                     .add("guessed", row.member.reach == Reach::guessed));
    return rows.text();
}

std::optional<Status> read_status(std::string_view text) {
    const auto object = json::View::parse(text);
    bool valid = object["protocol"].string() == conductord_protocol;
    const auto field = [&](std::string_view key, auto read) {
        auto value = std::invoke(read, object[key]);
        valid = valid && (value.has_value() || object[key].is_null());
        return value;
    };
    const auto flag = [&](std::string_view key) {
        const auto value = field(key, &json::View::boolean);
        return value ? tristate(*value) : Tristate::unknown;
    };
    Status status;
    status.id = ServerId{field("id", &json::View::string).value_or("")};
    status.protocol = Protocol::conductord;
    status.version = field("version", &json::View::string).value_or("");
    status.lease_timeout = field("leaseTimeoutMs", read_span);
    status.health = health_of(field("health", &json::View::string).value_or(""));
    status.cluster_id = field("clusterId", &json::View::string).value_or("");
    status.founding = flag("founding") == Tristate::yes;
    status.gave_up = flag("gaveUp") == Tristate::yes;
    status.gave_up_in = Term{object["gaveUpTerm"].u64().value_or(0)};
    status.continuation = continuation_of(field("continues", &json::View::string).value_or(""));
    status.priority = object["priority"].u64().value_or(0);
    status.gossip_lost_in = Term{object["gossipLostTerm"].u64().value_or(0)};
    status.gossip_missing = read_span(object["gossipMissingMs"]);
    for (const auto& id : object["successors"].elements())
        status.successors.emplace_back(id.string().value_or(""));
    status.node_seen = read_span(object["nodeSeenMs"]);
    status.certificates_passed = read_span(object["certificatesPassedMs"]);
    status.relapse_wait = read_span(object["relapseWaitMs"]);
    status.rpc_address = field("rpcAddress", &json::View::string).value_or("");
    status.witness = flag("witness") == Tristate::yes;
    status.builder = flag("builder");
    status.paused = flag("paused");
    status.overridden = flag("overridden");
    status.active = flag("active");
    status.ready = flag("ready");
    status.genesis = field("genesis", read_head);
    status.chain = read_chain(object["nodeChain"].raw());
    status.chain_proven = flag("chainProven") == Tristate::yes;
    status.head = field("head", read_head);
    status.override_since_ms = object["overrideSinceMs"].u64().value_or(0);
    status.seen_overrides = read_seen_overrides(object["seenOverrides"].raw());
    status.forked = flag("forked");
    status.contains = field("contains", read_head);
    status.offers_rival = flag("offersRival");
    status.unstored = flag("unstored");
    status.left = field("left", read_head);
    status.first_left = field("firstLeft", read_head);
    status.abandoned = flag("abandoned") == Tristate::yes;
    status.follows_reorganisations = flag("followsReorganisations") == Tristate::yes;
    status.receives_blocks = flag("receivesBlocks") == Tristate::yes;
    status.drops_head = flag("dropsHead") == Tristate::yes;
    status.guards_commits = flag("guardsCommits") == Tristate::yes;
    status.drained = flag("drained") == Tristate::yes;
    status.peer_id = object["peerId"].string().value_or("");
    status.unix_ms = object["unixMs"].i64();
    if (!valid || status.id.empty()) return std::nullopt;
    return status;
}

}  // namespace conductor::peer_status
