// Compares unusual commits with the recorded results of go-ethereum's RPC server and the types of op-conductor
// v1.19.6. The inputs have changed, repeated, truncated and spliced members, and lists for every shape of trie.
// Each accepted payload must have the same bytes and block hash.
#include <catch2/catch.hpp>

#include "core/conductor/payload/block_hash.hpp"
#include "core/conductor/payload/keccak.hpp"
#include "core/lib/base/hex.hpp"
#include "tests/unit/rpc/fixture.hpp"
#include "tests/unit/rpc/raw_client.hpp"
#include "tests/unit/rpc/recordings.hpp"

using namespace conductor;
using namespace conductor::rpc::test;

TEST_CASE("mutated commits give the same response, payload and block hash as in Go",
          "[rpc][recordings][commit]") {
    RpcFixture fixture;
    std::size_t payloads = 0;
    for (const auto& line : recorded_lines("rpc/mutated-commits.jsonl.gz")) {
        INFO(line.need("name"));
        RawClient client{fixture.port()};
        REQUIRE(client.send(json_post(line.bytes("body"))));
        const auto answer = client.receive();
        REQUIRE(answer);
        CHECK(answer->body == line.need("answer"));

        const auto received = fixture.committer.received();
        const auto expected = line.objects("payloads");
        REQUIRE(received.size() == payloads + expected.size());
        for (const auto& recording : expected) {
            const auto& envelope = received[payloads++];
            CHECK(hex_with_prefix(payload::keccak256(envelope.ssz.span())) == recording.need("ssz_keccak"));
            const auto hash = payload::block_hash(envelope);
            CHECK((hash ? std::optional{to_hex(*hash)} : std::nullopt) == recording.text("block_hash"));
        }
    }
    CHECK(payloads > 200);
}
