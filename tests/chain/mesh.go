package main

import (
	"fmt"
	"strings"
	"time"
)

// connect makes op-nodes and engines know each other; blocks travel between the former, and gaps are filled by both.
// Existing connections stay.
func (g *Group) connect() {
	for _, from := range g.hosts {
		for _, to := range g.hosts {
			if from == to || !from.node.runs() || !to.node.runs() {
				continue
			}
			enode := ask[struct{ Enode string }](to.engineURL(), "admin_nodeInfo").Enode
			key, _, _ := strings.Cut(enode, "@")
			ask[any](from.engineURL(), "admin_addPeer", key+"@"+address(to.engineP2P))
			peer := ask[struct{ PeerID string }](to.nodeURL(), "opp2p_self").PeerID
			ask[any](from.nodeURL(), "opp2p_connectPeer", fmt.Sprintf("/ip4/127.0.0.1/tcp/%d/p2p/%s", to.nodeP2P, peer))
		}
	}
	g.stage.await("the nodes to hear each other", time.Minute, func() bool {
		for _, h := range g.hosts {
			stats := ask[struct{ BlocksTopicV4 int }](h.nodeURL(), "opp2p_peerStats")
			if stats.BlocksTopicV4 < len(g.hosts)-1 {
				return false
			}
		}
		return true
	})
}
