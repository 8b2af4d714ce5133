// When connected standbys without gossip prove that a leader is mute
// (docs/design/control-loop.md#evidence-of-lost-gossip).
#include "core/conductor/control/gossip_evidence.hpp"

#include "tests/unit/control/support.hpp"

using namespace conductor;
using namespace conductor::control;
using namespace conductor::control::test;

namespace {

/// A leader whose node lists the nodes of two standbys, which have had no gossip since `silent_from`.
struct MuteLeader {
    void look_for(Duration time, Duration period = 5s) {
        evidence.peers_seen(now, peers);
        for (const auto end = now + time; now < end;) evidence.peers_seen(now += period, peers);
    }
    [[nodiscard]] GossipLoss loss() const {
        auto view = standbys;
        for (auto& row : view.rows) {
            row.status.peer_id = row.member.id.text();
            row.status.gossip_missing = now - silent_from;
        }
        evidence.add_to(view);
        return GossipEvidence::judge(now, {start_of_time, BlockNumber{5}, {}}, view);
    }

    Instant now{start_of_time};
    Instant silent_from{start_of_time};
    GossipPeers peers{"own", 40s, {peer_b.text(), peer_c.text()}};
    peer_status::View standbys{
        {standby(peer_b, peer_status::Continuation::ready), standby(peer_c, peer_status::Continuation::ready)}};
    GossipEvidence evidence;
};

}  // namespace

TEST_CASE("a loss is proven one look after the node would have dropped silent peers", "[control][gossip]") {
    MuteLeader leader;
    const Duration timeout = GENERATE(40s, 16s, 120s);
    leader.peers.timeout = timeout;
    leader.look_for(timeout, timeout / 8);
    CHECK(leader.evidence.look_period() == timeout / 8);
    CHECK(leader.loss() == GossipLoss::unproven);
    leader.look_for(timeout / 8, timeout / 8);
    CHECK(leader.loss() == GossipLoss::throughout);
}

TEST_CASE("gossip that has worked for as long as a proof takes has ended", "[control][gossip]") {
    MuteLeader leader;
    leader.silent_from += 50s;
    leader.look_for(90s);
    CHECK(leader.loss() == GossipLoss::unproven);
    leader.look_for(5s);
    CHECK(leader.loss() == GossipLoss::ended);
}

TEST_CASE("a proof needs a timeout, two lasting connections and young blocks", "[control][gossip]") {
    MuteLeader leader;
    leader.look_for(45s);
    leader.look_for(14s, 14s);
    leader.evidence.block_stored(950, 1000s);
    REQUIRE(leader.loss() == GossipLoss::throughout);
    SECTION("the driver reports no timeout") {
        leader.peers.timeout.reset();
        leader.look_for(10min);
    }
    SECTION("a connection has ended and begun again") {
        leader.evidence.peers_seen(leader.now, {"own", 40s, {peer_b.text()}});
        leader.look_for(40s);
    }
    SECTION("two looks were so far apart that this may have happened") {
        leader.look_for(15s, 15s);
    }
    SECTION("one of the standbys is drained") {
        leader.standbys.rows[0].was_drained = true;
    }
    SECTION("a block was too old to be published") {
        leader.evidence.block_stored(949, 1000s);
        leader.look_for(40s);
    }
    CHECK(leader.loss() == GossipLoss::unproven);
}
