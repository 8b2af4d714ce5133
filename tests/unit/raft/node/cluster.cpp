#include "tests/unit/raft/node/cluster.hpp"

#include <boost/asio/co_spawn.hpp>
#include <cstring>
#include <set>

namespace conductor::raft_node::test {

payload::Envelope padded_block(std::uint64_t number, std::size_t bytes) {
    constexpr std::size_t payload_at = 32;
    constexpr std::size_t withdrawals_offset_at = 540;
    const auto plain = block(number);
    std::vector<std::uint8_t> ssz{plain.ssz.span().begin(), plain.ssz.span().end()};
    std::uint32_t end = 0;  // of the transactions; x86 is little-endian
    std::memcpy(&end, &ssz[withdrawals_offset_at], sizeof end);
    ssz.insert(ssz.begin() + static_cast<std::ptrdiff_t>(payload_at + end), bytes, 0x5a);
    end += static_cast<std::uint32_t>(bytes);
    std::memcpy(&ssz[withdrawals_offset_at], &end, sizeof end);
    return *payload::envelope_from_ssz(Bytes::adopt(std::move(ssz)));
}

Cluster::~Cluster() {
    while (!members_.empty()) kill(members_.begin()->first);
}

std::string Cluster::address(const std::string& id) const {
    return "127.0.0.1:" + std::to_string(ports_.at(id));
}

void Cluster::start(const std::string& id) {
    auto& member = members_[id];
    RaftLinks::Options links;
    links.fast_failover = settings_.fast_failover;
    member.links = std::make_unique<RaftLinks>(core_, ServerId{id}, links);
    REQUIRE(member.links->listen("127.0.0.1", ports_[id]));
    ports_[id] = member.links->port();
    member.links->introduce(address(id));

    Options options;
    options.raft.self = {ServerId{id}, address(id)};
    options.raft.heartbeat_timeout = settings_.election_timeout;
    options.raft.election_timeout = settings_.election_timeout;
    options.raft.lease_timeout = settings_.lease;
    options.raft.snapshot_interval = 20ms;
    options.raft.snapshot_threshold = settings_.snapshot_threshold;
    options.raft.trailing_logs = settings_.trailing;
    options.raft.trailing_payloads = settings_.trailing;
    options.raft.seed = ports_[id];
    options.cache_bytes = settings_.cache_bytes;
    options.stall_timeout = 60s;
    Events events;
    events.store_failed = [&member](const auto&) { member.failed = true; };
    member.raft_node = std::make_unique<ChainLog>(core_, std::move(options), disk(id).open(), *member.links,
                                                  std::move(events));
    member.links->open(*member.raft_node);
    member.raft_node->start([&member] { member.ready = true; });
}

void Cluster::kill(const std::string& id) {
    auto& member = members_.at(id);
    bool ended = false;
    boost::asio::co_spawn(core_, member.links->stop(), [&ended](const std::exception_ptr&) { ended = true; });
    CHECK(until([&] { return ended; }));
    member.raft_node->stop(10s);
    core_.restart();
    core_.poll();  // runs the results of its disk thread
    members_.erase(id);
}

void Cluster::bootstrap(const std::vector<std::string>& ids) {
    consensus::Configuration configuration;
    for (const auto& id : ids) start(id);
    for (const auto& id : ids)
        configuration.servers.push_back({ServerId{id}, address(id), consensus::Suffrage::voter});
    REQUIRE(until([&] { return at(ids.front()).ready; }));
    at(ids.front()).raft_node->bootstrap(configuration, [](const auto& refusal) { CHECK_FALSE(refusal); });
    REQUIRE_FALSE(leader().empty());
}

void Cluster::run_for(std::chrono::milliseconds span) {
    const auto end = std::chrono::steady_clock::now() + span;
    (void)until([&] { return std::chrono::steady_clock::now() >= end; });
}

std::string Cluster::current_leader() {
    for (const auto& [id, member] : members_)
        if (member.raft_node->holds_lease()) return id;
    return {};
}

std::string Cluster::leader() {
    (void)until([&] { return !current_leader().empty(); });
    return current_leader();
}

std::string Cluster::follower() {
    const auto leader_name = leader();
    for (const auto& [id, member] : members_)
        if (id != leader_name && !member.failed) return id;
    return {};
}

bool Cluster::commit(const payload::Envelope& block) {
    const auto end = std::chrono::steady_clock::now() + 30s;
    while (std::chrono::steady_clock::now() < end) {
        const auto leader_name = leader();
        if (leader_name.empty()) return false;
        const Outcome outcome;
        at(leader_name).raft_node->append(block, outcome.done());
        if (!until([&] { return outcome.arrived(); })) return false;
        if (!outcome.good()) continue;
        acknowledged_.emplace(block.hash, block.number);
        return true;
    }
    return false;
}

bool Cluster::all_reach(std::uint64_t number) {
    return until([&] {
        for (const auto& [id, member] : members_) {
            const auto& head = member.raft_node->head().head();
            if (!member.failed && (!head || head->number != BlockNumber{number})) return false;
        }
        return true;
    });
}

std::string Cluster::change(consensus::Change change, const std::string& id, std::string where) {
    if (where.empty()) where = address(id);
    const auto answer = std::make_shared<std::optional<std::string>>();
    at(leader()).raft_node->change(
        change, ServerId{id}, where, LogIndex{},
        [answer](const Result<void, RequestError>& result) { *answer = result ? "ok" : result.error().text; });
    if (!until([&] { return answer->has_value(); })) return "no answer";
    return **answer;
}

std::vector<consensus::Entry> Cluster::log(const std::string& id) {
    std::vector<consensus::Entry> entries;
    const auto store = disk(id).open();
    for (const auto& facts : store->recovered().entries) entries.push_back(*store->read(facts.position.index));
    return entries;
}

std::optional<consensus::SnapshotMark> Cluster::snapshot(const std::string& id) {
    return disk(id).open()->recovered().snapshot;
}

bool Cluster::holds_all(const std::string& id) {
    return until([&] { return missing(id) == 0; });
}

std::size_t Cluster::missing(const std::string& id) {
    const auto store = disk(id).open();
    BlockNumber covered;
    if (store->recovered().snapshot) {
        const auto envelope = payload::envelope_from_ssz(*store->snapshot_payload());
        if (envelope) covered = envelope->number;
    }
    std::set<BlockHash> held;
    for (const auto& entry : log(id))
        if (const auto envelope = payload::envelope_from_ssz(entry.data)) held.insert(envelope->hash);
    std::size_t count = 0;
    for (const auto& [hash, number] : acknowledged_)
        if (number > covered && !held.contains(hash)) ++count;
    return count;
}

}  // namespace conductor::raft_node::test
