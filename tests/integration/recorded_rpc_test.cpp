// Sends each recorded request to a real conductord in the recorded state, on a new connection, and compares
// status, header and body with op-conductor's. Runs once with the defaults and once with compat=go.

#include <algorithm>
#include <catch2/catch.hpp>
#include <map>
#include <set>

#include "tests/integration/corpus.hpp"
#include "tests/integration/recorded_hosts.hpp"

using namespace conductor;
using namespace conductor::test;
using namespace std::chrono_literals;
using rpc::test::Line;

namespace {

/// Cases that need more than a leader and a follower, each with the missing part.
const std::map<std::string, std::string> beyond_one_node{
    {"okx/conductor_addServerAsVoter of a voter again", "a voter that votes"},
    {"base/conductor_addServerAsVoter of a voter again", "a voter that votes"},
    {"okx/conductor_transferLeader", "another voter"},
    {"base/conductor_transferLeader", "another voter"},
    {"base/optimism_rollupConfig()", "a consensus node of that fork: one member more"},
    {"okx/conductor_transferLeaderToServer known id, wrong address #2", "another voter"},
    {"okx/conductor_transferLeaderToServer #2", "another voter"},
};

bool needs_others(const std::string& full, const Line& line, std::set<std::string>& left_out) {
    if (beyond_one_node.contains(full)) left_out.insert(full);
    return beyond_one_node.contains(full) || line.need("state") == "leader, quorum lost a moment ago";
}

std::vector<Line> one_or_several(const Line& line, const std::string& one, const std::string& several) {
    if (line.raw(several)) return line.objects(several);
    if (!line.raw(one)) return {};
    return {*line.object(one)};
}

struct Replay {
    DivergenceTable& divergences;
    std::size_t column;
    int compared{0};

    void check_case(const RecordedCase& recorded, const NormalizedResponse& actual,
                    const NormalizedResponse& expected) {
        ++compared;
        const auto wrong = divergences.check_case(recorded, column, summary(actual), !(actual == expected));
        INFO("ours   " << actual << "\n theirs " << expected);
        CHECK(wrong == "");
    }

    void play(RecordedHosts& hosts, const std::string& flavour, const Line& line) {
        const RecordedCase recorded{flavour, line.need("state"), line.need("name")};
        INFO(flavour << "/" << recorded.state << "/" << recorded.name);
        if (RecordedHosts::phase(line) == 4) return after_stop(hosts, recorded);
        auto& host = hosts.host_for(line);
        const auto version = host.ask("health_status");
        rpc::test::RawClient client{host.daemon().port()};
        std::string sent;
        for (const auto& request : one_or_several(line, "request", "requests")) sent += hosts.bytes(request);
        (void)client.send(sent);  // the server may respond and close before everything is sent
        if (recorded.name.find("end of stream") != std::string::npos) client.end_sending();

        bool same = true;
        for (const auto& response : one_or_several(line, "response", "responses")) {
            const auto answer = client.receive(sent.starts_with("HEAD "));
            CHECK(answer.has_value());
            if (!answer) return;
            const auto actual = comparable(*answer, version.substr(1, version.size() - 2));
            const auto expected = comparable(response, flavour == "okx" ? "v1.19.0" : "untagged");
            check_case(recorded, actual, expected);
            same = same && actual == expected;
        }
        if (!same) return;
        if (line.text("then") == "server closed the connection") CHECK(client.closed_within(2s));
        if (recorded.name.ends_with("http: TLS hello")) {  // docs/design/differences.md
            const auto refusal = client.receive();
            CHECK((refusal && refusal->status == 400));
            return;
        }
        if (line.text("then") == "timeout") CHECK_FALSE(client.closed_within(100ms));
    }

    void after_stop(RecordedHosts& hosts, const RecordedCase& recorded) {
        const auto code = hosts.follower().daemon().process().wait(time_limit);
        const auto refused = !hosts.follower().daemon().client()->get("/healthz").has_value();
        CHECK(refused);
        check_case(recorded, {0, {}, code ? "exit " + std::to_string(*code) : "process alive"},
                   {0, {}, "process alive"});
    }
};

int replay(DivergenceTable& divergences, std::size_t column, const std::string& compat) {
    Replay replay{divergences, column};
    std::set<std::string> left_out;
    for (const std::string flavour : {"okx", "base"}) {
        RecordedHosts hosts{flavour, compat};
        REQUIRE(hosts.start() == "");
        auto lines = rpc::test::recorded_lines("rpc/" + flavour + ".jsonl.gz");
        std::ranges::stable_sort(lines, {}, RecordedHosts::phase);
        int phase = 0;
        for (const auto& line : lines) {
            if (needs_others(flavour + "/" + line.need("name"), line, left_out)) continue;
            for (; phase < RecordedHosts::phase(line); ++phase) hosts.change_to(phase + 1);
            replay.play(hosts, flavour, line);
        }
    }
    CHECK(left_out.size() == beyond_one_node.size());
    return replay.compared;
}

}  // namespace

TEST_CASE("the daemon's responses match the recordings, except for the documented differences",
          "[corpus][rpc][S-50][S-74]") {
    DivergenceTable divergences{"daemon: recorded requests that are answered differently"};
    CHECK(replay(divergences, 0, "none") > 820);
    CHECK(replay(divergences, 1, "go") > 820);
    CHECK(divergences.unused() == std::vector<std::string>{});
}
