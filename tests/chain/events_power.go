package main

import (
	"fmt"
	"strings"
	"syscall"
	"time"
)

// The events in which every process of every member dies at once.

func (t *Trial) powerFailure() {
	t.saveStates()
	gone, _ := t.cutPower()
	t.revive(t.others(gone)...)
	t.repaired = time.Now()
	t.settles()
}

// powerFailureToGenesis hits op-geth before it has saved any state, so it waits for a snap sync.
func (t *Trial) powerFailureToGenesis() {
	gone, _ := t.cutPower()
	survivors := t.others(gone)
	t.revive(survivors...)
	t.stopsUntil("restart that client once more", func() {
		for _, h := range survivors {
			h.engine.stop()
		}
		t.revive(survivors...)
	})
}

// powerFailureWithBatches makes op-node derive blocks that op-geth has without their state.
func (t *Trial) powerFailureWithBatches() {
	t.saveStates()
	t.demandBatches()
	gone, _ := t.cutPower()
	survivors := t.others(gone)
	startNodes(survivors...) // they may exit before they could be connected
	for _, h := range survivors {
		h.startConductor(false)
		h.conductor.signal(syscall.SIGSTOP) // otherwise it may repair the engine first
	}
	exited := t.testbed.within(10*time.Second, func() bool { return !survivors[0].node.runs() && !survivors[1].node.runs() })
	report("  both op-nodes have exited: %t", exited)
	for _, h := range survivors {
		h.conductor.signal(syscall.SIGCONT)
	}
	t.stopsUntil("call debug_setHead with 0x", func() {
		lostNode.strike(survivors...)
		for _, h := range survivors {
			mustCall[any](h.engineURL(), "debug_setHead", fmt.Sprintf("%#x", h.height()))
			h.engine.stop()
		}
		t.revive(survivors...)
	})
}

// powerFailureAfterOverride leaves op-geth with blocks that have no state and are in no log. The engines have the only copies.
func (t *Trial) powerFailureAfterOverride() {
	t.saveStates()
	t.overrideDrill()
	unstored := t.newestUnacknowledged()
	t.step("large blocks make op-geth write the blocks of the override", t.burst)
	gone, _ := t.cutPower()
	survivors := t.others(gone)
	keeps := func(h *Host) bool { return h.block(unstored.number).Hash == unstored.hash }
	for _, h := range survivors {
		if !keeps(h) || h.height() >= unstored.number {
			fail("the engine of %s has not returned with block %d above its head", h.id, unstored.number)
		}
	}
	t.revive(survivors...)

	const watched = 30 * time.Second // conductorctl gives a repair 25 s before it advises anything
	begin := time.Now()
	t.repaired = begin.Add(watched)
	var status string
	advisesReset := func() bool { return strings.Contains(status, "conductorctl reset-head") }
	continues := t.testbed.within(watched, func() bool {
		time.Sleep(time.Second)
		if !t.has(opConductor) && !advisesReset() {
			status = t.status()
		}
		return len(t.audience.gaps(begin)) >= 2
	})
	if status != "" {
		report("conductorctl status:\n%s", status)
	}
	t.demand(!advisesReset(), "conductorctl status advises reset-head")
	demandBlocks := func(when string) {
		for _, h := range survivors {
			t.demand(keeps(h), "the engine of %s lacks the blocks of the override %s", h.id, when)
		}
	}
	demandBlocks("after the restart")
	if continues {
		t.recovers()
		return
	}
	if t.has(opConductor) {
		t.stop()
	}
	t.reimportAsAdvised(survivors)
	defer func() { t.demand(!t.Stopped, "the remedy does not end the stop") }()
	defer demandBlocks("after the remedy")
	t.settles()
}

// newestUnacknowledged returns the highest published block that no conductor has acknowledged.
func (t *Trial) newestUnacknowledged() (newest Header) {
	published, _ := t.audience.history()
	commits, _ := t.proxy.since(time.Time{})
	for _, commit := range commits {
		delete(published, commit.hash)
	}
	for _, block := range published {
		if block.number > newest.number {
			newest = block
		}
	}
	return newest
}
