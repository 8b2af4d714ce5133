package main

import (
	"strings"
	"time"
)

// expireWindow: no batch reaches L1, so every node derives empty blocks in place of the oldest unsafe ones, and drops all
// that follow. Each further L1 block repeats that, until the sequencer builds the same empty blocks in recover mode.
func (c *Cluster) expireWindow() {
	sequencer, electionsBefore := c.sequencer(), c.elections()
	fall := c.watchNodes().awaitFall(sequencer, 2*time.Duration(c.testbed.window)*c.testbed.l1Period+timeLimit)
	report("  the op-node of %s, which leads, drops %d blocks; its safe head is block %d", sequencer.id, fall.fell, fall.Safe.Number)
	if !c.producesSince(fall.at, electionsBefore) {
		return
	}

	report("  admin_setRecoverMode at every op-node")
	begin, electionsBefore := time.Now(), c.elections()
	c.setRecoverMode()
	if c.producesSince(begin, electionsBefore) {
		c.step("  the other nodes follow", func() {})
		c.finalCheck()
	}
}

func (c *Cluster) setRecoverMode() {
	for _, h := range c.hosts {
		mustCall[any](h.nodeURL(), "admin_setRecoverMode", true)
	}
}

// producesSince watches the chain for some time, prints the figures, and returns whether blocks were acknowledged throughout.
// Derived blocks do not count. If conductord acknowledges none, its status must name the cure.
func (c *Cluster) producesSince(begin time.Time, electionsBefore int) bool {
	const watched, longestPause = 30 * time.Second, 15 * time.Second
	youngest := time.Hour
	c.testbed.within(watched, func() bool {
		if age := c.ageOfHead(); age != 0 && time.Since(begin) > watched/2 {
			youngest = min(youngest, max(age, 0))
		}
		return false
	})
	blocks, refused := c.proxy.since(begin)
	last, pause := begin, time.Duration(0)
	for _, block := range blocks {
		last, pause = block.answered, max(pause, block.answered.Sub(last))
	}
	pause = max(pause, time.Since(last))
	if len(blocks) > 0 {
		report("  first block after %.2f s", blocks[0].answered.Sub(begin).Seconds())
	}
	report("  in %v: %d commits acknowledged, %d refused, longest pause %.2f s; %d elections; in the second half the head was at best "+
		"%.2f s old", watched, len(blocks), len(refused), pause.Seconds(), c.elections()-electionsBefore, youngest.Seconds())
	if pause <= longestPause {
		return true
	}
	if !c.has(opConductor) {
		if status := c.status(); strings.Contains(status, "reset-head") || strings.Contains(status, "admin_setRecoverMode") {
			report("  THE CHAIN HAS STOPPED, and conductorctl status shows the fix:\n%s", status)
			return false
		}
	}
	c.stands()
	return false
}
