// The input is a JSON array with the answers of members, in the order in which a survey asks them. A report or
// a status must survive being written and read again. The diagnosis, the status page and the problem feed must
// take any reports, and no text of a member may reach a terminal or a browser unescaped.
#include <algorithm>
#include <array>

#include "core/conductor/peer_status/membership_query.hpp"
#include "core/conductor/peer_status/status_json.hpp"
#include "core/lib/base/check.hpp"
#include "core/lib/base/json_view.hpp"
#include "core/lib/base/text.hpp"
#include "core/lib/http/jsonrpc_client.hpp"
#include "core/tools/cluster_view/history.hpp"
#include "core/tools/cluster_view/problem_feed.hpp"
#include "core/tools/cluster_view/status_page.hpp"
#include "core/tools/cluster_view/survey.hpp"

using namespace conductor;
using namespace conductor::cluster_view;

namespace {

constexpr std::int64_t now_ms = 1'800'000'000'000;

void check_readers(std::string_view answer) {
    (void)http::read_rpc_answer(answer, 1);
    const auto membership = peer_status::read_membership(answer, ServerId{"a"}, {"a:1"});
    if (membership == peer_status::MembershipAnswer::listed)
        CONDUCTOR_CHECK(!json::View::parse(answer)["servers"].elements().empty());
    // The writer omits some facts if others are unknown, so the texts are compared.
    if (const auto status = peer_status::read_status(answer)) {
        const auto written = peer_status::status_json(*status);
        const auto again = peer_status::read_status(written);
        CONDUCTOR_CHECK(again && peer_status::status_json(*again) == written);
    }
}

/// A number stands for one of the ways in which a member gives no report.
Member member_of(const json::View& answer) {
    constexpr std::array causes{NoReport::other, NoReport::timed_out, NoReport::no_route,
                                NoReport::no_conductor, NoReport::locked};
    if (auto report = read_report(answer.raw())) return {.conductord = true, .report = std::move(report)};
    return {.error = "no report", .cause = causes[answer.u64().value_or(0) % causes.size()]};
}

/// Nothing is sent: `members` has the responses. Those that are left over come through another member.
Cluster surveyed(const std::vector<Member>& members) {
    SurveyRounds rounds{{.contacts = {{.conductor = *http::read_endpoint("http://first.invalid:8547", "")}}}};
    auto next = members.begin();
    for (auto queries = rounds.next(); !queries.empty(); queries = rounds.next())
        for (auto& query : queries) query.member = next == members.end() ? member_of({}) : *next++;
    auto survey = rounds.result();
    (void)go_between(survey);
    std::vector<Report> relayed;
    for (; next != members.end(); ++next)
        if (next->report) relayed.push_back(*next->report);
    add_relayed(survey.cluster, relayed);
    return std::move(survey.cluster);
}

void check_printable(std::string_view text) {
    CONDUCTOR_CHECK(std::ranges::none_of(text, [](unsigned char c) { return c < 0x20 || c == 0x7f; }));
}

void check_feed(const Cluster& cluster, const std::vector<Problem>& problems) {
    ProblemFeed feed{cluster.members.front().id, {.name = "chat"}};
    const std::vector<Problem> none;
    Instant now{};
    // The problems last long enough to be told, stay away long enough to end, and return.
    for (int look = 0; look < 16; ++look, now += std::chrono::seconds{5})
        for (const auto& post : feed.look(now, now_ms, cluster, look >= 6 && look < 10 ? none : problems)) {
            CONDUCTOR_CHECK(!post.parts.empty());
            feed.settled(now, now_ms, post, Delivery::done);
        }
}

void check_views(const Cluster& cluster) {
    const auto problems = diagnose(cluster);
    CONDUCTOR_CHECK(std::ranges::is_partitioned(problems, &Problem::critical));
    for (const auto& problem : problems) {
        CONDUCTOR_CHECK(kind_of(problem.code).allows(problem.critical) && !problem.text.empty() &&
                        !problem.fix.empty());
        check_printable(problem.text);
        check_printable(problem.fix);
    }
    for (const auto& event : history(cluster)) check_printable(describe(event));
    // The seeds and the mutator put this tag into texts. The page has none of that name.
    CONDUCTOR_CHECK(status_page(cluster, "a", now_ms).find("<x") == std::string::npos);
    check_feed(cluster, problems);
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    const std::string_view input{reinterpret_cast<const char*>(data), size};
    std::vector<Member> members;
    for (const auto& answer : json::View::parse(input).elements()) {
        check_readers(answer.raw());
        members.push_back(member_of(answer));
    }
    if (members.empty()) return 0;
    // A written report has all keys and is slow to read, so each input checks only one.
    if (const auto& report = members[size % members.size()].report)
        CONDUCTOR_CHECK(read_report(to_json(*report)) == report);
    // For each such URL, the survey would load the system's certificates.
    if (text::lower(input).find("https") == std::string::npos) check_views(surveyed(members));
    return 0;
}
