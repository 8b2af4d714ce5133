package main

import (
	"fmt"
	"syscall"
	"time"
)

// Loss is a part of a host.
type Loss struct {
	what string
	of   func(*Host) []*Process
}

var (
	lostNode         = Loss{"node", func(h *Host) []*Process { return []*Process{h.node} }}
	lostConductor    = Loss{"conductor", func(h *Host) []*Process { return []*Process{h.conductor} }}
	lostHost         = Loss{"conductor, node and engine", (*Host).everything}
	lostEngine       = Loss{"engine", func(h *Host) []*Process { return []*Process{h.engine} }}
	lostAllButEngine = Loss{"conductor and node", func(h *Host) []*Process { return []*Process{h.conductor, h.node} }}
)

// strike kills that part of all these hosts at the same moment.
func (l Loss) strike(hosts ...*Host) {
	var all []*Process
	for _, h := range hosts {
		all = append(all, l.of(h)...)
	}
	for _, p := range all {
		p.signal(syscall.SIGKILL)
	}
	for _, p := range all {
		p.kill()
	}
}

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
		loss.strike(old)
		successor := c.leaderOtherThan(old)
		report("  %s leads %.2f s later", successor.id, time.Since(begin).Seconds())
	})
	c.step(old.id+" comes back", func() { c.revive(old) })
}
