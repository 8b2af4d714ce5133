// When a node has provably got a block by gossip.
#include "core/conductor/member/gossip_hearing.hpp"

#include <catch2/catch.hpp>

using namespace conductor;
using namespace std::chrono_literals;

namespace {

const Instant noon{1h};

peer_status::Head gossiped(std::uint64_t number, std::uint8_t branch = 0) {
    peer_status::Head head{BlockNumber{number}, {}};
    head.hash.bytes.fill(branch);
    return head;
}

}  // namespace

TEST_CASE("only a young block of another node, with its hash, is heard", "[member][gossip]") {
    member::GossipHearing hearing{2s};
    hearing.block_stored(noon - 1s, gossiped(10), true);
    hearing.node_has(noon - 1s, gossiped(10));  // from before the start
    CHECK_FALSE(hearing.unheard(noon - 1s));
    hearing.block_stored(noon - 500ms, gossiped(11), false);
    hearing.node_has(noon - 500ms, gossiped(11));
    hearing.block_stored(noon, gossiped(12), true);
    hearing.node_has(noon + 1s, gossiped(12, 1));
    CHECK_FALSE(hearing.unheard(noon + 1s));
    hearing.node_has(noon + 2s, gossiped(12));  // it may have been posted
    CHECK(hearing.unheard(noon + 2s) == peer_status::long_ago);
    hearing.block_stored(noon + 3s, gossiped(13), true);
    hearing.node_has(noon + 4s, gossiped(13));
    CHECK(hearing.unheard(noon + 9s) == 5s);
}

TEST_CASE("the blocks of a log that catches up are not young", "[member][gossip]") {
    member::GossipHearing hearing{2s};
    hearing.block_stored(noon, gossiped(10), true);
    for (std::uint64_t number = 11; number < 40; ++number)
        hearing.block_stored(noon + 30s, gossiped(number), true);
    hearing.node_has(noon + 31s, gossiped(11));
    hearing.node_has(noon + 31s, gossiped(39));
    CHECK_FALSE(hearing.unheard(noon + 31s));
}
