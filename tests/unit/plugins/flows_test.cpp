// Replays recorded flows of op-conductor with the control policy and the real plugins, and compares the
// requests to the nodes in order. Each additional or missing request must be listed in
// tests/data/differences.md.
#include <algorithm>
#include <map>

#include "core/lib/base/hex.hpp"
#include "tests/unit/control/support.hpp"
#include "tests/unit/plugins/driver_fixture.hpp"
#include "tests/unit/rpc/recordings.hpp"

namespace {

namespace ctl = conductor::control;
namespace ctl_test = conductor::control::test;
using conductor::BlockHash;
using conductor::BlockNumber;
using conductor::plugin::HttpCall;
using conductor::plugin::HttpError;
using conductor::plugin::HttpReply;
using conductor::plugin::Instance;
using conductor::plugin::json_slice;
using conductor::plugin::test::DriverFixture;
using conductor::plugin::test::raw;
using conductor::plugin::test::string_at;
using conductor::rpc::test::recorded_lines;

struct RecordedCall {
    double seconds{0};
    std::string method;
    std::string text;  ///< as ScriptedNodes::asked() writes it
    std::string params;
    HttpReply reply;
    bool matched{false};
};
/// The requests of one conductor in one flow.
using Recording = std::vector<RecordedCall>;

std::map<std::string, Recording> read_recordings() {
    std::map<std::string, Recording> recordings;
    for (const auto& line : recorded_lines("engine/flows.jsonl.gz")) {
        const auto link = line.need("link");
        if (link.starts_with("conductor-")) continue;
        const auto body = line.object("request")->need("body");
        const auto response = line.object("response");
        RecordedCall call;
        call.seconds = std::stod(std::string{line.raw("t")->raw});
        call.method = string_at(body, "/method");
        call.params = json_slice(body, "/params").value_or("-");
        call.text = (link.starts_with("cl-") ? "node " : "execution ") + call.method + " " + call.params;
        call.reply = {static_cast<int>(response->number("status")), response->bytes("body")};
        recordings[line.need("flow") + ", node " + link.substr(3)].push_back(std::move(call));
    }
    for (auto& [name, recording] : recordings)
        std::ranges::stable_sort(recording, {}, [](const RecordedCall& asked) { return asked.seconds; });
    return recordings;
}

BlockHash hash_in(const std::string& text) {
    const auto bytes = conductor::from_hex(text);
    REQUIRE(bytes.has_value());
    BlockHash hash;
    REQUIRE(bytes->size() == hash.bytes.size());
    std::ranges::copy(*bytes, hash.bytes.begin());
    return hash;
}
std::uint64_t number_in(const std::string& quantity) {
    return std::stoull(quantity, nullptr, 16);
}

/// A conductor with the real plugins, whose nodes return the recorded responses.
class FlowReplay {
public:
    explicit FlowReplay(Recording& recording)
        : recording_{recording},
          driver_{"driver-op-node", "io.conductord.op-node", {}},
          sync_{health("io.conductord.op-node-sync", {raw("unsafe_interval", "12s")})},
          peers_{health("io.conductord.op-node-peers", {})},
          loop_{initial_settings(recording), {}} {
        driver_.world.http->answer = [this](const HttpCall& call) { return answer(call); };
        if (recording.front().method == "admin_conductorEnabled") return;
        // If the first recorded action is a stop, the conductor was the active leader before.
        const auto action = std::ranges::find_if(recording, is_action);
        sequencing_ = action != recording.end() && action->method == "admin_stopSequencer";
        if (sequencing_) loop_.sequence();
    }
    ~FlowReplay() {
        driver_.world.close(*sync_);
        driver_.world.close(*peers_);
    }
    FlowReplay(const FlowReplay&) = delete;
    FlowReplay& operator=(const FlowReplay&) = delete;

    void run() {
        for (auto& next : recording_) {
            if (!next.matched) trigger(next);
            while (!next.matched && make_next_call()) {
            }
        }
        loop_.report_health(ctl_test::healthy_status());  // every round checks health, recorded or not
        while (make_next_call()) {
        }
    }
    [[nodiscard]] const std::vector<std::string>& asked() const { return asked_; }

private:
    static bool is_action(const RecordedCall& asked) {
        return asked.method == "admin_startSequencer" || asked.method == "admin_stopSequencer" ||
               asked.method == "admin_postUnsafePayload";
    }
    static ctl::PolicySettings initial_settings(const Recording& recording) {
        auto settings = ctl_test::settings();
        if (recording.front().method == "admin_conductorEnabled") settings.active = ctl::Active::unknown;
        return settings;
    }
    std::unique_ptr<Instance> health(const std::string& id, std::vector<conductor::config::TomlEntry> options) {
        auto check = driver_.world.make("health-op-node", id, std::move(options));
        REQUIRE(driver_.world.open(*check));
        return check;
    }

    conductor::Result<HttpReply, HttpError> answer(const HttpCall& call) {
        const auto method = string_at(call.body, "/method");
        asked_.push_back(std::string{call.endpoint} + " " + method + " " +
                         std::string{json_slice(call.body, "/params").value_or("-")});
        const auto found = std::ranges::find_if(recording_, [&](const RecordedCall& asked) {
            return !asked.matched && asked.text == asked_.back();
        });
        // conductord sends these requests more often, so the recorded response is used only in its turn.
        const bool frequent = method == "admin_sequencerActive" || method == "optimism_syncStatus";
        if (found != recording_.end() && (!frequent || &*found == next_)) {
            found->matched = true;
            return found->reply;
        }
        if (method != "admin_sequencerActive")
            return HttpError{HttpError::Kind::unreachable, "the recording has no such request here"};
        return HttpReply{
            200, std::string{R"({"jsonrpc":"2.0","id":1,"result":)"} + (sequencing_ ? "true}" : "false}")};
    }

    /// Triggers the event that caused the next recorded request.
    void trigger(const RecordedCall& next) {
        next_ = &next;
        if (next.method == "optimism_syncStatus") {
            (void)driver_.world.judge(*sync_);
        } else if (next.method == "opp2p_peerStats") {
            (void)driver_.world.judge(*peers_);
        } else if (next.method == "admin_conductorEnabled") {
            CHECK(*driver_.conductor_enabled());
        } else if (next.method == "admin_sequencerActive") {
            if (loop_.is_pending("active")) return;
            loop_.send(ctl::PauseRequest{ctl::OperatorRequestId{++operator_requests_}});
            if (next.reply.body.find("true") != std::string::npos && !loop_.policy.situation().leads)
                loop_.lead();
            loop_.send(ctl::ResumeRequest{ctl::OperatorRequestId{++operator_requests_}});
        } else if (next.method == "admin_stopSequencer") {
            loop_.follow();
        } else if (next.method != "optimism_rollupConfig" && !loop_.policy.situation().leads) {
            loop_.lead();
        }
    }

    /// The replicated head in this term: the block that the recording starts on or posts.
    ctl::Head replicated_head() const {
        const auto action = std::ranges::find_if(recording_, [](const RecordedCall& asked) {
            return !asked.matched && is_action(asked) && asked.method != "admin_stopSequencer";
        });
        REQUIRE(action != recording_.end());
        if (action->method == "admin_postUnsafePayload")
            return {BlockNumber{number_in(string_at(action->params, "/0/executionPayload/blockNumber"))},
                    hash_in(string_at(action->params, "/0/executionPayload/blockHash"))};
        const auto query = std::ranges::find_if(recording_, [](const RecordedCall& asked) {
            return !asked.matched && asked.text.starts_with("execution ");
        });
        REQUIRE(query != recording_.end());
        return {BlockNumber{number_in(string_at(query->reply.body, "/result/number"))},
                hash_in(string_at(action->params, "/0"))};
    }

    /// Executes the policy's oldest pending call. Returns false if there is none, or if the query of the head
    /// fails.
    bool make_next_call() {
        if (loop_.in_flight.empty()) return false;
        const auto action = loop_.in_flight.front();
        const auto name = std::string{ctl::name_of(action.task)};
        if (name == "confirm") {
            const auto head = replicated_head();
            loop_.confirm(head, head.number);
        } else if (name == "active") {
            sequencing_ = *driver_.active();
            loop_.answer(name, ctl::ActiveIs{sequencing_});
        } else if (name == "stop") {
            const auto stopped = driver_.stop();
            REQUIRE(stopped);
            CHECK(stopped->head.has_value());
            sequencing_ = false;
            loop_.answer(name, ctl::Done{false, stopped->head});
        } else if (name == "head") {
            const auto head = driver_.unsafe_head();
            if (!head) return false;
            loop_.answer(name, ctl::HeadIs{{head->number, head->hash}});
        } else if (name == "start") {
            REQUIRE(driver_.start(std::get<ctl::StartSequencer>(action.task).head));
            sequencing_ = true;
            loop_.answer(name, ctl::Done{});
        } else if (name == "post") {
            const auto posted = std::ranges::find(recording_, "admin_postUnsafePayload", &RecordedCall::method);
            REQUIRE(posted != recording_.end());
            REQUIRE(driver_.post(std::string{*json_slice(posted->params, "/0")}));
            loop_.answer(name, ctl::Done{});
        } else {
            FAIL("the recording has no such request: " << name);
        }
        return true;
    }

    Recording& recording_;
    DriverFixture driver_;
    std::unique_ptr<Instance> sync_, peers_;
    ctl_test::PolicyDriver loop_;
    std::vector<std::string> asked_;
    const RecordedCall* next_{nullptr};  ///< the next recorded request
    std::uint64_t operator_requests_{0};
    bool sequencing_{false};
};

/// `+ request` if only conductord sends it, `- request` if only the recording has it.
std::vector<std::string> difference(const std::vector<std::string>& actual,
                                    const std::vector<std::string>& expected) {
    std::vector<std::vector<std::size_t>> common(actual.size() + 1,
                                                 std::vector<std::size_t>(expected.size() + 1));
    for (std::size_t i = actual.size(); i-- > 0;)
        for (std::size_t j = expected.size(); j-- > 0;)
            common[i][j] = actual[i] == expected[j] ? common[i + 1][j + 1] + 1
                                                    : std::max(common[i + 1][j], common[i][j + 1]);
    std::vector<std::string> out;
    std::size_t i = 0;
    std::size_t j = 0;
    while (i < actual.size() || j < expected.size()) {
        const bool both = i < actual.size() && j < expected.size();
        if (both && actual[i] == expected[j]) {
            ++i, ++j;
        } else if (j == expected.size() || (both && common[i + 1][j] >= common[i][j + 1])) {
            out.push_back("+ " + actual[i++]);
        } else {
            out.push_back("- " + expected[j++]);
        }
    }
    return out;
}

}  // namespace

TEST_CASE("in each recorded flow conductord sends op-conductor's requests in the same order",
          "[plugins][recorded][flows]") {
    const auto admitted =
        conductor::rpc::test::admitted_differences("plugins: recorded flows in which ours ask more or less");
    std::size_t starts_and_stops = 0;
    std::size_t request_count = 0;
    auto recordings = read_recordings();
    for (auto& [name, recording] : recordings) {
        CAPTURE(name);
        FlowReplay replay{recording};
        replay.run();
        std::vector<std::string> expected;
        for (const auto& asked : recording) {
            expected.push_back(asked.text);
            if (asked.matched && asked.text.find("admin_st") != std::string::npos) ++starts_and_stops;
        }
        request_count += expected.size();
        for (const auto& differs : difference(replay.asked(), expected)) {
            const auto row = std::ranges::find_if(
                admitted, [&](const auto& one) { return one.covers(std::string_view{differs}.substr(2)); });
            INFO(differs);
            if (row == admitted.end()) {
                CHECK(false);
                continue;
            }
            row->used = true;
            CHECK(row->response == (differs[0] == '+' ? "more" : "less"));
        }
    }
    for (const auto& row : admitted) {
        INFO(row.cases);
        CHECK(row.used);
    }
    CHECK(recordings.size() > 40);
    CHECK(request_count > 500);
    CHECK(starts_and_stops > 25);
}
