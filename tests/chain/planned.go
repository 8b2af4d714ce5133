package main

import (
	"fmt"
	"os"
	"slices"
	"time"
)

// Planned operations, while blocks flow.

// migrate exchanges one conductor after another, by the steps of docs/migration.md.
func (c *Cluster) migrate(become []string) {
	for i, h := range c.hosts {
		if h.kind != become[i] {
			c.step(fmt.Sprintf("%s: %s in place of %s", h.id, become[i], h.kind), func() { c.exchange(h, become[i]) })
		}
	}
	if c.has(opConductor) {
		return
	}
	for _, h := range c.hosts {
		if h.mixed {
			c.step(h.id+" is started again, without compat=go", func() {
				h.mixed = false
				h.restartConductor()
			})
		}
	}
}

func (c *Cluster) exchange(h *Host, kind string) {
	if h.leads() {
		h.callConductor("transferLeader")
	}
	c.leaderOtherThan(h).callConductor("removeServer", h.id, 0)
	h.conductor.stop()
	if err := os.RemoveAll(h.raftFolder()); err != nil {
		fail("%v", err)
	}
	h.kind = kind
	h.startConductor(true)
	c.leaderOtherThan(h).callConductor("addServerAsNonvoter", h.id, h.raftAddress(), 0)
	time.Sleep(time.Second) // a log of some dozen blocks has come by then
	c.leaderOtherThan(h).addVoter(h)
	h.callConductor("resume")
}

// lead transfers leadership to a host, unless it leads already.
func (c *Cluster) lead(to *Host) {
	// An op-conductor whose peers have restarted loses elections on its stale connections.
	for tries := 0; tries < 4 && to.kind == opConductor && c.leaderOtherThan(nil) != to; tries++ {
		_, _ = try[any](timeLimit, c.leaderOtherThan(nil).conductorURL(), "conductor_transferLeaderToServer", to.id, to.raftAddress())
		c.testbed.within(2*time.Second, to.leads)
	}
	if from := c.leaderOtherThan(nil); from != to {
		from.callConductor("transferLeaderToServer", to.id, to.raftAddress())
		c.testbed.await(to.id+" to lead", timeLimit, to.leads)
	}
}

// rotateLeadership transfers leadership to each member in turn, and back to the first. It calls `load` before each transfer.
func (c *Cluster) rotateLeadership(load func()) {
	first := c.sequencer()
	for i := range c.hosts {
		from := c.sequencer()
		to := c.hosts[(slices.Index(c.hosts, first)+1+i)%len(c.hosts)]
		c.step(fmt.Sprintf("%s transfers leadership to %s", from.id, to.id), func() {
			load()
			c.lead(to)
		})
	}
}
