package main

import (
	"fmt"
	"os"
	"slices"
	"time"
)

// Planned operations, while blocks flow.

// migrate exchanges one conductor after another, by the steps of docs/install.md.
func (g *Group) migrate(become []string) {
	for i, h := range g.hosts {
		if h.kind != become[i] {
			g.step(fmt.Sprintf("%s: %s in place of %s", h.id, become[i], h.kind), func() { g.exchange(h, become[i]) })
		}
	}
	if g.has(opConductor) {
		return
	}
	for _, h := range g.hosts {
		if h.mixed {
			g.step(h.id+" is started again, without compat=go", func() {
				h.mixed = false
				h.conductor.stop()
				h.startConductor(false)
			})
		}
	}
}

func (g *Group) exchange(h *Host, kind string) {
	if h.leads() {
		h.tell("transferLeader")
	}
	g.leaderBut(h).tell("removeServer", h.id, 0)
	h.conductor.stop()
	if err := os.RemoveAll(h.raftFolder()); err != nil {
		fail("%v", err)
	}
	h.kind = kind
	h.startConductor(true)
	g.leaderBut(h).tell("addServerAsNonvoter", h.id, h.raftAddress(), 0)
	time.Sleep(time.Second) // a log of some dozen blocks has come by then
	g.leaderBut(h).takeIn(h)
	h.tell("resume")
}

// handRound transfers leadership to each member in turn, and back to the first; each time while large blocks are made.
func (g *Group) handRound() {
	first := g.sequencer()
	for i := range g.hosts {
		from := g.sequencer()
		to := g.hosts[(slices.Index(g.hosts, first)+1+i)%len(g.hosts)]
		g.step(fmt.Sprintf("%s hands the lead to %s", from.id, to.id), func() {
			g.burst()
			from.tell("transferLeaderToServer", to.id, to.raftAddress())
			g.stage.await(to.id+" to lead", timeLimit, to.leads)
		})
	}
}

// upgradeLeader restarts the leader's conductor with SIGTERM and no other step, as a service manager does.
func (g *Group) upgradeLeader() {
	h := g.sequencer()
	g.step(fmt.Sprintf("upgrade: %s of the leader %s is restarted", h.kind, h.id), func() {
		h.conductor.stop()
		h.startConductor(false)
	})
}
