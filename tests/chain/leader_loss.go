package main

import (
	"fmt"
	"time"
)

// Loss is a part of a host.
type Loss struct {
	what string
	of   func(*Host) []*Process
}

var (
	lostNode      = Loss{"node", func(h *Host) []*Process { return []*Process{h.node} }}
	lostConductor = Loss{"conductor", func(h *Host) []*Process { return []*Process{h.conductor} }}
	lostHost      = Loss{"conductor, node and op-geth", (*Host).everything}
)

func (c *Cluster) loseTheLeader() {
	for _, loss := range []Loss{lostNode, lostConductor, lostHost} {
		c.kill(loss)
	}
}

// kill ends a part of the leading host with SIGKILL, and restarts it.
func (c *Cluster) kill(loss Loss) {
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
