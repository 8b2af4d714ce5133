#include "core/conductor/payload/block_hash.hpp"

#include <catch2/catch.hpp>

#include "core/conductor/payload/keccak.hpp"
#include "core/conductor/payload/layout.hpp"
#include "core/conductor/payload/list_root.hpp"
#include "core/conductor/payload/transcode.hpp"
#include "core/lib/base/hex.hpp"
#include "tests/unit/payload/vectors.hpp"

using namespace conductor;
using namespace conductor::payload;

namespace {

std::string keccak_of(std::string_view text) {
    return hex(keccak256(byte_view(text)));
}

}  // namespace

TEST_CASE("Keccak-256 pads as Ethereum does", "[payload][hash]") {
    CHECK(keccak_of("") == "c5d2460186f7233c927e7db2dcc703c0e500b653ca82273b7bfad8045d85a470");
    CHECK(keccak_of("abc") == "4e03657aea45a94fc7d47ba826c8d667c0d1e6e33a64a036ec44f58fa12d6c45");
}

TEST_CASE("the digest does not depend on how the input is split", "[payload][hash]") {
    std::string text(500, 'x');
    for (std::size_t i = 0; i < text.size(); ++i) text[i] = static_cast<char>(i * 7);
    for (const std::size_t size : {135U, 136U, 137U, 271U, 272U, 500U}) {
        const auto whole = keccak256(byte_view(text).first(size));
        for (const std::size_t step : {1U, 7U, 136U, 137U}) {
            Keccak256 hash;
            for (std::size_t at = 0; at < size; at += step) {
                hash.update(byte_view(text).subspan(at, std::min(step, size - at)));
            }
            CHECK(hash.finish() == whole);
        }
    }
}

TEST_CASE("every recorded block has the hash that Go computes", "[payload][hash]") {
    std::size_t compared = 0;
    std::size_t matching = 0;
    for (const auto& recording : test::recorded("block_hashes")) {
        INFO(recording.need("name"));
        const auto envelope = envelope_from_json(recording.need("json"), {.strict = false});
        // V1 and V2 are rejected earlier. If SSZ drops the withdrawals root, Go still hashes the value from the
        // JSON.
        if (!envelope || !recording.ssz_input() ||
            recording.need("json").find("56e81f171bcc55a6ff") != std::string::npos)
            continue;
        const auto fields = fields_of(*envelope);
        bool empty_transaction = false;
        for (std::size_t i = 0; i < fields.transactions.size(); ++i) {
            empty_transaction = empty_transaction || fields.transactions[i].empty();
        }
        const auto computed = block_hash(*envelope);
        if (empty_transaction || fields.block_number >> 63U != 0) {
            CHECK(computed.has_error());
            CHECK(check_block_hash(*envelope).has_error());
            continue;
        }
        ++compared;
        REQUIRE(computed.has_value());
        CHECK(to_hex(*computed) == recording.need("computed"));
        CHECK(check_block_hash(*envelope).has_value() == recording.flag("match"));
        matching += recording.flag("match") ? std::size_t{1} : 0;
        const auto root =
            list_root(fields.transactions.size(), [&](std::size_t i) { return fields.transactions[i]; });
        CHECK(hex_with_prefix(root) == recording.need("transactions_root"));
    }
    CHECK(compared > 25);
    CHECK(matching > 8);
}

TEST_CASE("large payloads have the recorded true hash", "[payload][hash][big]") {
    SszPool pool;
    for (const auto& recording : test::recorded("big")) {
        if (recording.raw("tx_lengths")->kind == json::Kind::array) continue;
        INFO(recording.need("name"));
        const test::Recipe recipe{.seed = recording.number("seed"),
                                  .version = recording.need("version") == "V4" ? 4U : 3U,
                                  .size = static_cast<std::size_t>(recording.number("size"))};
        const auto envelope = envelope_from_json(test::generated_json(recipe));
        REQUIRE(envelope.has_value());
        CHECK(to_hex(*block_hash(*envelope)) == recording.need("true_block_hash"));
        const auto failure = check_block_hash(*envelope);
        REQUIRE(failure.has_error());
        CHECK(failure.error().text == "payload has bad block hash: " + recording.need("claimed_block_hash") +
                                          ", actual block hash is: " + recording.need("true_block_hash"));
    }
}

TEST_CASE("the worked example has its recorded hash", "[payload][hash]") {
    for (const auto& recording : test::recorded("pairs")) {
        if (recording.need("kind") != "spec" || recording.need("version") != "V4") continue;
        const auto envelope = envelope_from_json(recording.need("json"));
        REQUIRE(envelope.has_value());
        CHECK(to_hex(*block_hash(*envelope)) ==
              "0xefdfddd3bf33d81b35f08a5e58877f1aab3bb041af3e339a1fa32a989eedcf74");
        CHECK(test::sha256(recording.need("json")) ==
              "c02dbbc9ec1196818e419c80753f6d69d50bc04c94a424522fb07ec7c3051a7c");
        CHECK(test::sha256(as_text(envelope->ssz.span())) ==
              "d598b0a860b993d5fbe0fb2ecec06dfe8eab2545cb3835961016be2e2c3f18c1");
    }
}

TEST_CASE("an empty list has the root of the empty trie", "[payload][hash]") {
    CHECK(list_root(0, [](std::size_t) { return ByteSpan{}; }) == layout::empty_trie_root);
}
