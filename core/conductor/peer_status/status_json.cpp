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
// That is 34 years. A larger value makes no sense and could overflow a Duration.
constexpr std::uint64_t longest_span_ms = std::uint64_t{1} << 40U;

/// When a key is written, and what its reader does with a value of another type.
enum class Key : std::uint8_t {
    always,  ///< `null` if it is unknown; a wrong type voids the report
    if_set,  ///< absent while it has its default; a wrong type voids the report
    hint,    ///< the same, but a wrong type counts as absent
    read_only,
};

/// The keys that `conductor_peers` shows too.
void shown_fields(auto& s, auto&& f) {
    using enum Key;
    f("version", s.version, always);
    f("protocol", s.protocol, always);
    f("leaseTimeoutMs", s.lease_timeout, always);
    f("health", s.health, always);
    f("paused", s.paused, always);
    f("overridden", s.overridden, always);
    f("active", s.active, always);
    f("ready", s.ready, always);
    f("head", s.head, always);
    // Only a member that judges its node has these four.
    const auto judged = s.offers_rival != Tristate::unknown ? always : read_only;
    f("forked", s.forked, judged);
    f("contains", s.contains, judged);
    f("offersRival", s.offers_rival, judged);
    f("unstored", s.unstored, judged);
    f("gaveUp", s.gave_up, if_set);
    f("gaveUpTerm", s.gave_up_in, hint);
    f("continues", s.continuation, if_set);
    f("priority", s.priority, hint);
    f("gossipLostTerm", s.gossip_lost_in, hint);
    f("gossipMissingMs", s.gossip_missing, hint);
    f("witness", s.witness, if_set);
    f("builder", s.builder, if_set);
    f("left", s.left, if_set);
    f("firstLeft", s.first_left, if_set);
    f("abandoned", s.abandoned, if_set);
    f("followsReorganisations", s.follows_reorganisations, if_set);
    f("receivesBlocks", s.receives_blocks, if_set);
    f("dropsHead", s.drops_head, if_set);
}

/// Every key of a Status but `id`. The writer and the reader both follow this list.
void all_fields(auto& s, auto&& f) {
    using enum Key;
    shown_fields(s, f);
    f("clusterId", s.cluster_id, if_set);
    f("successors", s.successors, hint);
    f("turns", s.turns, hint);
    f("turnsAfter", s.turns_after, hint);
    f("passedOnTerm", s.passed_on_in, hint);
    f("nodeSeenMs", s.node_seen, hint);
    f("certificatesPassedMs", s.certificates_passed, hint);
    f("failingGates", s.failing_gates, hint);
    f("failingMs", s.failing, hint);
    f("unheardMs", s.unheard, hint);
    f("hasPeers", s.has_peers, hint);
    f("relapseWaitMs", s.relapse_wait, hint);
    f("rpcAddress", s.rpc_address, if_set);
    f("genesis", s.genesis, if_set);
    f("nodeChain", s.chain, hint);
    f("chainProven", s.chain_proven, if_set);
    f("guardsCommits", s.guards_commits, if_set);
    f("drained", s.drained, if_set);
    f("peerId", s.peer_id, hint);
    f("unixMs", s.unix_ms, hint);
    f("founding", s.founding, if_set);
    f("overrideSinceMs", s.override_since_ms, hint);
    f("seenOverrides", s.seen_overrides, hint);
}

std::optional<std::int64_t> nullable(const std::optional<Duration>& span) {
    if (!span) return std::nullopt;
    return std::chrono::duration_cast<std::chrono::milliseconds>(*span).count();
}

std::optional<json::Object> nullable(const std::optional<Head>& head) {
    if (!head) return std::nullopt;
    return json::Object{}.add("number", head->number.value()).add("hash", to_hex(head->hash));
}

template <class T>
bool is_set(const T& value) {
    if constexpr (std::is_enum_v<T>) {
        return value != T::unknown;
    } else {
        return value != T{};
    }
}

class Writer {
public:
    explicit Writer(const ServerId& id) { object.add("id", id.text()); }

    template <class T>
    void operator()(std::string_view key, const T& value, Key when) {
        if (when == Key::read_only) return;
        if (is_set(value)) return add(key, value);
        if (when == Key::always) object.raw(key, "null");
    }

    json::Object object;

private:
    void add(std::string_view key, const auto& value) { object.add(key, value); }
    void add(std::string_view key, Term term) { object.add(key, term.value()); }
    void add(std::string_view key, Tristate flag) { object.add(key, flag == Tristate::yes); }
    void add(std::string_view key, Health health) { object.add(key, to_text(health)); }
    void add(std::string_view key, Continuation continuation) { object.add(key, to_text(continuation)); }
    void add(std::string_view key, Protocol protocol) {
        object.add(key, protocol == Protocol::conductord ? conductord_protocol : go_protocol);
    }
    void add(std::string_view key, const std::optional<Duration>& span) { object.add(key, nullable(span)); }
    void add(std::string_view key, const std::optional<Head>& head) { object.add(key, nullable(head)); }
    void add(std::string_view key, const ChainIdentity& chain) { object.raw(key, chain_json(chain)); }
    void add(std::string_view key, const std::vector<SeenOverride>& seen) {
        object.raw(key, seen_overrides_json(seen));
    }
    void add(std::string_view key, const std::vector<ServerId>& ids) {
        json::Array array;
        for (const auto& id : ids) array.add(id.text());
        object.add(key, array);
    }
    void add(std::string_view key, const std::set<std::string>& names) {
        json::Array array;
        for (const auto& name : names) array.add(name);
        object.add(key, array);
    }
    void add(std::string_view key, const std::map<ServerId, Term>& terms) {
        json::Object by_id;
        for (const auto& [id, term] : terms) by_id.add(id.text(), term.value());
        object.add(key, by_id);
    }
};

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

/// Stores a value if there is one, and returns whether there is.
template <class Field, class Value, class Convert = std::identity>
bool take(Field& field, const std::optional<Value>& value, Convert convert = {}) {
    if (value) field = Field{convert(*value)};
    return value.has_value();
}

// Each returns false for a value of another type.
// clang-format off
bool read(const json::View& in, std::string& out) { return take(out, in.string()); }
bool read(const json::View& in, bool& out) { return take(out, in.boolean()); }
bool read(const json::View& in, Tristate& out) { return take(out, in.boolean(), tristate); }
bool read(const json::View& in, std::uint64_t& out) { return take(out, in.u64()); }
bool read(const json::View& in, Term& out) { return take(out, in.u64()); }
bool read(const json::View& in, Health& out) { return take(out, in.string(), health_of); }
bool read(const json::View& in, Continuation& out) { return take(out, in.string(), continuation_of); }
bool read(const json::View& in, std::optional<std::int64_t>& out) { return take(out, in.i64()); }
bool read(const json::View& in, std::optional<Duration>& out) { return take(out, read_span(in)); }
bool read(const json::View& in, std::optional<Head>& out) { return take(out, read_head(in)); }
// clang-format on
bool read(const json::View& in, Protocol& out) {
    if (in.string() == conductord_protocol) out = Protocol::conductord;
    return true;
}
bool read(const json::View& in, ChainIdentity& out) {
    out = read_chain(in.raw());
    return true;
}
bool read(const json::View& in, std::vector<SeenOverride>& out) {
    out = read_seen_overrides(in.raw());
    return true;
}
bool read(const json::View& in, std::vector<ServerId>& out) {
    for (const auto& id : in.elements()) out.emplace_back(id.string().value_or(""));
    return true;
}
bool read(const json::View& in, std::set<std::string>& out) {
    for (const auto& name : in.elements()) out.emplace(name.string().value_or(""));
    return true;
}
bool read(const json::View& in, std::map<ServerId, Term>& out) {
    for (const auto& [id, term] : in.members()) out[ServerId{id}] = Term{term.u64().value_or(0)};
    return true;
}

}  // namespace

std::string status_json(const Status& status) {
    Writer writer{status.id};
    all_fields(status, writer);
    return writer.object.text();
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
    for (const auto& row : view.rows) {
        Writer writer{row.member.id};
        shown_fields(row.status, writer);
        rows.add(
            writer.object.add("ageMs", nullable(row.age)).add("guessed", row.member.reach == Reach::guessed));
    }
    return rows.text();
}

std::optional<Status> read_status(std::string_view text) {
    const auto object = json::View::parse(text);
    Status status;
    status.id = ServerId{object["id"].string().value_or("")};
    bool valid = !status.id.empty();
    all_fields(status, [&](std::string_view key, auto& field, Key when) {
        const auto value = object[key];
        if (!read(value, field) && !value.is_null() && when != Key::hint) valid = false;
    });
    if (!valid || status.protocol != Protocol::conductord) return std::nullopt;
    return status;
}

}  // namespace conductor::peer_status
