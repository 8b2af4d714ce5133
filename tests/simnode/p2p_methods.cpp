#include "tests/simnode/json.hpp"
#include "tests/simnode/methods.hpp"

namespace conductor::simnode {

using rpc::Access;
using rpc::Answer;

namespace {

std::string peer_stats(const Node& node) {
    const auto peers = node.peer_count();
    JsonObject out;
    out.number("connected", peers);
    out.number("table", 0);
    for (const auto* topic : {"blocksTopic", "blocksTopicV2", "blocksTopicV3", "blocksTopicV4"})
        out.number(topic, peers);
    out.number("banned", 0);
    out.number("known", peers + 1);
    return out.done();
}

// A libp2p peer in op-node's format. Only its id is real; the details are invented.
struct PeerIdentity {
    std::string id;
    bool itself{false};
    std::string agent{"optimism"};
};

std::string scores() {
    return R"({"gossip":{"total":0,"blocks":{"timeInMesh":0,"firstMessageDeliveries":0,)"
           R"("meshMessageDeliveries":0,"invalidMessageDeliveries":0},"IPColocationFactor":0,)"
           R"("behavioralPenalty":0},"reqResp":{"validResponses":0,"errorResponses":0,"rejectedPayloads":0}})";
}

std::string peer_info(const PeerIdentity& peer) {
    JsonObject out;
    out.text("peerID", peer.id);
    out.text("nodeID", "0000000000000000000000000000000000000000000000000000000000000000");
    out.text("userAgent", peer.agent);
    out.text("protocolVersion", "");
    out.text("ENR", "");
    out.raw("addresses", R"(["/ip4/127.0.0.1/tcp/0/p2p/)" + peer.id + "\"]");
    out.raw("protocols", peer.itself ? "null" : R"(["/opstack/req/payload_by_number/901/0"])");
    out.number("connectedness", peer.itself ? 0 : 1);
    out.number("direction", peer.itself ? 0 : 1);
    out.flag("protected", !peer.itself);
    out.number("chainID", 0);
    out.number("latency", peer.itself ? 0 : 1'000'000);
    out.flag("gossipBlocks", true);
    out.raw("scores", scores());
    return out.done();
}

// op-node has no name for itself.
std::string own_info(const Node& node) {
    return peer_info({node.peer_id, true, node.is_base() ? "base" : node.is_kona() ? "kona" : ""});
}

std::string peers_info(const Node& node) {
    JsonObject peers, out;
    auto ids = node.gossip.connected();
    const auto count = node.misbehaviour.peers.value_or(ids.size());
    while (ids.size() < count) ids.push_back("16Uiu2SimPeer" + std::to_string(ids.size() + 1));
    ids.resize(count);
    for (const auto& id : ids) peers.raw(id, peer_info({id, false}));
    out.number("totalConnected", count);
    out.raw("peers", peers.done());
    for (const auto* list : {"bannedPeers", "bannedIPS", "bannedSubnets"}) out.raw(list, "[]");
    return out.done();
}

}  // namespace

void add_p2p_methods(RpcPort& rpc_port, Node& node) {
    auto& table = rpc_port.methods;
    table.add<>("opp2p_peerStats", Access::read(auth::any_role),
                [&node]() -> Answer { return peer_stats(node); });
    table.add<>("opp2p_self", Access::read(auth::any_role), [&node]() -> Answer { return own_info(node); });
    table.add<bool>("opp2p_peers", Access::read(auth::any_role),
                    [&node](bool) -> Answer { return peers_info(node); });
}

}  // namespace conductor::simnode
