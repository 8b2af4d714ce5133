// Asks all members of a cluster for their state at once. One address is enough: the others come from the
// responses. Works with op-conductor and in mixed clusters. Runs on the executor of the HTTP client.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <span>

#include "core/lib/http/client.hpp"
#include "core/lib/http/endpoint.hpp"
#include "core/tools/cluster_view/cluster.hpp"

namespace conductor::cluster_view {

/// Where a member is asked.
struct Contact {
    std::string id{};  ///< empty: the member's response tells
    http::Endpoint conductor{};
    std::optional<http::Endpoint> node{};  ///< its op-node; gives head and sequencing of an op-conductor
};

struct SurveyPlan {
    std::vector<Contact> contacts{};            ///< these win over the addresses that members report
    Duration timeout{std::chrono::seconds{2}};  ///< for one member
    std::shared_ptr<const TlsTrust> trust{};    ///< for reported https addresses; null: the system's
    bool discover{true};                        ///< false: only `contacts` are asked
    std::string cluster_id{};                   ///< of an earlier survey; the others are strangers
    /// For the members that the survey discovers: each gets the token only after it has shown its certificate.
    /// A contact brings its own in `conductor.member`.
    std::shared_ptr<const Live<http::OwnCredentials>> credentials{};
};

struct Survey {
    Cluster cluster{};
    std::map<std::string, Contact> contacts{};  ///< by id, for further calls
};

/// One question of a survey, and its response.
struct Query {
    Contact contact;
    Member member{};
};

/// Decides whom a survey asks, and what the responses mean. The caller does the asking. Pure.
class SurveyRounds {
public:
    explicit SurveyRounds(SurveyPlan plan);
    /// The queries of the next round; none if the survey is complete. The caller fills in each `member`.
    [[nodiscard]] std::span<Query> next();
    [[nodiscard]] Survey result();

private:
    SurveyPlan plan_;
    std::vector<Query> queries_;
    std::size_t done_{0};
    int round_{0};
};

/// A member that hears another one through Raft which has no report in `survey`. Null if there is none.
[[nodiscard]] const Contact* go_between(const Survey& survey);
/// Takes the reports that a member has gathered.
void add_relayed(Cluster& cluster, const std::vector<Report>& reports);

/// Asks in three rounds at most, each within the timeout, and then a go-between. A member that is dead, hangs
/// or is no conductor becomes a row with an error.
boost::asio::awaitable<Survey> survey(http::Client& client, SurveyPlan plan);
/// For the member of the first contact. It asks at their RPC ports only those that give no report through Raft.
/// Its `peers.rpc` may still name members that were removed, and these get no row.
boost::asio::awaitable<Cluster> survey_from_within(http::Client& client, SurveyPlan plan);
/// The same, if the caller has that member's result of `conductor_clusterStatus` already.
boost::asio::awaitable<Cluster> survey_from_within(http::Client& client, SurveyPlan plan,
                                                   std::vector<Report> reports);

}  // namespace conductor::cluster_view
