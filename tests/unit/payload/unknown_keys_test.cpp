// Keys that a later hard fork or another team's node adds to an envelope.
#include "core/conductor/payload/unknown_keys.hpp"

#include <catch2/catch.hpp>

#include "core/conductor/payload/block_hash.hpp"
#include "core/conductor/payload/transcode.hpp"
#include "tests/unit/payload/vectors.hpp"

using namespace conductor;
using namespace conductor::payload;

namespace {

enum class Hashed : std::uint8_t { by_known_keys, otherwise };

std::string known_json(Hashed hashed) {
    auto text = test::generated_json({.seed = 3, .version = 4, .size = 1500});
    const auto envelope = *envelope_from_json(text);
    const auto hash = hashed == Hashed::by_known_keys ? *block_hash(envelope) : BlockHash{};
    return text.replace(text.find(to_hex(envelope.hash)), to_hex(hash).size(), to_hex(hash));
}

/// Each addition begins with a comma.
std::string with_members(std::string text, const std::string& of_payload, const std::string& of_envelope = {}) {
    text.resize(text.size() - 2);
    return text + of_payload + "}" + of_envelope + "}";
}

/// Both decoders must agree.
Envelope decoded_twice(const std::string& json) {
    SszPool pool;
    JsonBuffer body{test::commit_call(json)};
    const auto fast = fast_commit_call(body, pool);
    const auto exact = envelope_from_json(json);
    REQUIRE(fast);
    REQUIRE(exact.has_value());
    CHECK(body.text() == test::commit_call(json));
    CHECK(fast->envelope.ssz == exact->ssz);
    CHECK(fast->envelope.unknown_keys == exact->unknown_keys);
    return *exact;
}

}  // namespace

TEST_CASE("unknown keys of a payload come back as they were written", "[payload][unknown]") {
    const std::string members = GENERATE(
        R"(,"list":"0xC0de","slot":"0x7")", R"(,"a":[ {"b":[1, 2.50]}, [], {} ],"c":-1e3,"d":true,"e":null)",
        R"(,"twice":1,"twice":2,"":"")", R"(,"inner":{"gasUsed":"0x1","transactions":["0x00"]})");
    const auto known = known_json(Hashed::otherwise);
    const auto json = with_members(known, members, GENERATE("", R"(,"requests":["0x01"])"));
    const auto envelope = decoded_twice(json);
    CHECK(envelope.ssz == envelope_from_json(known)->ssz);
    CHECK(envelope_to_json(envelope) == json);
    CHECK(*judge_block_hash(envelope) == HashIs::not_checked);
}

TEST_CASE("an unknown key may stand anywhere, and may have escapes", "[payload][unknown]") {
    const auto known = known_json(Hashed::otherwise);
    auto json = known;
    json.insert(json.find(R"("parentHash")"), R"("first" : {"x":[]} , )");
    CHECK(envelope_to_json(decoded_twice(json)) == with_members(known, R"(,"first":{"x":[]})"));

    json = with_members(known, R"(,"a\"b":"\u00e9\\")");
    CHECK(envelope_to_json(*envelope_from_json(json)) == json);
}

TEST_CASE("with known keys alone nothing is carried, and a wrong hash is wrong", "[payload][unknown]") {
    auto json = known_json(Hashed::otherwise);
    CHECK(decoded_twice(json).unknown_keys.empty());
    json.replace(json.find("gasUsed"), 7, "GASUSED");
    CHECK(envelope_from_json(json)->unknown_keys.empty());
    CHECK(judge_block_hash(*envelope_from_json(json)).has_error());
}

TEST_CASE("a key of the envelope is dropped only if the block is whole without it", "[payload][unknown]") {
    const std::string blobs = R"(,"blobsBundle":{"blobs":["0x00"]})";
    CHECK(decoded_twice(with_members(known_json(Hashed::by_known_keys), "", blobs)).unknown_keys.empty());
    const auto needed = with_members(known_json(Hashed::otherwise), "", blobs);
    CHECK(envelope_to_json(decoded_twice(needed)) == needed);

    const auto unhashed =
        decoded_twice(with_members(known_json(Hashed::by_known_keys), R"(,"note":"0x1","none":null)"));
    CHECK(*judge_block_hash(unhashed) == HashIs::right);
    CHECK(unknown_names(unhashed) == std::vector<std::string>{"note"});
}

TEST_CASE("many or deep unknown keys are left to the exact decoder", "[payload][unknown]") {
    std::string many;
    for (int i = 0; i < 100; ++i) many += ",\"k" + std::to_string(i) + "\":0";
    const auto deep = ",\"k\":" + std::string(100, '[') + std::string(100, ']');
    for (const auto& members : {many, deep}) {
        const auto json = with_members(known_json(Hashed::otherwise), members);
        SszPool pool;
        JsonBuffer body{test::commit_call(json)};
        CHECK_FALSE(fast_commit_call(body, pool));
        CHECK(envelope_to_json(*envelope_from_json(json)) == json);
    }
}

TEST_CASE("extensions of another form add nothing to the JSON", "[payload][unknown]") {
    const auto known = known_json(Hashed::otherwise);
    auto envelope = *envelope_from_json(known);
    envelope.unknown_keys =
        Bytes::copy_of(GENERATE(as<std::string_view>{}, untold_keys, "\x01", "[]",
                                R"({"executionPayload":{"a":)", R"({"executionPayload":{ },"envelope":7})"));
    CHECK(envelope_to_json(envelope) == known);
}
