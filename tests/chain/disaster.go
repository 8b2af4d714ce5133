package main

import (
	"strings"
	"time"
)

// disaster: two of three hosts are gone, and the third continues alone under an override. Then they come back.
func (c *Cluster) disaster() {
	last := c.sequencer()
	lost := c.others(last)
	// Just before a block is due: it will be in the log of the last one alone, and another block will take its place.
	c.testbed.awaitMoment(c.testbed.blockTime - 150*time.Millisecond)
	lostHost.strike(lost...)
	report("disaster: %s and %s are gone, conductors, op-node and engine", lost[0].id, lost[1].id)
	begin := time.Now()
	c.testbed.await(last.id+" to give up", timeLimit, func() bool { return !last.leads() && !last.sequences() })
	report("  %s has no quorum: after %.1f s it leads no more and has stopped its node", last.id, time.Since(begin).Seconds())
	if c.testbed.engine == opGeth { // op-reth can lose blocks even in a clean restart
		last.engine.stop() // it remembers the refused block, and would make the same again
		startEngines(last)
	}
	c.override(last)

	c.revive(lost...)
	report("  %s and %s are back", lost[0].id, lost[1].id)
	c.grow(last)
	for _, h := range lost {
		if h.sequences() {
			fail("%s sequences beside %s, which is overridden", h.id, last.id)
		}
	}
	report("  neither has started its node beside it")
	c.undo(last)
}

func (c *Cluster) override(h *Host) {
	head := h.newest()
	_, err := try[any](time.Second, h.nodeURL(), "admin_startSequencer", head.Hash)
	if err == nil || !strings.Contains(err.Error(), "sequencer is not the leader") {
		fail("admin_startSequencer without a leader: %v", err)
	}
	h.callConductor("pause")
	h.callConductor("overrideLeader", true)
	mustCall[any](h.nodeURL(), "admin_overrideLeader")
	mustCall[any](h.nodeURL(), "admin_startSequencer", head.Hash)
	report("  conductor_pause and conductor_overrideLeader at %s, admin_overrideLeader and admin_startSequencer at its op-node",
		h.id)
	c.grow(h)
}

func (c *Cluster) undo(h *Host) {
	head := mustCall[string](h.nodeURL(), "admin_stopSequencer")
	c.step("  undone: its op-node is started again; conductor_overrideLeader [false] and conductor_resume", func() {
		h.node.stop() // only a restart ends its override
		c.revive(h)
		h.callConductor("overrideLeader", false)
		h.callConductor("resume")
	})
	for _, other := range c.hosts {
		if mustCall[*Block](other.engineURL(), "eth_getBlockByHash", head, false) == nil {
			fail("%s lacks the last block that was made under the override", other.id)
		}
	}
	report("  the chain continues from the blocks produced under the override")
}

// grow awaits blocks of a sequencer that runs without a cluster.
func (c *Cluster) grow(h *Host) {
	const blocks = 5
	from := h.height()
	c.testbed.await("blocks of "+h.id, timeLimit, func() bool { return h.height() >= from+blocks })
	report("  %s sequences: blocks %d to %d", h.id, from+1, from+blocks)
}
