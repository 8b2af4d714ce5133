package main

import (
	"fmt"
	"syscall"
	"time"
)

// surprise causes unplanned faults that lose no host.
func (g *Group) surprise() {
	old := g.sequencer()
	g.step(fmt.Sprintf("admin_stopSequencer at the op-node of %s, which leads", old.id), func() {
		ask[string](old.nodeURL(), "admin_stopSequencer")
	})
	g.step("all conductors are killed at once, and started again", func() {
		for _, h := range g.hosts {
			h.conductor.kill()
		}
		g.revive(g.hosts...)
	})
	old = g.sequencer()
	g.step(fmt.Sprintf("SIGSTOP: conductor, op-node and op-geth of %s, which leads", old.id), func() {
		begin := time.Now()
		old.signal(syscall.SIGSTOP)
		heir := g.leaderBut(old)
		say("  %s leads %.2f s later, and %s wakes up", heir.id, time.Since(begin).Seconds(), old.id)
		old.signal(syscall.SIGCONT)
	})
}

func (h *Host) signal(what syscall.Signal) {
	for _, p := range h.everything() {
		_ = p.cmd.Process.Signal(what)
	}
}
