#include "core/daemon/security/public_watch.hpp"

#include <algorithm>
#include <boost/asio/as_tuple.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <utility>

#include "core/lib/http/url.hpp"
#include "core/lib/runtime/clock.hpp"
#include "core/lib/runtime/deadline.hpp"
#include "core/lib/runtime/listener.hpp"
#include "core/lib/runtime/resolver.hpp"
#include "core/raft/transport/dial.hpp"

namespace conductor::daemon {

namespace asio = boost::asio;
using namespace std::chrono_literals;

namespace {

constexpr auto tick = 250ms;
constexpr auto lookup_interval = 5s;
constexpr auto failed_lookup_interval = 1s;
constexpr auto lookup_limit = 2s;
/// Longer than an ordinary election.
constexpr auto leaderless_limit = 3s;
constexpr Duration private_call_counts_for = 10s;

constinit LookupBudget lookups{4};

std::string host_of_address(const std::string& address) {
    return transport::split_address(address).value_or(transport::HostPort{}).host;
}

std::string host_of_url(const std::string& text) {
    const auto url = http::is_tls_url(text) ? http::read_tls_url(text) : http::read_url(text);
    return url ? url->host : "";
}

/// Empty after a failure.
asio::awaitable<Addresses> addresses_of_name(std::string host) {
    const auto found = co_await resolve_with_budget(lookups, std::move(host), 0);
    Addresses addresses;
    if (!found) co_return addresses;
    for (const auto& endpoint : *found) addresses.push_back(endpoint.address());
    co_return addresses;
}

}  // namespace

void PublicWatch::Place::found(Addresses latest) {
    addresses = std::move(latest);
    std::ranges::transform(addresses, addresses.begin(), unmap_ipv4);
    resolves = true;
    due = now() + lookup_interval;
    own = std::ranges::all_of(addresses, is_own_address);
    public_address = !std::ranges::all_of(addresses, in_private_range);
    Addresses sources;
    for (const auto& address : addresses)
        if (const auto source = own ? std::nullopt : source_towards(address)) sources.push_back(*source);
    if (!sources.empty()) public_source = !std::ranges::all_of(sources, in_private_range);
}

PublicWatch::PublicWatch(asio::io_context& core, const config::Settings& settings,
                         const control::RaftView& cluster)
    : settings_{settings}, cluster_{cluster}, timer_{core} {}

void PublicWatch::follow(const member::Member& member, std::function<std::optional<Duration>()> block_time) {
    member_ = &member;
    block_time_ = std::move(block_time);
}

void PublicWatch::apply(const config::Resolved& values) {
    const auto port = [&](const std::string& option, std::string_view strict) {
        if (values.text(option) == strict) return Port{true, ""};
        if (values.given(option) && values.text(option) == "off") return Port{false, option + " is set to off"};
        return Port{false, settings_.compat_go ? "compat is go" : ""};
    };
    rpc_ = port("auth.mode", "enforce");
    raft_ = port("tls.mode", "require");
    if (!std::exchange(started_, true)) {
        led_ = now();
        tasks_.spawn(timer_.get_executor(), watch());
    }
    update();
}

asio::awaitable<void> PublicWatch::stop() {
    stopped_ = true;
    return tasks_.stop();
}

// A member that catches up has an old membership, which may lack itself and its leader.
std::vector<PublicWatch::Party> PublicWatch::parties(const control::MembershipView& membership) const {
    std::vector<Party> all;
    const auto add_member = [&](const std::string& id, const std::string& address) {
        all.push_back(
            {id == settings_.raft.server_id ? Kind::self : Kind::member, id, host_of_address(address)});
    };
    for (const auto& server : membership.servers) add_member(server.id.text(), server.address);
    if (!settings_.consensus.advertised.empty())
        add_member(settings_.raft.server_id, settings_.consensus.advertised);
    if (const auto leader = cluster_.leader(); !host_of_address(leader.address).empty())
        add_member(leader.id.text(), leader.address);
    if (!settings_.witness) all.push_back({Kind::node, "the node", host_of_url(settings_.node.url)});
    for (const auto& peer : settings_.peers.rpc) all.push_back({Kind::listed, peer.id, host_of_url(peer.url)});
    return all;
}

// Behind NAT a party calls from another address than the one at which it listens. So these signs only open a
// port at once, and their absence proves nothing.
std::string PublicWatch::doubt_about(const Party& party, const std::vector<Party>& all) const {
    const auto known = places_.find(party.host);
    if (known == places_.end()) return "the address of " + party.name + " is unknown";
    const auto& place = known->second;
    if (!place.resolves) return "the host name of " + party.name + " does not resolve";
    if (place.own) return {};
    if (place.public_address) return party.name + " has a public address";
    // Such as a Kubernetes Service with a private address, in front of a pod with a public one.
    if (place.public_source) return "this host calls " + party.name + " from a public address";
    // Other hosts may reach a public address through NAT, even if they have private ones.
    const bool public_self = std::ranges::any_of(all, [&](const Party& self) {
        return self.kind == Kind::self && places_.contains(self.host) && places_.at(self.host).public_address;
    });
    return public_self ? settings_.raft.server_id + " has a public address" : "";
}

// Two members that refuse each other would take each other for down, so the word of a third one counts too.
std::set<std::string> PublicWatch::members_that_are_up() const {
    std::set<std::string> ids;
    if (member_ == nullptr) return ids;
    for (const auto& row : member_->peers().rows) {
        if (row.known) ids.insert(row.member.id.text());
        for (const auto& id : row.status.successors) ids.insert(id.text());
    }
    return ids;
}

// Members poll each other over the Raft port. One that is up and makes no private call would be refused at the
// next election. One that is down makes no call either, which must not open the port.
std::string PublicWatch::judge_members(const std::vector<Party>& all, MemberEvidence& evidence) {
    const auto span = std::max(private_call_counts_for, 2 * settings_.values.duration("peers.poll-interval"));
    const auto up = members_that_are_up();
    std::erase_if(uptimes_, [&](const auto& entry) { return now() - entry.second.until > span; });
    std::set<std::string> ids;
    std::string why;
    for (const auto& party : all) {
        if (party.kind != Kind::member) continue;
        const auto& id = *ids.insert(party.name).first;
        if (up.contains(id)) uptimes_.try_emplace(id, Uptime{now(), {}}).first->second.until = now();
        const auto calls = evidence.calls_of(id);
        if (!why.empty() || (calls.private_at && now() - *calls.private_at < span)) continue;
        // A member that has just come up, or whose first poll is not due yet, has had no time to call.
        const bool should_have_called =
            up.contains(id) && (calls.last_was_public || now() - uptimes_.at(id).from >= span);
        why = doubt_about(party, all);
        if (why.empty() && (should_have_called || id == cluster_.leader().id.text()))
            why = id + " does not call it from a private address";
    }
    evidence.watch(ids);
    return why;
}

// A leader whose block timeout has expired and which has no successor begins anew. Otherwise a node that
// changes its address while it sequences would be refused for good.
void PublicWatch::judge_sequencer(CommitEvidence& evidence) {
    if (member_ == nullptr) return;
    const auto& policy = member_->loop().policy();
    const auto& situation = policy.situation();
    std::optional<Turn> turn;
    if (situation.leads && situation.sequencing())
        turn = {situation.term, policy.block_watch().gave_up_in(now()) == situation.term};
    if (std::exchange(turn_, turn) == turn) return;
    evidence.expect_by(turn ? std::optional{now() + control::first_commit_due(block_time_())} : std::nullopt);
}

void PublicWatch::update() {
    if (stopped_) return;
    const auto membership = cluster_.membership();
    const auto all =
        rpc_.judges_addresses() || raft_.judges_addresses() ? parties(membership) : std::vector<Party>{};
    std::erase_if(places_,
                  [&](const auto& place) { return std::ranges::count(all, place.first, &Party::host) == 0; });
    PublicAccess access{.commits = access_->get()->commits, .raft_calls = access_->get()->raft_calls};
    for (const auto& party : all) {
        if (party.host.empty()) continue;
        const auto [entry, added] = places_.try_emplace(party.host);
        auto& place = entry->second;
        boost::system::error_code is_name;
        const auto literal = asio::ip::make_address(party.host, is_name);
        if (!is_name && now() >= place.due) place.found({literal});
        if (is_name && added) timer_.cancel();
        if (party.kind != Kind::node)
            access.members.insert(access.members.end(), place.addresses.begin(), place.addresses.end());
    }
    // A standby's node makes no call that shows its address. So the doubt about any party counts for it.
    node_doubt_.clear();
    for (const auto& party : all)
        if (node_doubt_.empty() && party.kind != Kind::listed) node_doubt_ = doubt_about(party, all);
    judge_sequencer(*access.commits);
    raft_open_ = judge_members(all, *access.raft_calls);
    // While this member was away, a member with a public address may have been added, and may lead now. Only
    // that leader can tell it so.
    const bool in_cluster = !membership.servers.empty();
    if (!cluster_.leader().id.empty()) led_ = now();
    if (raft_open_.empty() && in_cluster && now() - led_ > leaderless_limit) raft_open_ = "it knows no leader";

    access.changes = !rpc_.judges_addresses();
    access.node_calls = access.changes || !in_cluster || !node_doubt_.empty();
    // `raft.allow-cidr` is the operator's own list of the networks that may call.
    access.raft =
        !raft_.judges_addresses() || !in_cluster || !raft_open_.empty() || !settings_.raft.allow_cidr.empty();
    access_->set(std::move(access));
}

std::map<std::string, std::string> PublicWatch::why_open() const {
    std::map<std::string, std::string> ports;
    const auto rpc_open = node_doubt_.empty() ? access_->get()->commits->why_open(now()) : node_doubt_;
    if (!rpc_.strict) ports["rpc"] = rpc_.judges_addresses() ? rpc_open : rpc_.opened_by;
    if (!raft_.strict && settings_.raft.allow_cidr.empty())
        ports["raft"] = raft_.judges_addresses() ? raft_open_ : raft_.opened_by;
    return ports;
}

asio::awaitable<void> PublicWatch::watch() {
    while (!stopped_) {
        update();
        const auto next =
            std::ranges::min_element(places_, {}, [](const auto& place) { return place.second.due; });
        if (next != places_.end() && next->second.due <= now()) {
            auto asking = look_up(next->first);
            co_await std::move(asking);
            continue;
        }
        timer_.expires_after(tick);
        co_await timer_.async_wait(asio::as_tuple(asio::use_awaitable));
    }
}

asio::awaitable<void> PublicWatch::look_up(std::string host) {
    auto asking = addresses_of_name(host);
    const auto answer = co_await within(lookup_limit, std::move(asking));
    const auto entry = places_.find(host);
    if (entry == places_.end()) co_return;
    auto& place = entry->second;
    if (!answer || answer->empty()) {
        place.resolves = false;
        place.due = now() + failed_lookup_interval;
        co_return;
    }
    place.found(*answer);
}

}  // namespace conductor::daemon
