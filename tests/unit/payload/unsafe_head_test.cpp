#include "core/conductor/payload/unsafe_head.hpp"

#include <catch2/catch.hpp>

#include "core/conductor/payload/layout.hpp"
#include "core/conductor/payload/transcode.hpp"
#include "tests/unit/payload/vectors.hpp"

using namespace conductor;
using namespace conductor::payload;

namespace {

// A small V4 payload; `block` fills its hash.
Bytes payload_of(std::uint64_t number, std::uint8_t block, std::uint8_t parent) {
    std::vector<std::uint8_t> ssz(592);
    layout::put_u64(ssz.data() + layout::block_number, number);
    std::fill_n(ssz.begin() + layout::block_hash, 32, block);
    std::fill_n(ssz.begin() + layout::parent_hash, 32, parent);
    for (const auto at : {layout::extra_data_offset, layout::transactions_offset, layout::withdrawals_offset}) {
        layout::put_u32(ssz.data() + at, 560);
    }
    return Bytes::adopt(std::move(ssz));
}

Envelope envelope_of(std::uint64_t number, std::uint8_t block, std::uint8_t parent = 0) {
    return *envelope_from_ssz(payload_of(number, block, parent));
}

std::uint64_t number_of(const UnsafeHead& state) {
    REQUIRE(state.head().has_value());
    return state.head()->number.value();
}

// Replays one step of a recorded session.
void replay(const test::Case& step, UnsafeHead& state) {
    std::optional<Bytes> data;
    if (step.need("via") == "json") {
        const auto body = test::commit_call(step.json_input());
        const auto frame = json::first_value(body);
        if (!frame) return;
        const auto arguments = test::arguments_of(*frame);
        REQUIRE(arguments.size() == 1);
        if (auto envelope = envelope_from_json(arguments[0].raw, {.strict = false})) data = envelope->ssz;
    } else {
        const auto ssz = step.ssz_input();
        if (ssz && envelope_from_ssz(Bytes::adopt(*ssz))) data = Bytes::adopt(*ssz);
    }
    if (data) CHECK(state.apply(*data).accepted());
}

}  // namespace

TEST_CASE("the head after every recorded commit is the one that Go holds", "[payload][head]") {
    std::size_t steps = 0;
    for (const auto& session : test::recorded("commits")) {
        if (session.need("kind") == "follower") continue;
        INFO(session.need("name"));
        UnsafeHead state;
        for (const auto& step : session.list("steps")) {
            INFO(step.need("step"));
            replay(step, state);
            const test::Case base{std::string{step.raw("base")->raw}};
            const auto head = base.raw("head");
            REQUIRE(head.has_value());
            const bool none = head->kind == json::Kind::null;
            REQUIRE(state.head().has_value() == !none);
            ++steps;
            if (none) continue;
            const test::Case expected{std::string{head->raw}};
            CHECK(state.head()->number.value() == expected.number("number"));
            CHECK(to_hex(state.head()->hash) == expected.need("hash"));
        }
    }
    CHECK(steps > 50);
}

TEST_CASE("a recorded entry is applied or refused with the error text of the Go state machine",
          "[payload][head]") {
    for (const auto& recording : test::recorded("malformed_ssz")) {
        INFO(recording.need("name"));
        UnsafeHead state;
        const auto applied = state.apply(Bytes::adopt(*recording.ssz_input()));
        CHECK(applied.accepted() == recording.flag("fsm_accepted"));
        CHECK(applied.error == recording.text("fsm_error").value_or(""));
        CHECK(state.head().has_value() == applied.accepted());
    }
}

TEST_CASE("only a greater number moves the head", "[payload][head]") {
    UnsafeHead state;
    CHECK(state.apply(payload_of(0, 1, 0)).effect == Effect::moved);
    CHECK(state.apply(payload_of(10, 2, 1)).effect == Effect::moved);
    CHECK(state.apply(payload_of(10, 3, 1)).effect == Effect::not_newer);
    CHECK(state.apply(payload_of(9, 4, 1)).effect == Effect::not_newer);
    CHECK(state.head()->hash == envelope_of(10, 2).hash);
    CHECK(state.apply(payload_of(1ULL << 63U, 5, 2)).effect == Effect::moved);  // unsigned, as in Go
    CHECK(number_of(state) == 1ULL << 63U);
}

TEST_CASE("the next number moves the head even if its parent is another block", "[payload][head]") {
    UnsafeHead state;
    REQUIRE(state.apply(payload_of(6, 2, 1)).accepted());
    CHECK(state.apply(payload_of(7, 3, 1)).effect == Effect::moved);
}

TEST_CASE("a reset entry replaces the head regardless of its number, unless it is invalid", "[payload][head]") {
    UnsafeHead state;
    REQUIRE(state.apply(payload_of(10, 1, 0)).accepted());
    const auto entry = reset_entry(envelope_of(4, 2));
    CHECK(entry.size() == 16 + 592);
    CHECK(is_reset_entry(entry.span()));
    CHECK(state.apply(entry).effect == Effect::reset);
    CHECK(number_of(state) == 4);
    CHECK(state.snapshot() == payload_of(4, 2, 0));

    const auto broken = state.apply(Bytes::copy_of("conductord reset"));
    CHECK(broken.error == "scope too small to decode execution payload: 0");
    CHECK(number_of(state) == 4);
}

TEST_CASE("an empty entry and an undecodable one leave the head alone", "[payload][head]") {
    UnsafeHead state;
    REQUIRE(state.apply(payload_of(10, 1, 0)).accepted());
    CHECK(state.apply({}).error == "log data is nil or empty");
    CHECK(state.apply(payload_of(11, 2, 1).slice(0, 591)).error == "unexpected extra data offset: 560 <> 528");
    CHECK(number_of(state) == 10);
}

TEST_CASE("a snapshot replaces the head unconditionally, and an empty one means none", "[payload][head]") {
    UnsafeHead state;
    REQUIRE(state.apply(payload_of(10, 1, 0)).accepted());
    CHECK(state.restore(payload_of(3, 2, 0)).has_value());
    CHECK(number_of(state) == 3);
    const auto refused = state.restore(Bytes::copy_of("no payload"));
    REQUIRE(refused.has_error());
    CHECK(refused.error().text == "scope too small to decode execution payload: 10");
    CHECK(number_of(state) == 3);
    CHECK(state.restore({}).has_value());
    CHECK_FALSE(state.head().has_value());
    CHECK(state.snapshot().empty());
}
