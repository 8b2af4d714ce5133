// Commits that nobody sends, answered as go-ethereum's RPC server and the types of op-conductor v1.19.6
// answered them: changed member by member, given several times over, cut and spliced; and lists of every shape
// that a trie of their elements has. Each payload that came out must be the same bytes, with the same block
// hash.
#include <catch2/catch.hpp>

#include "core/base/hex.hpp"
#include "core/payload/block_hash.hpp"
#include "core/payload/keccak.hpp"
#include "tests/unit/rpc/node.hpp"
#include "tests/unit/rpc/raw_client.hpp"
#include "tests/unit/rpc/recordings.hpp"

using namespace conductor;
using namespace conductor::rpc::test;

TEST_CASE("odd commits get the answer, the payload and the block hash that Go gives them",
          "[rpc][recordings][commit]") {
    Node node;
    std::size_t payloads = 0;
    for (const auto& line : recorded_lines("rpc/mutated-commits.jsonl.gz")) {
        INFO(line.need("name"));
        RawClient client{node.port()};
        REQUIRE(client.send(json_post(line.bytes("body"))));
        const auto answer = client.receive();
        REQUIRE(answer);
        CHECK(answer->body == line.need("answer"));

        const auto taken = node.committer.taken();
        const auto expected = line.objects("payloads");
        REQUIRE(taken.size() == payloads + expected.size());
        for (const auto& one : expected) {
            const auto& envelope = taken[payloads++];
            CHECK(hex_with_prefix(payload::keccak256(envelope.ssz.span())) == one.need("ssz_keccak"));
            const auto hash = payload::block_hash(envelope);
            CHECK((hash ? std::optional{to_hex(*hash)} : std::nullopt) == one.text("block_hash"));
        }
    }
    CHECK(payloads > 200);
}
