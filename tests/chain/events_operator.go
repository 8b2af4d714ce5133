package main

import "time"

// The events that an operator causes.

func (t *Trial) restartLeader() {
	t.sequencer().restartConductor()
	t.settles()
}

func (t *Trial) transferTwice() {
	const limit = 500 * time.Millisecond // Base's tool takes a later response for a failure
	transfer := func(method string, params ...any) {
		from := t.sequencer()
		t.afterBlock()
		begin := time.Now()
		from.callConductor(method, params...)
		took := time.Since(begin)
		report("conductor_%s at %s responds after %.2f s", method, from.id, took.Seconds())
		t.demand(took <= limit, "conductor_%s took %.2f s", method, took.Seconds())
		t.leaderOtherThan(from)
		t.settles()
	}
	to := t.standbys()[0]
	transfer("transferLeaderToServer", to.id, to.raftAddress())
	transfer("transferLeader")
}

func (t *Trial) stopByHand() {
	mustCall[string](t.sequencer().nodeURL(), "admin_stopSequencer")
	t.recovers()
}

// overrideDrill uses only op-conductor's calls. The lost members return paused, because op-conductor does not ask whether another
// member is overridden. The first start after the override is by hand, because its log lacks the newest blocks.
func (t *Trial) overrideDrill() {
	last := t.sequencer()
	lost := t.others(last)
	t.lose(lostConductor, lost...)
	t.testbed.await(last.id+" to give up", timeLimit, func() bool { return !last.leads() && !last.sequences() })
	t.override(last)
	for _, h := range lost {
		h.startConductor(true)
	}
	t.awaitBlocks(2)
	t.afterBlock()
	mustCall[string](last.nodeURL(), "admin_stopSequencer")
	t.restartNodes(last) // only a restart ends op-node's own override
	last.callConductor("overrideLeader", false)
	t.lead(last)
	last.startSequencer()
	t.settles()
	callConductors(append([]*Host{last}, lost...), "resume")
	t.recovers()
}

// listWitness adds a witness as the fourth voter, and as the first conductor in the batcher's list.
func (t *Trial) listWitness() {
	witness := t.testbed.host("witness", len(t.hosts)+1)
	witness.kind, witness.peers = conductord, t.hosts[0].peers
	witness.startConductor(false, "OP_CONDUCTOR_WITNESS=true")
	t.sequencer().addVoter(witness)
	t.batcher.kill()
	t.startBatcher(append([]*Host{witness}, t.hosts...))
	t.demandBatches()
}

// demandBatches demands that the present head becomes safe, which no batch that is already on its way can achieve.
func (t *Trial) demandBatches() {
	height := t.audience.head().number
	for t.safeHead() < height && t.batchesArrive() {
	}
	t.demand(t.safeHead() >= height, "the safe head does not reach block %d", height)
}
