package main

import (
	"slices"
	"strings"
	"time"
)

// The events on Base's node. Each ends with three healthy members. None asks a restarted node whether it sequences before that,
// because each such question makes the node begin its first reset again.

func baseEvents() []Event {
	return []Event{
		{name: "runbook", play: (*Trial).reviewFounding},
		{name: "rolling-restart", play: (*Trial).restartEachMember},
		{name: "transfers", play: (*Trial).transferToEachMember},
		{name: "node-killed", play: killedOnBase(lostNode)},
		{name: "engine-killed", play: (*Trial).killEngineOnBase},
		{name: "conductor-killed", play: killedOnBase(lostConductor)},
		{name: "node-frozen", play: frozenOnBase(lostNode)},
		{name: "engine-frozen", play: frozenOnBase(lostEngine)},
		{name: "conductor-frozen", play: frozenOnBase(lostConductor)},
	}
}

func (t *Trial) reviewFounding() {
	t.begin = time.Time{} // the audience has watched since genesis
	t.demand(t.batchesArrive(), "no first batch has arrived")
	if t.has(conductord) {
		status := t.status()
		t.demand(strings.Contains(status, baseNode), "conductorctl status does not say %q", baseNode)
		report("conductorctl status:\n%s", status)
	}
	t.settles()
}

func (t *Trial) restartEachMember() {
	for _, h := range t.hosts {
		t.afterBlock()
		t.drain(h)
		h.conductor.stop()
		h.node.stop()
		startNodes(h)
		h.startConductor(true)
		t.connect()
		t.undrain(h)
		report("%s has been drained, restarted and undrained", h.id)
	}
	t.settles()
	t.demand(len(t.stuckNodes()) == 0, "a node is stuck")
}

// drain does with op-conductor's calls what conductorctl does for conductord.
func (t *Trial) drain(h *Host) {
	if h.kind == conductord {
		h.ctl(t.withMembers("drain " + h.id))
		return
	}
	if h.leads() {
		h.callConductor("transferLeader")
		t.leaderOtherThan(h)
		t.sequencer()
	}
	h.callConductor("pause")
}

func (t *Trial) undrain(h *Host) {
	if h.kind == conductord {
		h.ctl(t.withMembers("undrain " + h.id))
		return
	}
	height := t.audience.head().number + 1
	t.testbed.await(h.id+" to catch up", timeLimit, func() bool { return t.follows(height) })
	h.callConductor("resume")
}

func (t *Trial) transferToEachMember() {
	first := t.sequencer()
	for _, to := range append(t.others(first), first) {
		t.afterBlock()
		t.lead(to)
		t.settles()
		t.demand(t.sequencer() == to, "%s does not keep the lead", to.id)
		report("transfer to %s", to.id)
	}
	t.demand(len(t.stuckNodes()) == 0, "a node is stuck")
}

func killedOnBase(loss Loss) func(*Trial) {
	return func(t *Trial) {
		leader := t.sequencer()
		t.lose(loss, leader)
		t.recovers()
		t.revive(leader)
		t.freeStuckNodes()
		t.settles()
	}
}

func (t *Trial) killEngineOnBase() {
	t.sequencer().node.asked = true // a sequencing node exits if it cannot reach its engine
	killedOnBase(lostEngine)(t)
}

func frozenOnBase(loss Loss) func(*Trial) {
	return func(t *Trial) {
		freeze(loss.of(t.sequencer()), t.recovers)
		t.freeStuckNodes()
		t.settles()
	}
}

// stuckNodes returns the standbys whose nodes keep offering a refused block. A stopped node has no other reason to call its conductor.
func (t *Trial) stuckNodes() []*Host {
	standbys := t.others(t.leaderOtherThan(nil))
	for range 2 { // a node that has just woken may call for a moment
		before := map[*Host]int64{}
		for _, h := range standbys {
			before[h] = h.toConductor.requests.Load()
		}
		t.testbed.watch(t.testbed.blockTime)
		standbys = slices.DeleteFunc(standbys, func(h *Host) bool { return h.toConductor.requests.Load() == before[h] })
		if len(standbys) == 0 {
			break
		}
	}
	return standbys
}

// freeStuckNodes does what the operator has to do, with either conductor.
func (t *Trial) freeStuckNodes() {
	for _, h := range t.stuckNodes() {
		report("the node of %s is stuck on a refused block, and the operator restarts it", h.id)
		t.Stuck++
		t.restartNodes(h)
	}
}
