package main

import (
	"fmt"
	"time"
)

// loseTheLeader kills parts of the leading host with SIGKILL, and restarts them.
func (c *Cluster) loseTheLeader() {
	for _, loss := range []struct {
		what string
		of   func(*Host) []*Process
	}{
		{"op-node", func(h *Host) []*Process { return []*Process{h.node} }},
		{"conductor", func(h *Host) []*Process { return []*Process{h.conductor} }},
		{"conductor, op-node and op-geth", (*Host).everything},
	} {
		old := c.sequencer()
		c.step(fmt.Sprintf("SIGKILL: %s of %s, which leads", loss.what, old.id), func() {
			begin := time.Now()
			for _, p := range loss.of(old) {
				p.kill()
			}
			successor := c.leaderOtherThan(old)
			report("  %s leads %.2f s later", successor.id, time.Since(begin).Seconds())
		})
		c.step(old.id+" comes back", func() { c.revive(old) })
	}
}
