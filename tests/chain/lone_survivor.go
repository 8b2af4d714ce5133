package main

import (
	"slices"
	"time"
)

// runLoneSurvivor plays a power failure after which one host returns, with an engine that lacks its last blocks.
func runLoneSurvivor(s settings) bool {
	if slices.Contains(s.become, opConductor) {
		report("no lone survivor beside op-conductor: it cannot post the blocks of its log without a leader")
		return true
	}
	s.members = s.become
	setup := packagedSetup.with(volatileEngines)
	setup.sharedPools, setup.userBytes = true, 50_000
	return onNewChain(s, setup, (*Cluster).surviveAlone) == ""
}

func (c *Cluster) surviveAlone() {
	c.saveStates()
	user := c.startUser(nil)
	c.testbed.await("receipts", time.Minute, func() bool { return len(user.received()) >= 80 })
	survivor := c.sequencer() // its log has every acknowledged block
	height := survivor.height()
	lostHost.strike(c.hosts...)
	c.revive(survivor)
	report("SIGKILL: every process, at block %d; %s returns with block %d", height, survivor.id, survivor.height())
	if !user.hasReceiptAfter(survivor.height()) {
		fail("the engine has lost no block with a receipt, so the step would prove nothing")
	}

	begin := time.Now()
	survivor.ctl("override on " + survivor.id)
	report("  conductorctl override on is done after %.1f s", time.Since(begin).Seconds())
	user.checkReceipts([]*Host{survivor})

	c.revive(c.others(survivor)...)
	c.testbed.await("the others to follow", 2*time.Minute, func() bool { return c.follows(survivor.height() - 1) })
	c.step("  the others are back: override off, restart of op-node, undrain", func() {
		survivor.ctl("override off " + survivor.id)
		survivor.node.stop()
		c.revive(survivor)
		survivor.ctl("undrain " + survivor.id)
	})
	user.checkReceipts(c.hosts)
	c.finalCheck()
}
