// Replays the recorded requests that need only one member, and compares status, header order and body with
// op-conductor's responses. A difference fails unless tests/data/differences.md lists it.
#include <algorithm>
#include <catch2/catch.hpp>
#include <map>
#include <sstream>

#include "core/conductor/rpc/jsonrpc_frame.hpp"
#include "tests/unit/rpc/fixture.hpp"
#include "tests/unit/rpc/raw_client.hpp"
#include "tests/unit/rpc/recordings.hpp"

using namespace conductor;
using namespace conductor::rpc;
using namespace conductor::rpc::test;
using namespace std::chrono_literals;

namespace {

using Fields = std::vector<std::pair<std::string, std::string>>;

struct Response {
    int status{0};
    Fields fields;  ///< sorted, without the framing and the value of Date
    std::string body;
    friend bool operator==(const Response&, const Response&) = default;
};

std::ostream& operator<<(std::ostream& out, const Response& got) {
    out << got.status;
    for (const auto& [name, value] : got.fields) out << " [" << name << ": " << value << "]";
    return out << " " << got.body.substr(0, 400);
}

void clear_variable_fields(Response& got) {
    std::erase_if(got.fields, [](const auto& field) {
        return field.first == "Content-Length" || field.first == "Transfer-Encoding";
    });
    for (auto& [name, value] : got.fields)
        if (name == "Date") value.clear();
    std::ranges::sort(got.fields);
}

Response from_server(const RawAnswer& answer) {
    Response got{answer.status, answer.fields, answer.body};
    if (answer.field("Content-Encoding") && !answer.body.empty()) got.body = gunzip(answer.body);
    clear_variable_fields(got);
    return got;
}

Response from_recording(const Line& response) {
    Response got{static_cast<int>(response.number("status")), response.headers(), response.bytes("body")};
    clear_variable_fields(got);
    return got;
}

// A response in the notation of tests/data/differences.md.
std::string summary(const Response& got) {
    auto text = std::to_string(got.status);
    const auto frame = json::first_value(got.body);
    if (!frame || frame->kind != json::Kind::object) return text;
    const Line line{std::string{frame->raw}};
    if (const auto error = line.object("error"))
        text += " " + std::string{error->raw("code")->raw} + " " + error->need("message");
    if (line.raw("result")) text += " " + std::string{line.raw("result")->raw};
    return text;
}

bool starts_with_any(std::string_view name, std::initializer_list<std::string_view> beginnings) {
    return std::ranges::any_of(beginnings, [&](auto beginning) { return name.starts_with(beginning); });
}

// True if the case needs no second member. The test doubles return the recorded outcomes.
bool needs_only_one_member(const Line& line) {
    const auto name = line.need("name");
    if (name == "connecting after conductor_stop" || line.need("state") == "stopped") return false;
    if (starts_with_any(name, {"protocol",
                               "batch",
                               "http:",
                               "healthz",
                               "websocket",
                               "binary:",
                               "absent:",
                               "conductor_active",
                               "conductor_paused",
                               "conductor_stopped",
                               "conductor_sequencerHealthy",
                               "conductor_leader",
                               "conductor_clusterMembership",
                               "conductor_commitUnsafePayload",
                               "health_status",
                               "rpc_modules",
                               "eth_",
                               "miner_",
                               "optimism_",
                               "admin_sequencerActive"}))
        return true;
    // Three cases cannot be compared. Base's fork has no demoteVoter. op-conductor closes the server before it
    // responds to conductor_stop. One recording has the name of a DNS server replaced, but the original length.
    const bool excluded = (name.starts_with("conductor_demoteVoter") && line.need("flavour") == "base") ||
                          name == "conductor_stop" || name.ends_with("unknown name");
    return name.starts_with("conductor_") && !excluded;
}

void imitate_recording(FakeMemberState& member, const Line& line) {
    const auto state = line.need("state");
    member.leads_ = state.starts_with("leader");
    member.overridden_ = state.find("overridden") != std::string::npos;
    member.paused_ = state.find("paused") != std::string::npos || state.starts_with("quorum lost");
    member.healthy_ = true;
    const auto response = line.object("response");
    if (!response) return;
    const auto body = response->bytes("body");
    const auto frame = json::first_value(body);
    if (!frame || frame->kind != json::Kind::object) return;
    const Line answer{std::string{frame->raw}};
    const auto name = line.need("name");
    if (name.starts_with("conductor_sequencerHealthy") && answer.raw("result"))
        member.healthy_ = answer.raw("result")->raw == "true";
    const auto result = answer.object("result");
    if (!result) return;
    if (name.starts_with("conductor_leaderWithID"))
        member.leader_ = {ServerId{result->text("id").value_or("")}, result->text("addr").value_or("")};
    if (name.starts_with("conductor_clusterMembership")) {
        member.membership_ = {{}, LogIndex{}, true};
        for (const auto& server : result->objects("servers"))
            member.membership_.servers.push_back(
                {ServerId{server.need("id")}, server.need("addr"),
                 server.number("suffrage") == 0 ? consensus::Suffrage::voter : consensus::Suffrage::nonvoter});
    }
}

void imitate_recording(FakeUpstream& upstream, const Line& line) {
    const auto response = line.object("response");
    const auto body = response ? response->bytes("body") : std::string{};
    const auto frame = json::first_value(body);
    if (!frame || frame->kind != json::Kind::object) return;
    const Line answer{std::string{frame->raw}};
    if (const auto result = answer.raw("result")) upstream.answer_ = std::string{result->raw};
}

std::optional<control::CommitError> commit_error_in(const Line& line) {
    const auto response = line.object("response");
    const auto body = response ? response->bytes("body") : std::string{};
    for (const std::string text :
         {"node is not the leader", "leadership lost while committing log", "leadership transfer in progress"})
        if (body.find("failed to apply payload envelope: " + text) != std::string::npos)
            return control::CommitError{text};
    if (const std::string front{"failed to apply payload envelope to FSM: "};
        body.find(front) != std::string::npos) {
        auto text = body.substr(body.find(front) + front.size());
        text = text.substr(0, text.find_first_of("\"\n"));
        return control::CommitError{text, true};
    }
    return std::nullopt;
}

// The message of the recorded error with the code -32000; empty if there is none.
std::string operator_error_in(const Line& line) {
    const auto response = line.object("response");
    if (!response) return {};
    const auto body = response->bytes("body");
    const auto frame = json::first_value(body);
    if (!frame || frame->kind != json::Kind::object) return {};
    const auto error = Line{std::string{frame->raw}}.object("error");
    return error && error->number("code") == -32000 ? error->need("message") : std::string{};
}

std::vector<Line> requests_of(const Line& line) {
    if (line.raw("requests")) return line.objects("requests");
    return {*line.object("request")};
}

std::vector<Line> responses_of(const Line& line) {
    if (line.raw("responses")) return line.objects("responses");
    if (!line.raw("response")) return {};
    return {*line.object("response")};
}

class Differences {
public:
    explicit Differences(std::string_view heading) : admitted_{admitted_differences(heading)} {}

    void compare(const std::string& name, const Response& got, const Response& expected) {
        ++compared;
        if (got == expected) return;
        for (const auto& row : admitted_) {
            if (!row.covers(name)) continue;
            INFO(name);
            CHECK(summary(got) == row.response);
            row.used = true;
            return;
        }
        INFO(name << "\n actual   " << got << "\n recorded " << expected);
        CHECK(false);
    }
    void check_no_unused_rows() const {
        for (const auto& row : admitted_) {
            INFO(row.cases);
            CHECK(row.used);
        }
    }
    int compared{0};

private:
    std::vector<AdmittedDifference> admitted_;
};

}  // namespace

TEST_CASE("responses match those recorded from op-conductor", "[rpc][recordings]") {
    Differences differences{"rpc: recorded answers that differ"};
    for (const std::string flavour : {"okx", "base"}) {
        for (const auto& line : recorded_lines("rpc/" + flavour + ".jsonl.gz")) {
            if (!needs_only_one_member(line)) continue;
            const auto name = line.need("name");
            INFO(flavour << ": " << name);
            auto options = op_conductor_options();
            if (flavour == "base") options.routes.version = "untagged";
            RpcFixture fixture{options};
            imitate_recording(fixture.state, line);
            imitate_recording(fixture.upstream, line);
            fixture.committer.fail_with(commit_error_in(line));
            fixture.operators.answer_with(operator_error_in(line));
            RawClient client{fixture.port()};
            std::string sent;
            for (const auto& request : requests_of(line)) sent += request_bytes(request);
            (void)client.send(sent);  // the server may respond and close before everything is sent
            if (name.find("end of stream") != std::string::npos) client.end_sending();

            const bool to_head = sent.starts_with("HEAD ");
            for (const auto& response : responses_of(line)) {
                const auto answer = client.receive(to_head);
                REQUIRE(answer);
                differences.compare(name, from_server(*answer), from_recording(response));
                CHECK(answer->version == response.need("version"));
            }
            if (line.text("then") == "server closed the connection") CHECK(client.closed_within(2s));
            if (name == "http: TLS hello") {  // op-conductor lets the client wait (docs/design/differences.md)
                const auto refusal = client.receive();
                CHECK((refusal && refusal->status == 400));
                continue;
            }
            if (line.text("then") == "timeout") CHECK_FALSE(client.closed_within(100ms));
        }
    }
    CHECK(differences.compared > 500);
    differences.check_no_unused_rows();
}

TEST_CASE("the recorded call sequences of op-node get the recorded responses", "[rpc][recordings][flows]") {
    std::map<std::string, std::vector<Line>> flows;
    for (const auto& line : recorded_lines("engine/flows.jsonl.gz"))
        if (line.need("link").starts_with("conductor-"))
            flows[line.need("flow") + " " + line.need("link")].push_back(line);
    int leader_calls = 0;
    int commits = 0;
    for (auto& [name, lines] : flows) {
        INFO(name);
        std::ranges::stable_sort(lines, {},
                                 [](const Line& line) { return std::stod(std::string{line.raw("t")->raw}); });
        RpcFixture fixture;
        for (const auto& line : lines) {
            const auto request = *line.object("request");
            const auto response = *line.object("response");
            auto body = request.text("body").value_or("");
            if (!body.empty()) {
                fixture.state.leads_ = response.need("body").find("true") != std::string::npos;
                ++leader_calls;
            } else {
                // The recording omits the block. Send another one with the same encoding and request id.
                fixture.committer.fail_with(commit_error_in(line));
                const bool binary = request.need("path") != "/";
                body = file_text(binary ? "commit/base-jovian-ssz-000155-9b2811.ssz"
                                        : "commit/okx-jovian-json-000346-231760.json");
                if (!binary) {
                    const auto answered = Line{response.need("body")};
                    const auto id = body.find("\"id\":") + 5;
                    body.replace(id, body.find(',', id) - id, answered.raw("id")->raw);
                }
                ++commits;
            }
            std::string head = "POST " + request.need("path") + " HTTP/1.1\r\n";
            for (const auto& [field, value] : request.headers())
                head.append(field)
                    .append(": ")
                    .append(field == "Content-Length" ? std::to_string(body.size()) : value)
                    .append("\r\n");
            RawClient client{fixture.port()};
            REQUIRE(client.send(head + "\r\n" + body));
            const auto answer = client.receive();
            REQUIRE(answer);
            CHECK(from_server(*answer) == from_recording(response));
        }
    }
    CHECK(leader_calls > 15);
    CHECK(commits > 60);
}

TEST_CASE("unusual request bodies get the responses of op-conductor v1.19 and of Base's fork",
          "[rpc][recordings]") {
    Differences differences{"rpc: recorded frames that differ"};
    RpcFixture fixture;
    for (const auto& line : recorded_lines("rpc/frames.jsonl.gz")) {
        const auto name = line.need("name");
        INFO(name);
        std::string body;
        if (const auto parts = line.raw("body_parts")) {
            body = joined_parts(*parts);
        } else if (const auto packed = line.text("body_b64")) {
            body = from_base64(*packed);
        } else {
            body = line.need("body");
        }
        std::string sent = line.need("method") + " " + line.need("path") + " HTTP/1.1\r\nHost: test\r\n";
        if (const auto type = line.text("content_type")) sent += "Content-Type: " + *type + "\r\n";
        if (line.raw("chunked")->raw == "true") {
            std::ostringstream framed;
            framed << "Transfer-Encoding: chunked\r\n\r\n";
            if (!body.empty()) framed << std::hex << body.size() << "\r\n" << body << "\r\n";
            framed << "0\r\n\r\n";
            sent += framed.str();
        } else {
            sent += "Content-Length: " + std::to_string(body.size()) + "\r\n\r\n" + body;
        }
        RawClient client{fixture.port()};
        (void)client.send(sent);
        const auto answer = client.receive();
        REQUIRE(answer);

        const bool binary = line.need("path").starts_with("/commit-unsafe-payload");
        const auto expected = *line.object(binary ? "base" : "v119");
        Response want{static_cast<int>(expected.number("status")), {}, expected.bytes("body")};
        if (const auto type = expected.text("content_type")) want.fields.emplace_back("Content-Type", *type);
        auto got = from_server(*answer);
        std::erase_if(got.fields, [](const auto& field) { return field.first != "Content-Type"; });
        std::erase_if(want.fields, [](const auto& field) { return field.second.empty(); });
        differences.compare(name, got, want);
    }
    CHECK(differences.compared > 50);
    differences.check_no_unused_rows();
}

TEST_CASE("recorded commits of real op-nodes get the recorded responses", "[rpc][recordings][commit]") {
    int commits = 0;
    for (const auto& line : recorded_lines("commit/index.jsonl")) {
        const auto file = line.need("file");
        INFO(file);
        RpcFixture fixture;
        fixture.committer.fail_with(commit_error_in(line));
        const auto request = *line.object("request");
        const auto body = file_text("commit/" + file);
        REQUIRE(static_cast<long>(body.size()) == line.number("bytes"));
        std::string head =
            request.need("method") + " " + request.need("path") + " " + request.need("version") + "\r\n";
        for (const auto& [name, value] : request.headers())
            head.append(name).append(": ").append(value).append("\r\n");
        RawClient client{fixture.port()};
        REQUIRE(client.send(head + "\r\n" + body));
        const auto answer = client.receive();
        REQUIRE(answer);
        CHECK(from_server(*answer) == from_recording(*line.object("response")));

        REQUIRE(fixture.committer.received().size() == 1);
        const auto received = fixture.committer.received().front();
        CHECK(to_hex(received.hash) == line.need("hash"));
        CHECK(static_cast<long>(received.number.value()) == line.number("number"));
        if (line.need("encoding") == "ssz") CHECK(as_text(received.ssz.span()) == body);
        ++commits;
    }
    CHECK(commits > 30);
}
