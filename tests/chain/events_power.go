package main

import (
	"fmt"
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
