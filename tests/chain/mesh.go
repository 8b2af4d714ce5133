package main

import (
	"fmt"
	"slices"
	"strings"
	"time"
)

// mesh returns the hosts whose nodes are peers of each other.
func (c *Cluster) mesh() []*Host { return slices.Concat(c.hosts, c.outsiders) }

// connect makes op-nodes and engines know each other; blocks travel between the former, and gaps are filled by the latter.
// Existing connections stay.
func (c *Cluster) connect() {
	for _, from := range c.mesh() {
		for _, to := range c.mesh() {
			if from == to || !from.node.runs() || !to.node.runs() {
				continue
			}
			if c.testbed.engine == opGeth && !c.testbed.unpeered && from.engine.runs() && to.engine.runs() {
				enode := mustCall[struct{ Enode string }](to.engineURL(), "admin_nodeInfo").Enode
				key, _, _ := strings.Cut(enode, "@")
				mustCall[any](from.engineURL(), "admin_addPeer", key+"@"+address(to.engineP2P))
			}
			peer := to.peerID()
			c.testbed.await(from.id+" to connect to "+to.id, time.Minute, func() bool { // kona-node fails while it dials
				_, err := try[any](30*time.Second, from.nodeURL(), "opp2p_connectPeer", fmt.Sprintf("/ip4/127.0.0.1/tcp/%d/p2p/%s", to.nodeP2P, peer))
				return err == nil
			})
		}
	}
	if c.testbed.engine == opReth { // it has no API `admin`, and dials its trusted peers by itself
		c.testbed.await("the engines to connect", time.Minute, c.enginesAreConnected)
	}
	c.testbed.await("the nodes to connect", time.Minute, func() bool {
		running := slices.DeleteFunc(c.mesh(), func(h *Host) bool { return !h.node.runs() })
		for _, h := range running {
			stats := mustCall[struct{ BlocksTopicV4 int }](h.nodeURL(), "opp2p_peerStats")
			if stats.BlocksTopicV4 < len(running)-1 {
				return false
			}
		}
		return true
	})
}

func (c *Cluster) enginesAreConnected() bool {
	absent := func(h *Host) bool { return !h.engine.runs() || h.peerless }
	for _, h := range slices.DeleteFunc(c.mesh(), absent) {
		count, _ := try[quantity](time.Second, h.engineURL(), "net_peerCount")
		if int(count) < len(slices.DeleteFunc(slices.Clone(h.enginePeers), absent)) {
			return false
		}
	}
	return true
}

func (h *Host) peerID() string {
	return mustCall[struct{ PeerID string }](h.nodeURL(), "opp2p_self").PeerID
}

func (h *Host) blockPeer(other *Host) {
	peer := other.peerID()
	mustCall[any](h.nodeURL(), "opp2p_disconnectPeer", peer) // it also unblocks the peer, so it comes first
	mustCall[any](h.nodeURL(), "opp2p_blockPeer", peer)
}

// splitGossip keeps the op-nodes of two groups apart for a while.
func (c *Cluster) splitGossip(one, other []*Host, meanwhile func()) {
	for _, h := range one {
		for _, peer := range other {
			h.blockPeer(peer)
		}
	}
	meanwhile()
	for _, h := range one {
		for _, peer := range other {
			mustCall[any](h.nodeURL(), "opp2p_unblockPeer", peer.peerID())
		}
	}
	c.connect()
}

// isolate takes all peers from the host's op-node for good.
func (c *Cluster) isolate(h *Host) {
	for _, other := range c.mesh() {
		if other != h {
			h.blockPeer(other)
		}
	}
	c.testbed.await(h.id+" to have no peers", timeLimit, func() bool {
		return mustCall[struct{ Connected int }](h.nodeURL(), "opp2p_peerStats").Connected == 0
	})
	report("the op-node of %s has no peers", h.id)
}

// loseGossip makes both standbys miss the next block. The sequencing node lacks its peers only for the moment in which it publishes,
// so a health check rarely notices.
func (c *Cluster) loseGossip() {
	peers := map[*Host]string{}
	for _, h := range c.hosts {
		peers[h] = h.peerID()
	}
	done := make(chan struct{})
	disconnect := func(sequencer *Host) {
		for _, h := range c.others(sequencer) {
			_, _ = try[any](time.Second, sequencer.nodeURL(), "opp2p_disconnectPeer", peers[h])
		}
		close(done)
	}
	c.proxy.beforePublishing.Store(&disconnect)
	select {
	case <-done:
	case <-time.After(timeLimit):
		fail("waited %v for a commit", timeLimit)
	}
	time.Sleep(30 * time.Millisecond)
	c.connect()
}
