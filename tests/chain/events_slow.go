package main

import (
	"fmt"
	"slices"
	"time"
)

// The events in which engines or nodes are slow but alive.

// allEnginesNeed that long to begin and to seal each block.
func allEnginesNeed(begin, seal time.Duration) func(*Trial) {
	return func(t *Trial) {
		usual := max(begin, t.testbed.blockTime) + seal + gapTolerance
		t.patience += usual
		for _, h := range t.hosts {
			h.toEngine.slow(begin, beginBlock)
		}
		t.awaitBlocks(1) // it was begun before the fault
		for _, h := range t.hosts {
			h.toEngine.slow(seal, sealBlock)
		}
		t.awaitBlocks(1)
		first := time.Now()
		for time.Since(first) < t.testbed.unsafeInterval+2*t.testbed.blockTime { // by then every member is unhealthy
			t.awaitBlocks(1)
		}
		longest := slices.Max(t.audience.gaps(first))
		t.demand(longest <= usual, "a gap of %.1f s after the first slow block", longest.Seconds())
		t.restoreLinks()
		t.recovers()
	}
}

// delayBlock makes a block slow on every node and at each attempt. Block 0 is the next one that no node has begun.
// It returns the block's timestamp.
func (t *Trial) delayBlock(block int, needed time.Duration) time.Time {
	due := time.Now().Truncate(t.testbed.blockTime).Add(time.Duration(2+block) * t.testbed.blockTime)
	for _, h := range t.hosts {
		h.toEngine.slow(needed, beginBlock, timestampOf(due))
	}
	return due
}

// timestampOf selects the calls that begin the block of that time.
func timestampOf(due time.Time) string { return fmt.Sprintf(`"timestamp":"%#x"`, due.Unix()) }

func (t *Trial) slowBlock() {
	t.delayBlock(0, 6*time.Second)
	t.awaitBlocks(2)
	t.recovers()
}

// slowBlockThenNone cannot be told from two slow blocks in a row.
func (t *Trial) slowBlockThenNone() {
	leader := t.sequencer()
	due := t.delayBlock(0, 6*time.Second)
	leader.toEngine.cut(beginBlock, timestampOf(due.Add(t.testbed.blockTime)))
	t.awaitBlocks(2)
	t.recovers()
}

// slowBlockBesidePeerless tempts the leader to hand over to a member whose blocks would reach no user.
func (t *Trial) slowBlockBesidePeerless() {
	t.holdBatches()
	t.isolate(t.standbys()[0])
	t.awaitBlocks(2)
	t.afterBlock()
	t.delayBlock(0, 5*time.Second)
	t.awaitBlocks(3)
	t.recovers()
}

// slowEverySixthBlock leaves a sequencer enough time to return to the clock after each slow block.
func (t *Trial) slowEverySixthBlock() {
	const period, rounds = 6, 4
	elections := t.elections()
	var last time.Time
	for round := range rounds {
		last = t.delayBlock(round*period, 6*time.Second)
	}
	t.testbed.watch(time.Until(last.Add((period - 1) * t.testbed.blockTime)))
	lag, elections := t.lag(), t.elections()-elections
	t.demand(lag <= gapTolerance, "the chain is %.0f s behind the clock", lag.Seconds())
	t.demand(elections == 0, "%d elections for slow blocks", elections)
}

// The times that an engine needs to answer its conductor.
const (
	busyAnswer    = 200 * time.Millisecond
	crowdedAnswer = 4 * time.Second // long enough to look like a frozen engine
)

func (t *Trial) killNodeOfBusyEngines() {
	for _, h := range t.hosts {
		h.toEngineRPC.slow(busyAnswer)
	}
	t.awaitBlocks(2) // the conductors' earlier answers become outdated
	t.afterBlock()
	leaderLoses(lostNode)(t)
}

// slowBlockOnBusyEngine makes only the engine that builds busy, so each leader looks worse than its standbys.
func slowBlockOnBusyEngine(answer time.Duration) func(*Trial) {
	return func(t *Trial) {
		due := t.delayBlock(0, 6*time.Second)
		busy := t.hosts[0]
		busy.toEngineRPC.slow(answer)
		t.testbed.await("the slow block", 2*t.patience, func() bool {
			if leader := t.leaderOtherThan(nil); leader != busy {
				busy.toEngineRPC.restore()
				leader.toEngineRPC.slow(answer)
				busy = leader
			}
			return !t.audience.head().due.Before(due)
		})
		t.recovers()
	}
}

// lateBlockBehindFailingPorts tempts the leader to stop its working sequencer, although no conductor could start another.
// The standbys' ports fail later, so their last answers are newer than the leader's.
func (t *Trial) lateBlockBehindFailingPorts() {
	t.holdBatches()
	leader := t.sequencer()
	leader.toEngineRPC.refuse()
	t.testbed.watch(t.testbed.blockTime)
	for _, h := range t.others(leader) {
		h.toEngineRPC.refuse()
	}
	report("all engines answer their conductors with HTTP 429")
	due := t.delayBlock(2, t.testbed.blockTime+600*time.Millisecond)
	t.testbed.watch(time.Until(due.Add(t.testbed.blockTime)))
	t.recovers()
}

// slowLeader delivers every block, so only the growing age of its head shows the fault.
func (t *Trial) slowLeader() {
	leader := t.sequencer()
	leader.toEngine.slow(3400*time.Millisecond, beginBlock)
	replaced := func() bool { return t.lag() == 0 && !leader.sequences() }
	t.demand(t.testbed.within(time.Minute, replaced) && !t.testbed.within(4*t.testbed.blockTime, leader.sequences),
		"the slow leader keeps or regains leadership")
}

// noBlockBesideSlowNodes leaves only successors whose op-nodes answer late, but within the 10 s that op-conductor waits.
// The leader's op-node answers at once, so it looks like the best of the three.
func (t *Trial) noBlockBesideSlowNodes() {
	const answer = 6 * time.Second
	leader := t.sequencer()
	for _, h := range t.others(leader) {
		h.toNodeRPC.slow(answer)
	}
	t.testbed.watch(2 * answer) // a health check has two calls
	t.afterBlock()
	leader.toEngine.cut(beginBlock)
	report("the standbys' op-nodes answer their conductors in %v, and the engine of %s begins no further block", answer, leader.id)
	t.recovers()
}
