#include "core/tools/cluster_view/survey.hpp"

#include <algorithm>
#include <boost/asio/co_spawn.hpp>
#include <boost/asio/deferred.hpp>
#include <boost/asio/experimental/parallel_group.hpp>
#include <boost/asio/this_coro.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <span>

#include "core/lib/base/masked_url.hpp"
#include "core/tools/cluster_view/kinship.hpp"
#include "core/tools/cluster_view/member_query.hpp"

namespace conductor::cluster_view {

namespace {

namespace asio = boost::asio;

// The given contacts, the members that they list, and the members that only the leader lists yet.
constexpr int most_rounds = 3;
constexpr std::size_t most_queries = 64;
constexpr Duration time_to_gather = std::chrono::seconds{1};

using Queries = std::vector<Query>;

const Report* report_of(const std::string& id, const std::vector<Report>& reports) {
    const auto found = std::ranges::find(reports, id, &Report::id);
    return found == reports.end() ? nullptr : &*found;
}

/// Does not ask the members whose reports are `known`.
asio::awaitable<void> run_at_once(http::Client& client, std::span<Query> queries, Duration timeout,
                                  const std::vector<Report>& known) {
    const auto executor = co_await asio::this_coro::executor;
    const auto prepare = [&](Query& query) {
        return asio::co_spawn(executor, query_member(client, query.contact, timeout, query.member),
                              asio::deferred);
    };
    std::vector<decltype(prepare(queries.front()))> operations;
    operations.reserve(queries.size());
    for (auto& query : queries) {
        if (const auto* report = report_of(query.contact.id, known)) {
            query.member.report = *report;
            query.member.conductord = true;
        } else {
            operations.push_back(prepare(query));
        }
    }
    if (operations.empty()) co_return;
    auto group = asio::experimental::make_parallel_group(std::move(operations));
    const asio::experimental::wait_for_all all;
    const auto [order, failures] = co_await group.async_wait(all, asio::use_awaitable);
    for (const auto& failure : failures)
        if (failure) std::rethrow_exception(failure);
}

std::string raft_host(const Server& server) {
    return server.address.substr(0, server.address.rfind(':'));
}

// The URL that the members report for `id`. It ends with the mask if none of them has one without a path.
std::string listed_url(const std::string& id, const Queries& queries) {
    std::string url;
    for (const auto& query : queries) {
        if (!query.member.report) continue;
        for (const auto& listed : query.member.report->servers)
            if (listed.id == id && !listed.rpc.empty() && (url.empty() || url.ends_with(url_mask)))
                url = listed.rpc;
    }
    return url;
}

// If no member reports the URL, the server is assumed to use the RPC port of `source` on its Raft host. That
// cannot hold for two servers on one host. The credentials in a URL never go to such an address.
std::string rpc_url(const Server& server, const Query& source, const Queries& queries) {
    if (auto url = listed_url(server.id, queries); !url.empty()) return url;
    if (std::ranges::count(source.member.report->servers, raft_host(server), raft_host) > 1) return {};
    const auto& known = source.contact.conductor;
    return (known.trust ? "https://" : "http://") + raft_host(server) + ":" + std::to_string(known.url.port);
}

Queries::iterator find_query(Queries& queries, const std::string& id) {
    return std::ranges::find_if(queries, [&](const Query& query) { return query.contact.id == id; });
}

void add_listed_members(Queries& queries, const SurveyPlan& plan) {
    auto kin = queries;  // a copy, because `queries` grows, and a later response may change the choice
    set_strangers_apart(kin, plan.cluster_id);
    const auto* best = best_informed(kin);
    if (best == nullptr) return;
    const auto& source = *best;
    for (const auto& server : source.member.report->servers) {
        if (queries.size() >= most_queries || find_query(queries, server.id) != queries.end()) continue;
        auto endpoint = http::read_endpoint(rpc_url(server, source, kin), "");
        if (!endpoint) continue;
        if (endpoint->trust && plan.trust) endpoint->trust = plan.trust;
        endpoint->member = {.credentials = plan.credentials, .id = server.id, .named = false};
        // A follower that runs op-conductor does not tell its id. Its address does.
        const auto same = std::ranges::find_if(queries, [&](const Query& query) {
            return query.contact.id.empty() && query.contact.conductor.shown() == endpoint->shown();
        });
        if (same != queries.end()) {
            same->contact.id = server.id;
        } else if (!endpoint->url.target.ends_with(url_mask)) {
            queries.push_back({{server.id, std::move(*endpoint), std::nullopt}});
        }
    }
}

Member& add_row(Survey& out, const Query& query) {
    auto& member = out.cluster.members.emplace_back(query.member);
    member.rpc = query.contact.conductor.shown();
    member.id = query.contact.id.empty() ? member.rpc : query.contact.id;
    if (member.report) member.address = member.report->address;
    out.contacts.emplace(member.id, query.contact);
    return member;
}

bool hears(const Member& member, const std::string& id) {
    return member.report && member.conductord &&
           std::ranges::count(member.report->servers, id, &Server::id) > 0 &&
           std::ranges::count(member.report->peers.unknown, id) == 0;
}

// A caller that a member refuses must not get that member's report from another one.
bool may_be_relayed(const Member& member) {
    return member.listed && !member.report && !member.locked() && !member.foreign;
}

// A member gives no report through Raft to a caller whose token it does not know. With a private RPC port it
// looks dead from another host, and the advice for a lost majority would fork the chain.
void explain_loopback(Cluster& cluster) {
    for (auto& member : cluster.members) {
        const auto knows_why = [&](const Member& other) {
            return hears(other, member.id) && std::ranges::count(other.report->peers.loopback, member.id) > 0;
        };
        if (!may_be_relayed(member) || std::ranges::none_of(cluster.members, knows_why)) continue;
        member.cause = NoReport::locked;
        member.error = "its RPC port listens on loopback only";
        member.unlock =
            "Failover does not need that port. To see and command all members from one host, set rpc.addr.";
    }
}

Survey assemble(Queries& queries) {
    Survey out;
    if (const auto* best = best_informed(queries)) {
        out.cluster.version = best->member.report->membership_version;
        for (const auto& server : best->member.report->servers) {
            const auto query = find_query(queries, server.id);
            auto& member = query != queries.end() ? add_row(out, *query) : out.cluster.members.emplace_back();
            if (query == queries.end()) member.error = "its RPC address is unknown";
            if (query == queries.end() && listed_url(server.id, queries).ends_with(url_mask)) {
                member.error = "its URL has a path, which members do not disclose because it may be secret";
                member.cause = NoReport::secret_path;
            }
            member.id = server.id;
            member.address = server.address;
            member.listed = true;
            member.voter = server.voter;
        }
    }
    const bool any_listed_responds = out.cluster.responding_voters() > 0;
    for (const auto& query : queries) {
        // A contact that is still without an id is one of the listed members under another address.
        const bool has_row =
            query.contact.id.empty() ? any_listed_responds : out.cluster.find(query.contact.id) != nullptr;
        if (!has_row) add_row(out, query);
    }
    return out;
}

// An address can lead to another conductor than the one that is expected there.
void take_response(Query& query) {
    auto& member = query.member;
    if (!member.report) return;
    if (query.contact.id.empty()) query.contact.id = member.report->id;
    if (member.report->id == query.contact.id) return;
    member.error = "the conductor at this address has the id " + printable(member.report->id);
    member.cause = NoReport::other_id;
    member.found_id = member.report->id;
    member.report.reset();
}

asio::awaitable<Survey> ask_in_rounds(http::Client& client, SurveyPlan plan, const std::vector<Report>& known) {
    const auto timeout = plan.timeout;
    SurveyRounds rounds{std::move(plan)};
    for (auto waiting = rounds.next(); !waiting.empty(); waiting = rounds.next())
        co_await run_at_once(client, waiting, timeout, known);
    co_return rounds.result();
}

}  // namespace

SurveyRounds::SurveyRounds(SurveyPlan plan) : plan_{std::move(plan)} {
    queries_.reserve(plan_.contacts.size());
    for (const auto& contact : plan_.contacts) queries_.push_back({contact});
}

std::span<Query> SurveyRounds::next() {
    if (round_ > 0) {
        for (; done_ < queries_.size(); ++done_) take_response(queries_[done_]);
        if (plan_.discover && round_ < most_rounds) add_listed_members(queries_, plan_);
    }
    ++round_;
    return std::span{queries_}.subspan(done_);
}

Survey SurveyRounds::result() {
    auto id = set_strangers_apart(queries_, plan_.cluster_id);
    auto out = assemble(queries_);
    out.cluster.cluster_id = std::move(id);
    return out;
}

const Contact* go_between(const Survey& survey) {
    const auto& members = survey.cluster.members;
    const Contact* best = nullptr;
    std::ptrdiff_t most = 0;
    for (const auto& source : members) {
        const auto heard = std::ranges::count_if(
            members, [&](const Member& other) { return may_be_relayed(other) && hears(source, other.id); });
        if (heard <= most) continue;
        most = heard;
        best = &survey.contacts.at(source.id);
    }
    return best;
}

// The direct reports are replaced too. They are older by a timeout, and their nodes would seem to be behind.
void add_relayed(Cluster& cluster, const std::vector<Report>& reports) {
    for (auto& member : cluster.members) {
        const auto* report = report_of(member.id, reports);
        if (report == nullptr || !(member.report || may_be_relayed(member))) continue;
        if (!member.report) member.rpc_error = std::exchange(member.error, {});
        member.report = *report;
        member.conductord = true;
    }
}

asio::awaitable<Survey> survey(http::Client& client, SurveyPlan plan) {
    const auto timeout = plan.timeout;
    const bool discover = plan.discover;
    const std::vector<Report> none;
    auto found = co_await ask_in_rounds(client, std::move(plan), none);
    if (const auto* source = discover ? go_between(found) : nullptr) {
        const auto reports = co_await query_cluster(client, *source, std::max(timeout, time_to_gather));
        add_relayed(found.cluster, reports);
    }
    explain_loopback(found.cluster);
    co_return found;
}

asio::awaitable<Cluster> survey_from_within(http::Client& client, SurveyPlan plan) {
    auto reports = co_await query_cluster(client, plan.contacts.front(), plan.timeout);
    auto cluster = co_await survey_from_within(client, std::move(plan), std::move(reports));
    co_return cluster;
}

asio::awaitable<Cluster> survey_from_within(http::Client& client, SurveyPlan plan,
                                            std::vector<Report> reports) {
    auto found = co_await ask_in_rounds(client, std::move(plan), reports);
    add_relayed(found.cluster, reports);
    explain_loopback(found.cluster);
    std::erase_if(found.cluster.members, [](const Member& member) { return !member.listed && !member.report; });
    co_return std::move(found.cluster);
}

}  // namespace conductor::cluster_view
