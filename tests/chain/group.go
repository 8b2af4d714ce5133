package main

import (
	"slices"
	"strings"
	"time"
)

// Group is three hosts with one chain.
type Group struct {
	stage   *Stage
	hosts   []*Host
	witness Witness
}

const timeLimit = 40 * time.Second // for any automatic reaction of the cluster, on a busy machine

// found lets the first conductor begin a group of its own, and takes in the others, all as op-conductor's runbook says.
func (g *Group) found() {
	leader := g.hosts[0]
	leader.startConductor(true, "OP_CONDUCTOR_RAFT_BOOTSTRAP=true")
	g.stage.await("a group of one", timeLimit, leader.leads)
	ask[any](leader.nodeURL(), "admin_startSequencer", leader.newest().Hash)
	for _, h := range g.hosts[1:] {
		h.startConductor(true)
		leader.takeIn(h)
	}
	for _, h := range g.hosts {
		h.tell("resume")
	}
	g.stage.await("the chain to reach the present", timeLimit, func() bool {
		return time.Since(leader.newest().time()) < 2*blockTime*time.Second
	})
	g.stage.await("the others to follow", timeLimit, func() bool { return g.follows(leader.height()) })
	say("a group of %s, and a chain without a gap", strings.Join(g.stage.members, ", "))
}

func (g *Group) has(kind string) bool {
	return slices.ContainsFunc(g.hosts, func(h *Host) bool { return h.kind == kind })
}

// leaderBut waits for a leader other than `old`.
func (g *Group) leaderBut(old *Host) *Host {
	var found *Host
	g.stage.await("a leader", timeLimit, func() bool {
		for _, h := range g.hosts {
			if h != old && h.leads() {
				found = h
			}
		}
		return found != nil
	})
	return found
}

// step does something to the group, after which it must go on by itself: the leader's node alone sequences, and its
// blocks reach every node that runs.
func (g *Group) step(what string, do func()) {
	say("%s", what)
	const blocks, bearable = 3, 15 * time.Second
	var leader *Host
	var from uint64
	age := g.oldestHead(func() {
		do()
		leader = g.sequencer()
		from = leader.height()
		g.stage.await("new blocks on every node", timeLimit, func() bool { return g.follows(from + blocks) })
	})
	say("  %s sequences, blocks %d to %d are on every node; the newest was never older than %.2f s", leader.id, from+1,
		from+blocks, age.Seconds())
	if age > bearable {
		fail("the chain stood still for too long")
	}
}

// sequencer waits until exactly one node sequences, and on the leader's host.
func (g *Group) sequencer() *Host {
	var found *Host
	g.stage.await("one sequencer, where the leader is", timeLimit, func() bool {
		found = nil
		for _, h := range g.hosts {
			if !h.conductor.runs() || !h.node.runs() {
				continue
			}
			leads := h.leads()
			if leads != h.sequences() || leads && found != nil {
				return false
			}
			if leads {
				found = h
			}
		}
		return found != nil
	})
	return found
}

// follows: whether every running host has that block and is healthy; an unhealthy one would return leadership.
func (g *Group) follows(height uint64) bool {
	for _, h := range g.hosts {
		if h.node.runs() && h.engine.runs() && h.height() < height {
			return false
		}
		if h.node.runs() && h.conductor.runs() && !says(h.conductorURL(), "conductor_sequencerHealthy") {
			return false
		}
	}
	return true
}
