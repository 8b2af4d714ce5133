package main

import (
	"math/rand/v2"
	"time"
)

// storm plays rounds of one hindrance and one fault. The seed chooses roles rather than hosts, and the number of rounds is fixed,
// so that all columns get the same storm.
func (t *Trial) storm() {
	random := rand.New(rand.NewPCG(t.seed, 0))
	hindrances, faults := t.hindrances(), t.stormFaults()
	hindranceOrder := random.Perm(len(hindrances))
	const rounds = 11 // about two minutes
	faultOrder := random.Perm(len(faults))
	for round := range rounds {
		hindrance, fault := hindrances[hindranceOrder[round%len(hindrances)]], faults[faultOrder[round%len(faults)]]
		hindered, struck := t.pickHost(random), t.pickHost(random)
		report("round %d, %s leads: %s (%s), then %s (%s)", round+1, t.sequencer().id, hindrance.what, hindered.id, fault.what, struck.id)
		t.afterBlock()
		hindrance.apply(hindered)
		t.testbed.watch(time.Duration(random.Int64N(int64(2 * t.testbed.blockTime))))
		fault.apply(struck)
		t.testbed.watch(t.testbed.blockTime)
		t.restoreLinks()
		t.revive(t.hosts...)
		t.settles()
	}
	t.demandBatches()
}

// pickHost returns the leader in two of three cases.
func (t *Trial) pickHost(random *rand.Rand) *Host {
	if choice := random.IntN(6); choice < 2 {
		return t.standbys()[choice]
	}
	return t.sequencer()
}

// Disturbance is a part of a storm.
type Disturbance struct {
	what  string
	apply func(*Host)
}

func (t *Trial) hindrances() []Disturbance {
	lostGossip := Disturbance{"lost gossip", func(*Host) { t.loseGossip() }}
	return []Disturbance{
		lostGossip,
		lostGossip,
		{"slow seals", func(h *Host) { h.toEngine.slow(1500*time.Millisecond, sealBlock) }},
		{"slow fork choices of the others", func(h *Host) {
			for _, other := range t.others(h) {
				other.toEngine.slow(400*time.Millisecond, forkChoice)
			}
		}},
		{"slow L1", func(h *Host) { h.toL1.slow(time.Second) }},
		{"no L1", func(h *Host) { h.toL1.cut() }},
	}
}

// stormFaults ignore the errors of their calls: a hindered member may refuse them.
func (t *Trial) stormFaults() []Disturbance {
	faults := []Disturbance{
		{"a transfer", func(*Host) { answers(t.leaderOtherThan(nil).conductorURL(), "conductor_transferLeader") }},
		{"a reset of op-node", func(h *Host) { answers(h.nodeURL(), "admin_resetDerivationPipeline") }},
		{"a cut link to the engine", func(h *Host) { h.toEngine.cut() }},
		{"a frozen host", func(h *Host) { freeze(h.everything(), func() { t.testbed.watch(3 * time.Second) }) }},
	}
	for _, loss := range []Loss{lostNode, lostConductor, lostAllButEngine, lostHost} {
		faults = append(faults, Disturbance{"a killed " + loss.what, func(h *Host) { loss.strike(h) }})
	}
	return faults
}
