// NodePort with the real op-node driver and recorded responses.
#include "core/daemon/node/node_port.hpp"

#include "core/conductor/payload/transcode.hpp"
#include "tests/support/checkout.hpp"
#include "tests/support/recorded_blocks.hpp"
#include "tests/unit/daemon/port_doubles.hpp"

using namespace conductor;
using namespace conductor::daemon;
using namespace conductor::daemon::test;
using control::FailureKind;

namespace {

BlockHash filled(std::uint8_t byte) {
    BlockHash hash;
    hash.bytes.fill(byte);
    return hash;
}

class NodePortFixture {
public:
    NodePortFixture() {
        REQUIRE(world_.open(*driver_));
        answer_ = world_.http->answer;
        world_.http->answer =
            [this](const plugin::HttpCall& call) -> Result<plugin::HttpReply, plugin::HttpError> {
            const auto method = plugin::test::string_at(call.body, "/method");
            if (hanging_.empty() || method != hanging_) return answer_(call);  // a batch has no method
            hangs_ = true;
            pollfd cancelled{call.cancel_fd, POLLIN, 0};
            ::poll(&cancelled, 1, 10000);
            hangs_ = false;
            return plugin::HttpError{plugin::HttpError::Kind::cancelled, "cancelled"};
        };
        port_.emplace(NodePort::Dependencies{loop_, *driver_, fetched_payload,
                                             [this](BlockNumber number, const NodePort::JsonDone& done) {
                                                 log_reads.push_back(number.value());
                                                 if (read_hangs) return pending_reads.push_back(done);
                                                 if (!stored.empty())
                                                     return done(Result<std::string, ErrorText>{
                                                         boost::system::in_place_value, stored});
                                                 done(ErrorText{"payload is not in the log"});
                                             },
                                             [](const std::function<void()>& work) { work(); }});
    }
    ~NodePortFixture() {
        hanging_.clear();
        port_.reset();
        world_.close(*driver_);
    }

    CallResult make(control::Task task, Duration limit = 5s) {
        CallResult outcome;
        port_->make({control::Call{++calls_}, std::move(task), limit}, outcome.done());
        return outcome;
    }
    CallResult probe() {
        CallResult outcome;
        port_->probe(5s, outcome.done());
        return outcome;
    }
    using Newest = std::optional<Result<payload::Envelope, ErrorText>>;
    std::shared_ptr<Newest> payload_of(const peer_status::Head& block) {
        auto outcome = std::make_shared<Newest>();
        port_->payload_of(block, 5s, [outcome](const auto& payload) { *outcome = payload; });
        return outcome;
    }
    void abandon_last() { port_->abandon(control::Call{calls_}); }
    void abandon(std::uint64_t call) { port_->abandon(control::Call{call}); }
    bool until(const std::function<bool()>& condition) { return world_.core.run_until(condition); }
    void run_for(std::chrono::milliseconds time) {
        (void)world_.core.run_until([] { return false; }, time);
    }
    CallResult ask(control::Task task) {
        auto outcome = make(std::move(task));
        REQUIRE(until([&] { return outcome.arrived(); }));
        return outcome;
    }
    void hang_on(const std::string& method) { hanging_ = method; }
    void wait_until_it_hangs() {
        for (int i = 0; i < 1000 && !hangs_; ++i) std::this_thread::sleep_for(5ms);
        REQUIRE(hangs_);
    }
    void destroy_port() { port_.reset(); }

private:
    PluginHostFixture world_;
    std::atomic<bool> hangs_{false};
    std::string hanging_;  // set only while no call is running
    std::function<Result<plugin::HttpReply, plugin::HttpError>(const plugin::HttpCall&)> answer_;
    WorldLoop loop_{world_};
    std::uint64_t calls_{0};
    std::unique_ptr<plugin::Instance> driver_ =
        world_.make("driver-op-node", "io.conductord.op-node", {plugin::test::raw("start_mode", "auto")});
    std::optional<NodePort> port_;

public:
    ScriptedNodes nodes{world_};
    FetchedPayload fetched_payload;
    std::string stored;
    std::vector<std::uint64_t> log_reads;
    bool read_hangs{false};
    std::vector<NodePort::JsonDone> pending_reads;
};

/// A block that op-geth holds, as op-node would post it.
struct RecordedBlock {
    plugin::test::Exchange block{recorded("okx", "eth_getBlockByNumber [\"0x1\", false]")};
    peer_status::Head head{BlockNumber{1}, {}};

    void serve_from(ScriptedNodes& nodes) {
        const auto known = recorded("okx", "postUnsafePayload: old block, known");
        const auto envelope = *plugin::json_slice(known.params, "/0");
        const auto payload = payload::envelope_from_json(envelope, {});
        REQUIRE(payload.has_value());
        head = {payload->number, payload->hash};
        nodes.responds("eth_getBlockByNumber", block);
        nodes.result("eth_getRawTransactionByBlockHashAndIndex",
                     std::string{*plugin::json_slice(envelope, "/executionPayload/transactions/0")});
    }
};

}  // namespace

TEST_CASE("each task calls the driver and returns its own result type", "[daemon][node]") {
    NodePortFixture fixture;
    fixture.nodes.result("admin_sequencerActive", "true");
    fixture.nodes.responds("eth_getBlockByNumber", recorded("okx", "latest"));
    fixture.nodes.responds("admin_startSequencer", recorded("okx", "start with the head's hash"));
    fixture.nodes.responds("admin_stopSequencer", recorded("okx", "stop"));

    CHECK(fixture.ask(control::AskActive{}).as<control::ActiveIs>().active);
    const auto head = fixture.ask(control::AskHead{}).as<control::HeadIs>().head;
    CHECK(head.number.value() > 0);
    CHECK(fixture.ask(control::AskBlock{head.number}).as<control::HeadIs>().head == head);
    CHECK_FALSE(fixture.ask(control::StartSequencer{filled(0x11)}).as<control::Done>().already);
    CHECK(std::ranges::count(fixture.nodes.asked(),
                             "node admin_startSequencer [\"" + to_hex(filled(0x11)) + "\"]") == 1);
    CHECK(fixture.ask(control::StopSequencer{}).as<control::Done>().head.has_value());
}

TEST_CASE("a start of a running sequencer succeeds and sets the flag `already`", "[daemon][node]") {
    NodePortFixture fixture;
    fixture.nodes.responds("admin_startSequencer", recorded("base", "start when running"));
    CHECK(fixture.ask(control::StartSequencer{filled(1)}).as<control::Done>().already);
}

TEST_CASE("a failure keeps its kind and the node's error text", "[daemon][node]") {
    NodePortFixture fixture;
    CHECK(fixture.ask(control::AskActive{}).as<control::Failed>().kind == FailureKind::unreachable);
    fixture.nodes.responds("admin_startSequencer", recorded("okx", "start on a follower"));
    const auto refused = fixture.ask(control::StartSequencer{filled(1)}).as<control::Failed>();
    CHECK(refused.kind == FailureKind::remote_error);
    CHECK(refused.text == "sequencer is not the leader, aborting");
    fixture.nodes.error("admin_stopSequencer", -32000, "sequencer is not enabled");
    CHECK(fixture.ask(control::StopSequencer{}).as<control::Failed>().kind == FailureKind::bad_config);
}

TEST_CASE("each call outcome maps to a failure kind", "[daemon][node]") {
    using plugin::CallOutcome;
    CHECK(failure_of({CallOutcome::late, CONDUCTOR_TIMED_OUT, "late"}).text == "context deadline exceeded");
    CHECK(failure_of({CallOutcome::late, CONDUCTOR_TIMED_OUT, "late"}).kind == FailureKind::timed_out);
    CHECK(failure_of({CallOutcome::busy, CONDUCTOR_TIMED_OUT, "busy"}).kind == FailureKind::timed_out);
    CHECK(failure_of({CallOutcome::no_thread, CONDUCTOR_TIMED_OUT, ""}).kind == FailureKind::other);
    CHECK(failure_of({CallOutcome::finished, CONDUCTOR_REFUSED, "no"}).kind == FailureKind::refused);
    CHECK(failure_of({CallOutcome::finished, CONDUCTOR_NOT_FOUND, "no"}).kind == FailureKind::not_found);
    CHECK(failure_of({CallOutcome::finished, CONDUCTOR_UNSUPPORTED, "no"}).kind == FailureKind::unsupported);
}

TEST_CASE("a stop waits for an abandoned start to return", "[daemon][node]") {
    NodePortFixture fixture;
    fixture.nodes.responds("admin_stopSequencer", recorded("okx", "stop"));
    fixture.hang_on("admin_startSequencer");
    const auto start = fixture.make(control::StartSequencer{filled(1)}, 10s);
    fixture.wait_until_it_hangs();
    fixture.abandon_last();
    const auto stop = fixture.make(control::StopSequencer{});
    REQUIRE(fixture.until([&] { return stop.arrived(); }));
    (void)stop.as<control::Done>();
    CHECK(start.count() == 0);  // abandoned calls get no callback
}

TEST_CASE("a call that is abandoned in the queue is never made", "[daemon][node]") {
    NodePortFixture fixture;
    fixture.nodes.result("admin_sequencerActive", "false");
    fixture.nodes.responds("admin_stopSequencer", recorded("okx", "stop"));
    fixture.hang_on("admin_startSequencer");
    (void)fixture.make(control::StartSequencer{filled(1)});
    fixture.wait_until_it_hangs();
    fixture.abandon_last();
    const auto stop = fixture.make(control::StopSequencer{});
    fixture.abandon_last();
    const auto active = fixture.make(control::AskActive{});
    REQUIRE(fixture.until([&] { return active.arrived(); }));
    CHECK(stop.count() == 0);
    for (const auto& asked : fixture.nodes.asked())
        CHECK(asked.find("admin_stopSequencer") == std::string::npos);
}

TEST_CASE("an abandoned log read does not delay other calls", "[daemon][node]") {
    NodePortFixture fixture;
    fixture.nodes.responds("admin_stopSequencer", recorded("okx", "stop"));
    fixture.read_hangs = true;
    const auto post = fixture.make(control::PostPayload{BlockNumber{7}});
    REQUIRE(fixture.pending_reads.size() == 1);
    fixture.abandon_last();
    const auto stop = fixture.make(control::StopSequencer{});
    REQUIRE(fixture.until([&] { return stop.arrived(); }));
    (void)stop.as<control::Done>();

    // The late result of the first read must not complete the second call.
    const auto other = fixture.make(control::PostPayload{BlockNumber{8}});
    REQUIRE(fixture.pending_reads.size() == 2);
    fixture.pending_reads[0](ErrorText{"late"});
    fixture.run_for(20ms);
    CHECK(other.count() == 0);
    fixture.pending_reads[1](ErrorText{"payload is not in the log"});
    REQUIRE(fixture.until([&] { return other.arrived(); }));
    CHECK(other.as<control::Failed>().text == "payload is not in the log");
    CHECK(post.count() == 0);
}

TEST_CASE("abandoning a completed call has no effect", "[daemon][node]") {
    NodePortFixture fixture;
    fixture.nodes.result("admin_sequencerActive", "false");
    (void)fixture.ask(control::AskActive{});
    fixture.abandon(1);
    CHECK_FALSE(fixture.ask(control::AskActive{}).as<control::ActiveIs>().active);
}

TEST_CASE("a payload to post comes from the log, and a missing one is not posted", "[daemon][node]") {
    NodePortFixture fixture;
    const auto missing = fixture.ask(control::PostPayload{BlockNumber{7}}).as<control::Failed>();
    CHECK(missing.text == "payload is not in the log");
    CHECK(fixture.nodes.asked().empty());

    const auto known = recorded("okx", "postUnsafePayload: old block, known");
    fixture.stored = std::string{*plugin::json_slice(known.params, "/0")};
    fixture.nodes.responds("admin_postUnsafePayload", known);
    (void)fixture.ask(control::PostPayload{BlockNumber{8}}).as<control::Done>();
    CHECK(fixture.log_reads == std::vector<std::uint64_t>{7, 8});
    CHECK(fixture.nodes.asked().back() == "node admin_postUnsafePayload [" + fixture.stored + "]");
}

TEST_CASE("a fetched payload is stored after its hash is verified", "[daemon][node][S-65]") {
    NodePortFixture fixture;
    RecordedBlock block;
    block.serve_from(fixture.nodes);
    (void)fixture.ask(control::FetchPayload{block.head}).as<control::Done>();
    auto other = block.head;
    other.hash = filled(9);
    CHECK_FALSE(fixture.fetched_payload.take(other).has_value());

    (void)fixture.ask(control::FetchPayload{block.head}).as<control::Done>();
    const auto taken = fixture.fetched_payload.take(block.head);
    REQUIRE(taken.has_value());
    CHECK(taken->hash == block.head.hash);
    CHECK_FALSE(fixture.fetched_payload.take(block.head).has_value());
}

TEST_CASE("a block from before Isthmus is fetched as the payload that its node had committed",
          "[daemon][node][S-65]") {
    const auto ssz = conductor::test::read_file(conductor::checkout::test_data() +
                                                "/commit/base-ecotone-ssz-000115-bcf8bf.ssz");
    const auto committed = payload::envelope_from_ssz(Bytes::adopt({ssz.begin(), ssz.end()}));
    REQUIRE(committed.has_value());
    REQUIRE(committed->version == payload::Version::v3);
    NodePortFixture fixture;
    fixture.nodes.responds("eth_getBlockByNumber", recorded("base", "latest, an Ecotone block"));
    const auto json = payload::envelope_to_json(*committed);
    const auto transaction = [&](int at) {
        return plugin::json_slice(json, "/executionPayload/transactions/" + std::to_string(at));
    };
    for (int at = 0; transaction(at); ++at)
        fixture.nodes.result("eth_getRawTransactionByBlockHashAndIndex", std::string{*transaction(at)});
    const peer_status::Head head{committed->number, committed->hash};
    (void)fixture.ask(control::FetchPayload{head}).as<control::Done>();
    const auto taken = fixture.fetched_payload.take(head);
    REQUIRE(taken.has_value());
    CHECK((taken->ssz == committed->ssz));
}

TEST_CASE("a payload of another block, or one that does not hash to its block, is rejected",
          "[daemon][node][S-65]") {
    NodePortFixture fixture;
    RecordedBlock block;
    block.serve_from(fixture.nodes);
    auto other = block.head;
    other.hash = filled(9);
    CHECK(fixture.ask(control::FetchPayload{other}).as<control::Failed>().text.find("expected") !=
          std::string::npos);

    NodePortFixture forged;
    RecordedBlock changed;
    changed.head = block.head;
    forged.nodes.responds("eth_getBlockByNumber", changed.block);
    forged.nodes.result("eth_getRawTransactionByBlockHashAndIndex", "\"0x7e00\"");
    (void)forged.ask(control::FetchPayload{changed.head}).as<control::Failed>();
    CHECK_FALSE(forged.fetched_payload.take(changed.head).has_value());
}

TEST_CASE("payload_of returns the block if the hash matches, also while the control loop calls",
          "[daemon][node]") {
    NodePortFixture fixture;
    RecordedBlock block;
    block.serve_from(fixture.nodes);
    fixture.nodes.result("admin_sequencerActive", "true");
    const auto active = fixture.make(control::AskActive{});
    const auto newest = fixture.payload_of(block.head);
    REQUIRE(fixture.until([&] { return newest->has_value() && active.arrived(); }));
    REQUIRE((*newest)->has_value());
    CHECK((**newest)->hash == block.head.hash);
    CHECK((**newest)->number == block.head.number);
    CHECK_FALSE(fixture.fetched_payload.take(block.head).has_value());  // only for the control loop

    const auto other = fixture.payload_of({block.head.number, filled(9)});
    REQUIRE(fixture.until([&] { return other->has_value(); }));
    REQUIRE((*other)->has_error());
    NodePortFixture silent;
    const auto nothing = silent.payload_of(block.head);
    REQUIRE(silent.until([&] { return nothing->has_value(); }));
    CHECK((*nothing)->has_error());
}

TEST_CASE("the probe and a call of the control loop are queued", "[daemon][node]") {
    NodePortFixture fixture;
    fixture.nodes.result("admin_conductorEnabled", "true");
    fixture.nodes.result("admin_sequencerActive", "false");
    const auto probe = fixture.probe();
    const auto active = fixture.make(control::AskActive{});
    REQUIRE(fixture.until([&] { return active.arrived() && probe.arrived(); }));
    CHECK(probe.as<control::ActiveIs>().active);
    CHECK_FALSE(active.as<control::ActiveIs>().active);
}

TEST_CASE("a node without admin_conductorEnabled gives unsupported", "[daemon][node]") {
    NodePortFixture fixture;
    fixture.nodes.error("admin_conductorEnabled", -32601, "the method admin_conductorEnabled does not exist");
    const auto probe = fixture.probe();
    REQUIRE(fixture.until([&] { return probe.arrived(); }));
    CHECK(probe.as<control::Failed>().kind == FailureKind::unsupported);
}

TEST_CASE("a result is dropped after the port is destroyed", "[daemon][node]") {
    NodePortFixture fixture;
    fixture.hang_on("admin_startSequencer");
    const auto start = fixture.make(control::StartSequencer{filled(1)}, 200ms);
    fixture.wait_until_it_hangs();
    fixture.destroy_port();
    fixture.run_for(400ms);
    CHECK(start.count() == 0);
}

TEST_CASE("the hash of a refused payload tells whether it is corrupt, not the node's text", "[daemon][node]") {
    NodePortFixture fixture;
    const auto known = recorded("okx", "postUnsafePayload: old block, known");
    fixture.stored = std::string{*plugin::json_slice(known.params, "/0")};
    const bool damaged = GENERATE(false, true);
    if (damaged) {
        const auto parent = plugin::test::string_at(fixture.stored, "/executionPayload/parentHash");
        fixture.stored.replace(fixture.stored.find(parent), parent.size(), to_hex(filled(7)));
    }
    const std::string text = damaged ? "invalid payload" : "payload has bad block hash";
    fixture.nodes.error("admin_postUnsafePayload", -32602, text);
    const auto failed = fixture.ask(control::PostPayload{BlockNumber{1}}).as<control::Failed>();
    CHECK(failed.kind == (damaged ? FailureKind::corrupt : FailureKind::refused));
    CHECK(failed.text == text);
}
