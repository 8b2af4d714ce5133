// Calls to the plugin kinds other than health checks: drivers, transfer strategies and profile providers.
#include "core/plugin/kinds/leader_transfer.hpp"
#include "core/plugin/kinds/network_profile.hpp"
#include "core/plugin/kinds/sequencer_driver.hpp"
#include "tests/unit/plugin/host_fixture.hpp"

using namespace conductor::plugin;
using namespace conductor::plugin::test;
using conductor::BlockHash;
using conductor::BlockNumber;
using conductor::Result;
using conductor::ServerId;

namespace {

/// A driver in plain C with a chain of ten blocks in memory.
struct MemoryDriver {
    PluginHostFixture world;
    std::unique_ptr<Instance> instance;
    SequencerDriver driver{*instance};

    explicit MemoryDriver(const std::string& library = "memory")
        : instance{world.make(library, "org.example.memory-driver", {})} {
        REQUIRE(world.open(*instance));
    }
    ~MemoryDriver() { world.close(*instance); }

    template <class T>
    using DriverResult = Result<T, CallError>;
    template <class T>
    DriverResult<T> answer(const std::function<void(SequencerDriver::Done<T>)>& ask_for) {
        std::optional<DriverResult<T>> got;
        ask_for([&](DriverResult<T> result) { got = std::move(result); });
        REQUIRE(world.core.run_until([&] { return got.has_value(); }));
        return *got;
    }
    DriverResult<Reorganisation> reorganisation(const Block& newest) {
        return answer<Reorganisation>([&](auto done) { driver.reorganisation(newest, 5s, std::move(done)); });
    }
    Block block(std::uint64_t number) { return *ask<Block>(&SequencerDriver::block_at, BlockNumber{number}); }
    template <class T>
    DriverResult<T> ask(void (SequencerDriver::*member)(Instance::Limit, SequencerDriver::Done<T>)) {
        return answer<T>([&](SequencerDriver::Done<T> done) { (driver.*member)(5s, std::move(done)); });
    }
    template <class T, class Arg>
    DriverResult<T> ask(void (SequencerDriver::*member)(Arg, Instance::Limit, SequencerDriver::Done<T>),
                        std::type_identity_t<Arg> arg) {
        return answer<T>(
            [&](SequencerDriver::Done<T> done) { (driver.*member)(std::move(arg), 5s, std::move(done)); });
    }
};

BlockHash hash_of(std::uint8_t number) {
    BlockHash hash;
    hash.bytes.fill(number);
    return hash;
}

TransferMember member(const std::string& id, Health health = Health::healthy, Tristate paused = Tristate::no) {
    TransferMember out;
    out.id = ServerId{id};
    out.voter = true;
    out.health = health;
    out.paused = paused;
    return out;
}

}  // namespace

TEST_CASE("a driver in plain C starts, stops and reports its head", "[plugin][driver]") {
    const std::string library = GENERATE("memory", "memory-frozen");
    MemoryDriver memory{library};
    const auto head = memory.ask<Block>(&SequencerDriver::unsafe_head);
    REQUIRE(head);
    CHECK(head->number == BlockNumber{10});
    CHECK(head->hash == hash_of(10));
    CHECK(head->parent == hash_of(9));
    CHECK(head->timestamp_s == 1'700'000'020);

    CHECK_FALSE(memory.ask<conductor::control::Done>(&SequencerDriver::start, hash_of(10))->already);
    CHECK(memory.ask<conductor::control::Done>(&SequencerDriver::start, hash_of(10))->already);
    CHECK(*memory.ask<bool>(&SequencerDriver::active));
    const auto stopped = memory.ask<conductor::control::Done>(&SequencerDriver::stop);
    REQUIRE(stopped);
    CHECK_FALSE(stopped->already);
    CHECK(stopped->head == hash_of(10));
    CHECK(memory.ask<conductor::control::Done>(&SequencerDriver::stop)->already);
    CHECK_FALSE(*memory.ask<bool>(&SequencerDriver::active));
}

TEST_CASE("a driver's error keeps its status and text", "[plugin][driver]") {
    MemoryDriver memory;
    const auto mismatch = memory.ask<conductor::control::Done>(&SequencerDriver::start, hash_of(9));
    REQUIRE_FALSE(mismatch);
    CHECK(mismatch.error().status == CONDUCTOR_REMOTE_ERROR);
    CHECK(mismatch.error().text == "block hash does not match");
    CHECK(memory.ask<conductor::control::Done>(&SequencerDriver::start, std::nullopt).error().status ==
          CONDUCTOR_BAD_CONFIG);
    CHECK(memory.ask<bool>(&SequencerDriver::conductor_enabled).error().status == CONDUCTOR_UNSUPPORTED);
    CHECK(memory.ask<Block>(&SequencerDriver::block_at, BlockNumber{11}).error().status == CONDUCTOR_NOT_FOUND);
    CHECK(memory.ask<std::string>(&SequencerDriver::payload_at, BlockNumber{11}).error().status ==
          CONDUCTOR_NOT_FOUND);
}

TEST_CASE("a posted payload can be read back", "[plugin][driver]") {
    MemoryDriver memory;
    const std::string next = R"({"executionPayload":{"blockNumber":"0xb"}})";
    CHECK_FALSE(memory.ask<conductor::control::Done>(&SequencerDriver::post_payload, next)->already);
    CHECK(memory.ask<conductor::control::Done>(&SequencerDriver::post_payload, next)->already);
    CHECK(memory.ask<conductor::control::Done>(&SequencerDriver::post_payload, "{}").error().status ==
          CONDUCTOR_REFUSED);
    CHECK(*memory.ask<std::string>(&SequencerDriver::payload_at, BlockNumber{11}) == next);
    CHECK(memory.ask<Block>(&SequencerDriver::block_at, BlockNumber{11})->hash == hash_of(11));
}

TEST_CASE("a driver reports the head after a reorganisation and the settled block", "[plugin][driver]") {
    MemoryDriver memory;
    const auto found = memory.reorganisation(memory.block(8));
    REQUIRE(found);
    CHECK(found->head == memory.block(7));
    CHECK(found->settled == memory.block(5));

    const auto nothing = memory.reorganisation(Block{BlockNumber{8}, hash_of(99), hash_of(7), 0});
    REQUIRE(nothing);
    CHECK_FALSE(nothing->head);
    CHECK_FALSE(nothing->settled);
}

TEST_CASE("a head may be the newest block, but not above it", "[plugin][driver]") {
    MemoryDriver memory;
    CHECK(memory.reorganisation(memory.block(7)));
    const auto found = memory.reorganisation(memory.block(6));
    REQUIRE_FALSE(found);
    CHECK(found.error().status == CONDUCTOR_INTERNAL);
    CHECK(found.error().text == "malformed: the head 7 is above the newest block 6");
}

TEST_CASE("a driver that is older than ABI 0.3 cannot recognise a reorganisation", "[plugin][driver]") {
    MemoryDriver memory{"memory-frozen"};
    const auto found = memory.reorganisation(memory.block(10));
    REQUIRE_FALSE(found);
    CHECK(found.error().status == CONDUCTOR_UNSUPPORTED);
    CHECK(found.error().text == "the driver has no function reorganisation (ABI 0.3)");
}

TEST_CASE("a strategy sees members sorted by id and ranks the eligible ones", "[plugin][transfer]") {
    PluginHostFixture world;
    const auto instance = world.make("memory", "org.example.next-fit", {});
    REQUIRE(world.open(*instance));
    LeaderTransfer strategy{*instance};

    TransferRequest request;
    request.own = ServerId{"c"};
    request.members = {member("e", Health::unhealthy), member("a"), member("d", Health::unknown), member("c"),
                       member("b", Health::healthy, Tristate::yes)};
    std::optional<Result<std::vector<ServerId>, CallError>> got;
    strategy.rank(request, 1s, [&](Result<std::vector<ServerId>, CallError> order) { got = std::move(order); });
    REQUIRE(world.core.run_until([&] { return got.has_value(); }));
    REQUIRE(*got);
    CHECK(**got == std::vector<ServerId>{ServerId{"d"}, ServerId{"a"}});
    world.close(*instance);
}

TEST_CASE("each hanging function of a driver, strategy or provider times out", "[plugin][driver][transfer]") {
    using Report = std::function<void(const CallError*)>;
    struct HangingCall {
        const char* id;
        std::function<void(Instance&, Report)> ask;
    };
    constexpr auto limit = 200ms;
    const auto reporter = [](Report report) {
        return [report = std::move(report)](const auto& result) {
            if (result) return report(nullptr);
            const CallError error = result.error();
            report(&error);
        };
    };
    const auto driver = [&](auto ask) {
        return HangingCall{"org.example.hanging-driver", [ask, reporter](Instance& instance, Report report) {
                               SequencerDriver wrapper{instance};
                               ask(wrapper, reporter(std::move(report)));
                           }};
    };
    const auto provider = [&](auto ask) {
        return HangingCall{"org.example.hanging-profiles", [ask, reporter](Instance& instance, Report report) {
                               NetworkProfile profiles{instance};
                               ask(profiles, reporter(std::move(report)));
                           }};
    };
    TransferRequest request;
    request.own = ServerId{"a"};
    request.members = {member("a"), member("b")};
    const std::vector<HangingCall> all{
        driver([&](auto& d, auto done) { d.start(hash_of(1), limit, done); }),
        driver([&](auto& d, auto done) { d.stop(limit, done); }),
        driver([&](auto& d, auto done) { d.active(limit, done); }),
        driver([&](auto& d, auto done) { d.conductor_enabled(limit, done); }),
        driver([&](auto& d, auto done) { d.unsafe_head(limit, done); }),
        driver([&](auto& d, auto done) { d.block_at(BlockNumber{1}, limit, done); }),
        driver([&](auto& d, auto done) { d.post_payload("{}", limit, done); }),
        driver([&](auto& d, auto done) { d.payload_at(BlockNumber{1}, limit, done); }),
        {"org.example.hanging-strategy",
         [&](Instance& instance, Report report) {
             LeaderTransfer{instance}.rank(request, limit, reporter(std::move(report)));
         }},
        provider([&](auto& p, auto done) { p.list(limit, done); }),
        provider([&](auto& p, auto done) { p.resolve("x", limit, done); }),
    };
    for (const auto& [id, ask] : all) {
        PluginHostFixture world;
        const TemporaryDirectory directory;
        const auto release = (directory.path() / "release").string();
        const auto instance = world.make("hangs", id, {raw("release", release)}, {.grace = 5ms});
        REQUIRE(world.open(*instance));
        std::vector<std::string> errors;
        for (int i = 0; i < 2; ++i) {
            std::optional<std::string> text;
            ask(*instance, [&](const CallError* error) { text = error == nullptr ? "answered" : error->text; });
            REQUIRE(world.core.run_until([&] { return text.has_value(); }));
            errors.push_back(*text);
        }
        CHECK(errors == std::vector<std::string>{"no answer in time", "its previous call is still running"});
        std::ofstream{release} << "";
        while (instance->busy()) std::this_thread::sleep_for(1ms);
        world.close(*instance);
    }
}

TEST_CASE("a zeroed block or one of the wrong height is an error", "[plugin][driver]") {
    PluginHostFixture world;
    const auto instance = world.make("hangs", "org.example.hanging-driver", {raw("release", "/")});
    REQUIRE(world.open(*instance));
    SequencerDriver driver{*instance};
    const auto ask = [&](auto make_call) {
        std::optional<Result<Block, CallError>> got;
        make_call([&](Result<Block, CallError> block) { got = std::move(block); });
        REQUIRE(world.core.run_until([&] { return got.has_value(); }));
        REQUIRE_FALSE(*got);
        CHECK(got->error().status == CONDUCTOR_INTERNAL);
        return got->error().text;
    };
    CHECK(ask([&](auto done) { driver.unsafe_head(5s, done); }) == "malformed: a block without a hash");
    CHECK(ask([&](auto done) { driver.block_at(BlockNumber{0}, 5s, done); }) ==
          "malformed: a block without a hash");
    CHECK(ask([&](auto done) { driver.block_at(BlockNumber{3}, 5s, done); }) ==
          "malformed: block 0 instead of block 3");
    world.close(*instance);
}

TEST_CASE("a driver that needs a head is never asked to start without one", "[plugin][driver]") {
    PluginHostFixture world;
    const auto instance = world.make("hangs", "org.example.hanging-driver", {raw("release", "/")});
    REQUIRE(world.open(*instance));
    std::optional<Result<conductor::control::Done, CallError>> got;
    SequencerDriver{*instance}.start(std::nullopt, 5s,
                                     [&](Result<conductor::control::Done, CallError> done) { got = done; });
    REQUIRE(world.core.run_until([&] { return got.has_value(); }));
    REQUIRE_FALSE(*got);  // the driver itself would have returned success
    CHECK(got->error().status == CONDUCTOR_BAD_CONFIG);
    CHECK(got->error().text == "the driver needs the hash to build on");
    world.close(*instance);
}

TEST_CASE("unknown statuses of a newer plugin map to INTERNAL or OK", "[plugin][driver]") {
    CHECK(known_status(-99) == CONDUCTOR_INTERNAL);
    CHECK(known_status(5) == CONDUCTOR_OK);
    CHECK(known_status(CONDUCTOR_ALREADY) == CONDUCTOR_ALREADY);
    CHECK(known_status(CONDUCTOR_NOT_FOUND) == CONDUCTOR_NOT_FOUND);
}
