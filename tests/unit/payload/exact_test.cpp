#include <catch2/catch.hpp>

#include "core/conductor/payload/transcode.hpp"
#include "core/lib/base/hex.hpp"
#include "tests/unit/payload/vectors.hpp"

using namespace conductor;
using namespace conductor::payload;

namespace {

constexpr Strictness not_strict{.strict = false};
const std::string prefix = "invalid argument 0: ";

// Compares with op-conductor's result, or with its followers' error if it fails only after replication.
void check_against_recording(const test::Case& recording) {
    const auto body = test::commit_call(recording.json_input());
    const auto stage = recording.need("stage");
    const auto frame = json::first_value(body);
    if (!frame) {
        CHECK(stage == "parse");
        return;
    }
    const auto arguments = test::arguments_of(*frame);
    if (arguments.size() != 1) return;  // the RPC layer rejects this
    const auto answer = envelope_from_json(arguments[0].raw, not_strict);
    if (stage == "ok") {
        REQUIRE(answer.has_value());
        if (const auto ssz = recording.ssz_input()) {
            CHECK(hex(answer->ssz.span()) == hex(*ssz));
        } else {
            CHECK(test::sha256(as_text(answer->ssz.span())) == recording.need("ssz_sha256"));
        }
        return;
    }
    REQUIRE(answer.has_error());
    if (stage == "fsm") {
        CHECK(answer.error() == CommitRefusal{-32602, prefix + recording.need("fsm_error")});
        return;
    }
    const bool payload_missing = answer.error() == missing_payload_refusal();
    if (stage == "crash" && payload_missing) return;  // a guard, not a matter of strictness
    CHECK(std::to_string(answer.error().code) == recording.raw("code")->raw);
    CHECK(answer.error().message == recording.need("go_error"));
}

std::string worked_example(std::string_view version) {
    for (const auto& recording : test::recorded("pairs")) {
        if (recording.need("kind") == "spec" && recording.need("version") == version)
            return recording.need("json");
    }
    FAIL("the worked example is not among the recordings");
    return {};
}

std::string replaced(std::string text, std::string_view pattern, std::string_view by) {
    const auto at = text.find(pattern);
    INFO(pattern);
    REQUIRE(at != std::string::npos);
    return text.replace(at, pattern.size(), by);
}

CommitRefusal refusal_of(const std::string& text, Strictness strictness = {}) {
    const auto answer = envelope_from_json(text, strictness);
    REQUIRE(answer.has_error());
    return answer.error();
}

}  // namespace

TEST_CASE("without strictness every malformed envelope gets op-conductor's result", "[payload][json]") {
    for (const auto& recording : test::recorded("malformed_json")) {
        INFO(recording.need("name"));
        check_against_recording(recording);
    }
}

TEST_CASE("every well-formed envelope text becomes the bytes that Go writes", "[payload][json]") {
    for (const auto& recording : test::recorded("pairs")) {
        INFO(recording.need("name"));
        const auto answer = envelope_from_json(recording.need("json"), not_strict);
        if (const auto refused = recording.text("fsm_error")) {
            REQUIRE(answer.has_error());
            CHECK(answer.error() == CommitRefusal{-32602, prefix + *refused});
            continue;
        }
        REQUIRE(answer.has_value());
        CHECK(hex(answer->ssz.span()) == recording.need("ssz"));
        const auto printed =
            recording.text("json_from_ssz") ? recording.text("json_from_ssz") : recording.text("json_out");
        // Go prints only the keys that it knows.
        CHECK(envelope_to_json(*envelope_from_ssz(answer->ssz)) == printed.value_or(recording.need("json")));
    }
}

TEST_CASE("strict mode refuses missing keys by name", "[payload][json][strict]") {
    const auto base = worked_example("V4");
    REQUIRE(envelope_from_json(base).has_value());
    const auto key = GENERATE(as<std::string>{}, "parentHash", "feeRecipient", "stateRoot", "receiptsRoot",
                              "logsBloom", "prevRandao", "blockNumber", "gasLimit", "gasUsed", "timestamp",
                              "extraData", "baseFeePerGas", "blockHash", "transactions");
    const auto without = replaced(base, "\"" + key + "\"", "\"ignored\"");
    CHECK(refusal_of(without) == CommitRefusal{-32602, prefix + "missing required field " + key});
    CHECK(envelope_from_json(without, not_strict).has_value());
}

TEST_CASE("strict mode keeps op-conductor's error texts", "[payload][json][strict]") {
    const auto base = worked_example("V4");
    CHECK(refusal_of(replaced(base, "\"blobGasUsed\"", "\"ignored\"")) ==
          CommitRefusal{-32000,
                        "failed to marshal payload envelope: cannot encode ecotone payload without dencun "
                        "header attributes"});
    CHECK(refusal_of(replaced(base, "\"parentBeaconBlockRoot\"", "\"ignored\"")) ==
          CommitRefusal{-32000,
                        "failed to marshal payload envelope: execution payload envelope is missing data"});
    CHECK(
        refusal_of(replaced(base, "\"0x1c9c380\"", "7")).message ==
        prefix +
            "json: cannot unmarshal non-string into Go struct field ExecutionPayload.executionPayload.gasLimit "
            "of type hexutil.Uint64");
    CHECK(refusal_of(base.substr(0, 100)) == CommitRefusal{-32700, "parse error"});
}

TEST_CASE("missing or null withdrawals are named in strict mode, and otherwise get op-conductor's error",
          "[payload][json][strict]") {
    const auto base = worked_example("V4");
    const auto list = base.substr(base.find("\"withdrawals\":["),
                                  base.find(",\"blobGasUsed\"") - base.find("\"withdrawals\":["));
    const auto by =
        GENERATE(as<std::string>{}, "\"withdrawals\":null", "\"ignored\":[]", "\"withdrawals\":[null]");
    const auto text = replaced(base, list, by);
    CHECK(refusal_of(text) == CommitRefusal{-32602, prefix + "missing required field withdrawals"});
    CHECK(refusal_of(text, not_strict) == CommitRefusal{-32603, "method handler crashed"});
}

TEST_CASE("a missing payload is an invalid argument in both modes", "[payload][json]") {
    const auto text = GENERATE(as<std::string>{}, "null", "{}", R"({"executionPayload":null})",
                               R"({"parentBeaconBlockRoot":null})");
    const CommitRefusal expected{-32602, "invalid argument 0: missing executionPayload"};
    CHECK(refusal_of(text) == expected);
    CHECK(refusal_of(text, not_strict) == expected);
}

TEST_CASE("a withdrawalsRoot of the empty trie is refused on JSON, or dropped as Go drops it",
          "[payload][json][strict]") {
    const auto text = replaced(worked_example("V4"), std::string(64, '1'),
                               "56e81f171bcc55a6ff8345e692c0f86e5b48e01b996cadc001622fb5e363b421");
    CHECK(refusal_of(text).code == -32602);
    const auto dropped = envelope_from_json(text, not_strict);
    REQUIRE(dropped.has_value());
    CHECK(dropped->version == Version::v3);
}

TEST_CASE("the length of extraData is checked before its type", "[payload][json]") {
    const auto with = [](const std::string& value) {
        return refusal_of(replaced(worked_example("V4"), "\"0x0c0d\"", value)).message;
    };
    CHECK(with("[" + std::string(66, ' ') + "]").starts_with(prefix + "json: cannot unmarshal non-string"));
    const std::string too_long =
        prefix + "input too long, expected at most 32 hex-encoded, 0x-prefixed, bytes: ";
    CHECK(with("[" + std::string(67, ' ') + "]").starts_with(too_long + "5b2020"));
    CHECK(with(std::string(69, '1')).starts_with(too_long + "313131"));
}

TEST_CASE("within one withdrawal the last of two members wins, and null means left out", "[payload][json]") {
    const auto base = worked_example("V4");
    const auto amount_of = [&](const std::string& members) {
        const auto envelope = envelope_from_json(replaced(base, "\"amount\":\"0x4\"", members));
        REQUIRE(envelope.has_value());
        return withdrawal_at(fields_of(*envelope), 0).amount_gwei;
    };
    CHECK(amount_of(R"("amount":"0x4","AMOUNT":"0x7")") == 7);
    CHECK(amount_of(R"("amount":"0x4","amount":null)") == 0);
    CHECK(amount_of(R"("amount":null,"amount":"0x4")") == 4);
}

TEST_CASE("the error for too many withdrawals has their actual number", "[payload][json]") {
    auto text = worked_example("V3");
    std::string list = "\"withdrawals\":[{}";
    for (int i = 1; i < 1000; ++i) list += ",{}";
    CHECK(refusal_of(replaced(text, "\"withdrawals\":[", list)).message ==
          prefix + "failed to unmarshal withdrawals list: too many withdrawals: 1000 > 16");
    CHECK(refusal_of(replaced(text, "\"withdrawals\":[", list + ",null")).message ==
          prefix + "missing required field withdrawals");
}
