#include "core/conductor/payload/envelope.hpp"

#include <catch2/catch.hpp>

#include "core/conductor/payload/layout.hpp"
#include "core/conductor/payload/transcode.hpp"
#include "core/lib/base/hex.hpp"
#include "tests/unit/payload/vectors.hpp"

using namespace conductor;
using namespace conductor::payload;

namespace {

// A V4 envelope with two transactions and one withdrawal, from the exact decoder.
std::vector<std::uint8_t> example() {
    for (const auto& recording : test::recorded("pairs")) {
        if (recording.need("kind") == "spec" && recording.need("version") == "V4")
            return test::bytes_of(recording.need("ssz"));
    }
    FAIL("the worked example is not among the recordings");
    return {};
}

std::vector<std::uint8_t> with_u32(std::vector<std::uint8_t> ssz, std::size_t at, std::uint32_t value) {
    layout::put_u32(ssz.data() + at, value);
    return ssz;
}

SszError refusal_of(std::vector<std::uint8_t> ssz) {
    const auto envelope = envelope_from_ssz(Bytes::adopt(std::move(ssz)));
    REQUIRE(envelope.has_error());
    return envelope.error();
}

}  // namespace

TEST_CASE("every recorded SSZ input gets the result and error text of op-conductor", "[payload][ssz]") {
    std::size_t accepted = 0;
    for (const auto& recording : test::recorded("malformed_ssz")) {
        INFO(recording.need("name"));
        const auto ssz = recording.ssz_input();
        REQUIRE(ssz.has_value());
        const auto envelope = envelope_from_ssz(Bytes::adopt(*ssz));
        // The state machine has its own error for an empty entry. Restore returns the decoder's error.
        const auto expected = recording.text("restore_error");
        REQUIRE(envelope.has_value() == !expected.has_value());
        if (expected) {
            CHECK(envelope.error().text == *expected);
            continue;
        }
        ++accepted;
        CHECK(envelope->ssz == Bytes::adopt(*ssz));
    }
    CHECK(accepted > 40);
}

TEST_CASE("the precise error belongs to the version that the offset indicates", "[payload][ssz]") {
    for (const auto& recording : test::recorded("malformed_ssz")) {
        INFO(recording.need("name"));
        const auto ssz = *recording.ssz_input();
        const auto envelope = envelope_from_ssz(Bytes::adopt(ssz));
        if (envelope || ssz.size() < layout::extra_data_offset + 4) continue;
        const auto tag = layout::u32_at(ssz.data() + layout::extra_data_offset);
        const auto by_version = test::Case{std::string{recording.raw("by_version")->raw}};
        CHECK(envelope.error().precise == by_version.need(tag == 560 ? "V4" : "V3"));
    }
}

TEST_CASE("a decoded envelope prints as op-conductor's JSON", "[payload][ssz][json]") {
    std::size_t compared = 0;
    for (const auto& recording : test::recorded("malformed_ssz")) {
        const auto envelope = envelope_from_ssz(Bytes::adopt(*recording.ssz_input()));
        if (!envelope || !recording.raw("json_out")) continue;
        INFO(recording.need("name"));
        const auto printed = test::Case{std::string{recording.raw("json_out")->raw}}.text(
            envelope->version == Version::v4 ? "V4" : "V3");
        if (!printed) continue;
        CHECK(envelope_to_json(*envelope) == *printed);
        ++compared;
    }
    CHECK(compared > 20);
}

TEST_CASE("an envelope has the number, timestamp, hashes and version that op-conductor reads",
          "[payload][ssz]") {
    for (const auto& recording : test::recorded("pairs")) {
        INFO(recording.need("name"));
        const auto envelope = envelope_from_ssz(Bytes::adopt(test::bytes_of(recording.need("ssz"))));
        REQUIRE(envelope.has_value() == !recording.text("fsm_error").has_value());
        if (!envelope) {
            CHECK(envelope.error().text == recording.need("fsm_error"));
            continue;
        }
        CHECK(envelope->number.value() == recording.number("number"));
        CHECK(envelope->timestamp_s == recording.number("timestamp"));
        CHECK(to_hex(envelope->hash) == recording.need("block_hash"));
        CHECK(to_hex(envelope->parent) == recording.need("parent"));
        CHECK((envelope->version == Version::v4 ? "V4" : "V3") == recording.need("version"));
    }
}

TEST_CASE("each check of the decoder has its own error text", "[payload][ssz]") {
    const auto base = example();
    REQUIRE(base.size() == 651);
    const auto precise = [&](std::size_t at, std::uint32_t value) {
        return refusal_of(with_u32(base, at, value)).precise;
    };
    const std::string transactions = "failed to unmarshal transactions list: ";

    CHECK(refusal_of({}).text == "scope too small to decode execution payload: 0");
    CHECK(refusal_of({base.begin(), base.begin() + 31}).text ==
          "scope too small to decode execution payload: 31");
    CHECK(refusal_of({base.begin(), base.begin() + 32}).text ==
          "scope too small to decode execution payload: 0, version is: 2");
    const auto cut = refusal_of({base.begin(), base.begin() + 591});
    CHECK(cut.precise == "scope too small to decode execution payload: 559, version is: 3");
    CHECK(cut.text == "unexpected extra data offset: 560 <> 528");
    CHECK(precise(468, 559) == "unexpected extra data offset: 559 <> 528");
    CHECK(precise(468, 528) == "extra-data is too large: 34");
    CHECK(precise(536, 559) == "transactions offset is smaller than extra data offset, aborting");
    CHECK(precise(540, 561) == "withdrawals offset is smaller than transaction offset, aborting");
    CHECK(precise(540, 620) == "withdrawals offset is too large: 620");
    CHECK(precise(540, 574) == "failed to unmarshal withdrawals list: invalid withdrawals data");
    CHECK(precise(594, 6) == transactions + "invalid first tx offset: 6, not a multiple of offset size");
    CHECK(precise(594, 16) == transactions + "invalid first tx offset: 16, out of scope 13");
    CHECK(precise(594, 0) == transactions + "invalid first tx offset: 0, no transactions in scope 13");
    CHECK(precise(598, 7) == transactions + "tx 0 has bad next offset: 7, current is 8, scope is 13");
    CHECK(precise(598, 14) == transactions + "tx 0 has bad next offset: 14, current is 8, scope is 13");
    CHECK(precise(540, 565) == transactions + "not enough scope to read first tx offset: 3");
    CHECK(refusal_of(with_u32(with_u32(base, 536, 593), 540, 619)).precise == "extra-data is too large: 33");
    CHECK(envelope_from_ssz(Bytes::adopt(with_u32(base, 594, 4))).has_value());
}

TEST_CASE("2^20 transactions and 16 withdrawals are the most that an envelope holds", "[payload][ssz]") {
    const auto base = example();
    const auto envelope_of = [&](std::uint32_t transactions, std::size_t withdrawals) {
        auto ssz = with_u32(base, layout::withdrawals_offset, 562 + 4 * transactions);
        ssz.resize(594);
        for (std::uint32_t i = 0; i < transactions; ++i) {
            ssz.resize(ssz.size() + 4);
            layout::put_u32(ssz.data() + ssz.size() - 4, 4 * transactions);
        }
        ssz.resize(ssz.size() + 44 * withdrawals);
        return ssz;
    };
    CHECK(envelope_from_ssz(Bytes::adopt(envelope_of(1U << 20U, 16))).has_value());
    CHECK(refusal_of(envelope_of((1U << 20U) + 1, 16)).precise ==
          "failed to unmarshal transactions list: too many transactions: 1048577 > 1048576");
    CHECK(refusal_of(envelope_of(1, 17)).precise ==
          "failed to unmarshal withdrawals list: too many withdrawals: 17 > 16");
}

TEST_CASE("an envelope's transactions and withdrawals are views of its bytes", "[payload][ssz]") {
    const auto envelope = *envelope_from_ssz(Bytes::adopt(example()));
    const auto fields = fields_of(envelope);
    REQUIRE(fields.transactions.size() == 2);
    CHECK(hex(fields.transactions[0]) == "7e01");
    CHECK(hex(fields.transactions[1]) == "02ffee");
    const auto withdrawal = withdrawal_at(fields, 0);
    CHECK(withdrawal.index == 1);
    CHECK(withdrawal.validator_index == 2);
    CHECK(withdrawal.amount_gwei == 4);
    CHECK(hex(withdrawal.address) == "0808080808080808080808080808080808080808");
    CHECK(fields.blob_gas_used == 0x1e240);
}
