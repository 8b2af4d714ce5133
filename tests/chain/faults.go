package main

import (
	"fmt"
	"syscall"
	"time"
)

// injectFaults causes unplanned faults that lose no host.
func (c *Cluster) injectFaults() {
	old := c.sequencer()
	c.step(fmt.Sprintf("admin_stopSequencer at the op-node of %s, which leads", old.id), func() {
		mustCall[string](old.nodeURL(), "admin_stopSequencer")
	})
	c.step("all conductors are killed at once, and started again", func() {
		lostConductor.strike(c.hosts...)
		c.revive(c.hosts...)
	})
	if !c.has(opConductor) {
		c.freezeTheNode()
	}
	old = c.sequencer()
	c.step(fmt.Sprintf("SIGSTOP: conductor, op-node and engine of %s, which leads", old.id), func() {
		begin := time.Now()
		old.signal(syscall.SIGSTOP)
		successor := c.leaderOtherThan(old)
		report("  %s leads %.2f s later, and %s wakes up", successor.id, time.Since(begin).Seconds(), old.id)
		old.signal(syscall.SIGCONT)
	})
}

// freezeTheNode leaves the leader's conductor alive, so that conductor must notice the fault.
func (c *Cluster) freezeTheNode() {
	old := c.sequencer()
	c.step(fmt.Sprintf("SIGSTOP: op-node of %s, which leads", old.id), func() {
		begin := time.Now()
		old.node.signal(syscall.SIGSTOP)
		successor := c.leaderOtherThan(old)
		report("  %s leads %.2f s later, and %s wakes up", successor.id, time.Since(begin).Seconds(), old.id)
		old.node.signal(syscall.SIGCONT)
	})
}

func (h *Host) signal(what syscall.Signal) {
	for _, p := range h.everything() {
		p.signal(what)
	}
}
