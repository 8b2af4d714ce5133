package main

import (
	"fmt"
	"slices"
	"strings"
	"time"
)

// connect makes op-nodes and engines know each other; blocks travel between the former, and gaps are filled by both.
// Existing connections stay.
func (c *Cluster) connect() {
	for _, from := range c.hosts {
		for _, to := range c.hosts {
			if from == to || !from.node.runs() || !to.node.runs() {
				continue
			}
			enode := mustCall[struct{ Enode string }](to.engineURL(), "admin_nodeInfo").Enode
			key, _, _ := strings.Cut(enode, "@")
			mustCall[any](from.engineURL(), "admin_addPeer", key+"@"+address(to.engineP2P))
			peer := mustCall[struct{ PeerID string }](to.nodeURL(), "opp2p_self").PeerID
			c.testbed.await(from.id+" to connect to "+to.id, time.Minute, func() bool { // kona-node fails while it dials
				_, err := try[any](30*time.Second, from.nodeURL(), "opp2p_connectPeer", fmt.Sprintf("/ip4/127.0.0.1/tcp/%d/p2p/%s", to.nodeP2P, peer))
				return err == nil
			})
		}
	}
	c.testbed.await("the nodes to connect", time.Minute, func() bool {
		running := slices.DeleteFunc(slices.Clone(c.hosts), func(h *Host) bool { return !h.node.runs() })
		for _, h := range running {
			stats := mustCall[struct{ BlocksTopicV4 int }](h.nodeURL(), "opp2p_peerStats")
			if stats.BlocksTopicV4 < len(running)-1 {
				return false
			}
		}
		return true
	})
}

// separateStandbys leaves the two other op-nodes only the sequencing one as their peer. op-node gives up its request for missing
// blocks whenever one peer lacks a block, so two nodes that are behind can keep each other from catching up.
func (c *Cluster) separateStandbys() {
	standbys := c.standbys()
	peer := mustCall[struct{ PeerID string }](standbys[1].nodeURL(), "opp2p_self").PeerID
	mustCall[any](standbys[0].nodeURL(), "opp2p_blockPeer", peer)
	mustCall[any](standbys[0].nodeURL(), "opp2p_disconnectPeer", peer)
}
