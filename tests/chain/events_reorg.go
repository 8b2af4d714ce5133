package main

import (
	"slices"
	"time"
)

// The events in which the protocol drops published blocks, or seems to.

// unhurriedL1 leaves time for an L1 block to become an origin before the next one comes.
func unhurriedL1(s *Setup) { s.l1Period = 5 * time.Second }

func l1Replaces(depth uint64) func(*Trial) {
	return func(t *Trial) {
		t.withCause(func() {
			t.awaitLongerL1(depth)
			t.recovers()
		})
	}
}

// awaitLongerL1 replaces blocks of L1, and returns when the nodes can notice that.
func (t *Trial) awaitLongerL1(depth uint64) {
	t.replaceL1Blocks(depth)
	old := uint64(t.l1.newest().Number) + depth
	t.testbed.await("the new branch of L1", timeLimit, func() bool { return uint64(t.l1.newest().Number) > old })
}

func (t *Trial) reorgUnnoticed() {
	t.holdBatches()
	t.lead(t.hosts[0])
	t.withCause(func() {
		t.awaitLongerL1(1)
		t.recovers()
		t.testbed.watch(t.testbed.unsafeInterval) // members on the dropped branch become unhealthy meanwhile
		t.recovers()
	})
}

// reorgAndFailover kills the leader after that many blocks of the new branch.
func reorgAndFailover(blocks int) func(*Trial) {
	return func(t *Trial) {
		t.withCause(func() {
			r := t.reorganise(1)
			if !r.awaitNewBranch(blocks) {
				t.stop()
			}
			r.killLeader()
			t.recovers()
		})
	}
}

func (t *Trial) reorgWithFrozenLeader() {
	leader := t.sequencer()
	t.withCause(func() {
		t.awaitLongerL1(1)
		freeze(lostNode.of(leader), t.recovers)
	})
}

// reorgByWindow needs its own test for a stop, because derived blocks appear also without a sequencer.
func (t *Trial) reorgByWindow() {
	t.withCause(func() {
		t.watchNodes().awaitFall(t.sequencer(), 2*timeLimit)
		t.testbed.watch(2 * t.testbed.l1Period)
		report("the window has expired: admin_setRecoverMode at every op-node")
		t.setRecoverMode()
		t.testbed.watch(2 * t.testbed.l1Period)
		if !t.testbed.within(t.patience, func() bool { return t.lag() == 0 }) {
			t.stop()
		}
		t.recovers()
	})
}

// standbysOnReplacedL1 lets a majority of the nodes contradict the origin of a sound block that they have never had.
func (t *Trial) standbysOnReplacedL1() {
	t.holdBatches()
	t.audience.watch(t.hosts) // the outsider only keeps the leader's peer count up, and would not see a fork
	leader := t.sequencer()
	sound, stuck := append([]*Host{leader}, t.outsiders...), t.others(leader)
	orphan := t.strandOnOrphan(stuck, sound)
	t.testbed.await("the new branch of L1", timeLimit, func() bool { return t.l1.hashAt(orphan) != "" })
	t.splitGossip(stuck, sound, func() {
		report("the standbys lose gossip")
		t.testbed.await("an origin on the new branch", timeLimit, func() bool { return t.audience.head().origin.Number >= orphan })
		t.testbed.watch(3 * t.testbed.blockTime) // any longer, and the lost gossip alone could cause a handover
	})
	t.recovers()
}

// strandOnOrphan shows the next block of L1 only to the stuck nodes, cuts them off from L1, and removes that block.
// It returns the block's number.
func (t *Trial) strandOnOrphan(stuck, sound []*Host) uint64 {
	awaitHead := func(hosts []*Host, number uint64) {
		t.testbed.await("the nodes to see a block of L1", timeLimit, func() bool {
			return !slices.ContainsFunc(hosts, func(h *Host) bool {
				status, _ := h.syncStatus()
				return status.HeadL1.Number < number
			})
		})
	}
	common := uint64(t.l1.newest().Number) + 1
	awaitHead(sound, common)
	for _, h := range sound {
		h.toL1.cut()
		defer h.toL1.restore()
	}
	awaitHead(stuck, common+1)
	for _, h := range stuck {
		h.toL1.cut()
	}
	t.l1.rewindTo(common)
	report("L1 removes block %d, at which the standbys are stuck", common+1)
	return common + 1
}
