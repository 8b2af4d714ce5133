package main

import (
	"slices"
	"time"
)

// The events in which engines are ahead of their op-nodes, as after a reorganisation, although L1 has not changed.

// behindByLostGossip makes several attempts. op-node looks for a gap two block times after its last import, and sees one only if the
// block after the lost one has come by then. A slightly late import makes that likely.
func (t *Trial) behindByLostGossip() {
	t.holdBatches()
	for range 3 {
		leader := t.sequencer()
		for _, h := range t.others(leader) {
			h.toEngine.slow(60*time.Millisecond, forkChoice)
		}
		t.awaitBlocks(1)
		t.afterBlock()
		t.restoreLinks()
		t.loseGossip()
		report("the standbys miss a block")
		if t.enginesGetAhead(leader, 3*t.testbed.blockTime/2) {
			break
		}
		t.settles()
	}
	t.lose(lostAllButEngine, t.sequencer())
	t.recovers()
}

// behindWhilePaused needs the pause to keep conductord from posting the missing blocks.
func (t *Trial) behindWhilePaused() {
	t.holdBatches()
	leader := t.sequencer()
	standbys := t.others(leader)
	callConductors(append(standbys, leader), "pause") // a leader that is paused first hands over
	t.lose(lostNode, standbys...)
	t.awaitBlocks(3)
	t.revive(standbys...)
	t.failWhileBehind(leader, 8*t.testbed.blockTime)
	callConductors(standbys, "resume")
	t.recovers()
}

func (t *Trial) behindByCrashedEngines() {
	t.holdBatches()
	leader := t.sequencer()
	t.crash(lostEngine, t.others(leader)...)
	t.failWhileBehind(leader, 6*t.testbed.blockTime)
	t.recovers()
}

// failWhileBehind kills the leader when both other engines are ahead of their nodes, or else after the limit, since a conductor may
// close the gap first. The leader's engine stays, and serves the missing blocks.
func (t *Trial) failWhileBehind(leader *Host, limit time.Duration) {
	t.enginesGetAhead(leader, limit)
	t.lose(lostAllButEngine, leader)
}

func (t *Trial) enginesGetAhead(leader *Host, limit time.Duration) bool {
	inStep := func(h *Host) bool {
		block, _ := h.tryNewest()
		status, _ := h.syncStatus()
		return status.Unsafe.Number == 0 || status.Unsafe.Number >= uint64(block.Number)
	}
	lastInStep := time.Now()
	hit := t.testbed.within(limit, func() bool {
		if slices.ContainsFunc(t.others(leader), inStep) {
			lastInStep = time.Now()
		}
		return time.Since(lastInStep) > 200*time.Millisecond // every import puts the engine ahead for a moment
	})
	report("  both other engines are ahead of their nodes: %t", hit)
	return hit
}

func (t *Trial) behindByForkChoice() {
	for _, h := range t.hosts {
		h.toEngine.slow(400*time.Millisecond, forkChoice)
	}
	for range 3 {
		t.awaitBlocks(2)
		t.sequencer().callConductor("transferLeader")
	}
	t.recovers()
}

// behindBySlowL1 uses the sync mode in which op-node gives each block to its engine at once, but updates its status only when it
// no longer waits for L1.
func (t *Trial) behindBySlowL1() {
	t.holdBatches()
	for _, h := range t.standbys() {
		t.restartInSyncMode(executionLayer, h)
	}
	t.settles()
	leader := t.sequencer()
	for _, h := range t.others(leader) {
		h.toL1.slow(5 * time.Second)
	}
	t.failWhileBehind(leader, 8*t.testbed.blockTime)
	t.testbed.watch(3 * t.testbed.blockTime)
	t.restoreLinks()
	t.recovers()
}
