package main

import (
	"os"
	"slices"
	"syscall"
	"time"
)

// The events in which processes die, freeze or reset.

func leaderLoses(loss Loss) func(*Trial) {
	return func(t *Trial) {
		leader := t.sequencer()
		t.lose(loss, leader)
		t.recovers()
		t.revive(leader)
		t.settles()
	}
}

func leaderFreezes(loss Loss) func(*Trial) {
	return func(t *Trial) {
		freeze(loss.of(t.sequencer()), t.recovers)
		t.settles()
	}
}

func freeze(processes []*Process, meanwhile func()) {
	for _, p := range processes {
		report("SIGSTOP: %s", p.name)
		p.signal(syscall.SIGSTOP)
		defer p.signal(syscall.SIGCONT)
	}
	meanwhile()
}

func allLose(loss Loss) func(*Trial) {
	return func(t *Trial) {
		t.holdBatches()
		t.crash(loss, t.hosts...)
		t.settles()
	}
}

// crash kills a part of these hosts, and starts it again at once.
func (t *Trial) crash(loss Loss, hosts ...*Host) {
	height := t.audience.head().number
	t.lose(loss, hosts...)
	startEngines(hosts...)
	report("  the engine of %s has %d of %d blocks", hosts[0].id, hosts[0].height(), height)
	t.revive(hosts...)
	t.repaired = time.Now()
}

// emptyFounder tempts a conductor to found a second cluster, beside a node that still sequences.
func (t *Trial) emptyFounder() {
	t.holdBatches()
	founder := t.hosts[0]
	t.lead(founder)
	t.testbed.repeat(t.testbed.blockTime/2, func() { founder.fill(5, 100) }) // from equal pools, two sequencers would build equal blocks
	t.awaitBlocks(1)
	t.afterBlock()
	t.lose(lostConductor, founder)
	if err := os.RemoveAll(founder.raftFolder()); err != nil {
		fail("%v", err)
	}
	founder.startConductor(false, bootstrapFlag)
	report("the conductor of %s is back with an empty directory and the bootstrap flag", founder.id)
	t.testbed.watch(t.testbed.unsafeInterval)
	t.demand(!founder.leads() || !slices.ContainsFunc(t.others(founder), (*Host).leads), "two members lead")
	t.settles()
}

func (t *Trial) killLeadersEngine() {
	leader := t.sequencer()
	t.lose(lostEngine, leader)
	t.demandHandover(leader)
	t.recovers()
}

// resetLeadersNode leaves the node without a head for long. A fault of L1 would not, because op-node has cached all of this short L1.
func (t *Trial) resetLeadersNode() {
	leader := t.sequencer()
	leader.toEngine.slow(5*time.Second, readHead)
	mustCall[any](leader.nodeURL(), "admin_resetDerivationPipeline")
	t.testbed.await("the reset", timeLimit, func() bool {
		status, err := leader.syncStatus()
		return err == nil && status.Unsafe.Number == 0
	})
	t.demandHandover(leader)
	t.recovers()
}

func (t *Trial) demandHandover(leader *Host) {
	const limit = 4 * time.Second // three check intervals, and one more for the transfer on a busy machine
	t.demand(t.testbed.within(limit, func() bool { return slices.ContainsFunc(t.others(leader), (*Host).leads) }),
		"no handover within %v", limit)
}

func (t *Trial) killStandbysEngine() {
	t.holdBatches()
	t.crash(lostEngine, t.standbys()[0])
	t.settles()
}

// isolateLeaderAfterRestarts lets every member fail twice as leader before the fault, which must not delay the handover.
func (t *Trial) isolateLeaderAfterRestarts() {
	t.holdBatches()
	for _, pause := range []time.Duration{25 * time.Second, t.testbed.blockTime} {
		for range t.hosts {
			t.afterBlock()
			leaderLoses(lostNode)(t)
		}
		t.testbed.watch(pause)
	}
	t.afterBlock()
	t.isolate(t.sequencer())
	t.recovers()
}
