package main

import "time"

// The two moments at which an override could let a second sequencer start. In both, op-node publishes without commits,
// so only the conductors' knowledge of the override holds the others back.
func (c *Cluster) overrides() {
	c.step("all conductors restart with paused.persist, as in the packaged settings", func() {
		for _, h := range c.hosts {
			h.persists = true
			h.restartConductor()
		}
	})
	c.restartUnderOverride()
	c.expireWhileLeading()
}

func (c *Cluster) restartUnderOverride() {
	last, others := c.overrideAndReturn("")
	last.conductor.stop()
	c.leaderOtherThan(last)
	c.growAlone(last, others, 6*time.Second)
	report("  the conductor of %s was down for 6 s, and the others' leader has not started", last.id)
	last.startConductor(false)
	c.growAlone(last, others, 3*time.Second)
	c.step("  it is back: override off, restart of op-node, undrain", func() {
		last.ctl("override off " + last.id)
		c.returnToService(last)
	})
}

func (c *Cluster) expireWhileLeading() {
	last, others := c.overrideAndReturn(" --for 1h")
	// Under an override conductor_leader is always true, so the others are asked.
	leaderKnownTo := func(h *Host) string {
		leader, _ := try[struct{ ID string }](time.Second, h.conductorURL(), "conductor_leaderWithID")
		return leader.ID
	}
	c.testbed.await(last.id+" to lead", timeLimit, func() bool {
		for _, h := range others {
			if h.leads() {
				_, _ = try[any](5*time.Second, h.conductorURL(), "conductor_transferLeaderToServer", last.id, last.raftAddress())
			}
		}
		return leaderKnownTo(others[0]) == last.id && leaderKnownTo(others[1]) == last.id
	})
	last.callConductor("overrideLeader", true, 3)
	c.testbed.await("the override to expire", timeLimit, func() bool {
		return !mustCall[bool](last.conductorURL(), "conductor_leaderOverridden")
	})
	if mustCall[bool](last.nodeURL(), "admin_sequencerActive") {
		fail("the override of %s has ended, but its op-node still sequences", last.id)
	}
	head := last.newest()
	c.step("  it has expired while "+last.id+" led, and op-node has stopped: restart of op-node, undrain", func() {
		c.returnToService(last)
	})
	for _, h := range c.hosts {
		if h.block(uint64(head.Number)).Hash != head.Hash {
			fail("%s lacks the last block that was made under the override", h.id)
		}
	}
}

// overrideAndReturn kills two conductors, overrides the third, and brings the two back.
func (c *Cluster) overrideAndReturn(options string) (last *Host, others []*Host) {
	last = c.sequencer()
	others = c.others(last)
	report("conductorctl: two conductors are killed and return after override on %s%s", last.id, options)
	for _, h := range others {
		h.conductor.kill()
	}
	time.Sleep(3 * c.testbed.blockTime) // op-node now holds a block that it could not commit
	last.ctl("override on " + last.id + options)
	c.revive(others...)
	c.growAlone(last, others, 5*time.Second)
	return last, others
}

// growAlone fails unless, for that time, the overridden node makes blocks and no other one sequences.
func (c *Cluster) growAlone(overridden *Host, others []*Host, watched time.Duration) {
	from := overridden.height()
	for end := time.Now().Add(watched); time.Now().Before(end); time.Sleep(100 * time.Millisecond) {
		for _, h := range others {
			if h.sequences() {
				fail("%s sequences beside %s, which is overridden", h.id, overridden.id)
			}
		}
	}
	if overridden.height() == from {
		fail("%s has made no block under its override", overridden.id)
	}
}

func (c *Cluster) returnToService(h *Host) {
	h.node.stop() // only a restart ends op-node's own override
	c.revive(h)
	h.ctl("undrain " + h.id)
}
