package main

import "time"

// The events in which the protocol drops published blocks.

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
