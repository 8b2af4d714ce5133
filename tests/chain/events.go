package main

import (
	"fmt"
	"time"
)

// Event is a row of the comparison. README.md describes each.
type Event struct {
	name     string
	play     func(*Trial)
	traits   []Trait
	seed     uint64 // only a storm has one
	onlyOurs bool   // op-conductor lacks the feature
	onlyGeth bool
}

func (e Event) String() string {
	if e.seed != 0 {
		return fmt.Sprintf("%s-%d", e.name, e.seed)
	}
	return e.name
}

func allEvents(seeds []uint64) []Event {
	event := func(name string, play func(*Trial), traits ...Trait) Event {
		return Event{name: name, play: play, traits: traits}
	}
	events := []Event{
		event("bootstrap-by-script", (*Trial).recovers, func(s *Setup) { s.founding = (*Cluster).foundByScript }),
		event("restart", (*Trial).restartLeader),
		event("transfers", (*Trial).transferTwice),
		event("stop-by-hand", (*Trial).stopByHand),
		event("override", (*Trial).overrideDrill),
		{name: "witness", play: (*Trial).listWitness, onlyOurs: true},

		event("node-killed", leaderLoses(lostNode)),
		event("conductor-killed", leaderLoses(lostConductor)),
		event("host-killed", leaderLoses(lostHost)),
		event("engine-killed", (*Trial).killLeadersEngine),
		event("node-frozen", leaderFreezes(lostNode)),
		event("host-frozen", leaderFreezes(lostHost)),
		event("node-resets", (*Trial).resetLeadersNode),
		event("peerless-after-restarts", (*Trial).isolateLeaderAfterRestarts, withOutsider),
		event("founder-emptied", (*Trial).emptyFounder),
		event("all-conductors-killed", allLose(lostConductor)),
		event("all-engines-killed", allLose(lostEngine), lazyEngines),
		event("unpeered-engine-killed", (*Trial).killStandbysEngine, lazyEngines, unpeeredEngines),
		event("power-failure", (*Trial).powerFailure, volatileEngines),
		{name: "power-failure-genesis", play: (*Trial).powerFailureToGenesis, traits: []Trait{unsavedEngines}, onlyOurs: true, onlyGeth: true},
		{name: "power-failure-batches", play: (*Trial).powerFailureWithBatches, traits: []Trait{volatileEngines, exitingNodes},
			onlyOurs: true, onlyGeth: true},
		{name: "power-failure-override", play: (*Trial).powerFailureAfterOverride, traits: []Trait{volatileEngines},
			onlyGeth: true},

		event("behind-lost-gossip", (*Trial).behindByLostGossip),
		event("behind-paused", (*Trial).behindWhilePaused),
		event("behind-crashed-engines", (*Trial).behindByCrashedEngines, lazyEngines),
		event("behind-fork-choice", (*Trial).behindByForkChoice),
		event("behind-slow-l1", (*Trial).behindBySlowL1),

		event("slow-engines", allEnginesNeed(0, 6*time.Second)),
		event("slowest-engines", allEnginesNeed(9*time.Second, 9*time.Second)),
		event("slow-block", (*Trial).slowBlock),
		event("slow-block-then-none", (*Trial).slowBlockThenNone),
		event("slow-block-peerless", (*Trial).slowBlockBesidePeerless, builtInNetwork, withOutsider),
		event("slow-every-sixth", (*Trial).slowEverySixthBlock, builtInNetwork),
		event("slow-leader", (*Trial).slowLeader),
		event("slow-standby-nodes", (*Trial).noBlockBesideSlowNodes, withNodeRPCLinks),
		event("busy-node-killed", (*Trial).killNodeOfBusyEngines, withEngineRPCLinks),
		event("busy-slow-block", slowBlockOnBusyEngine(busyAnswer), withEngineRPCLinks),
		event("crowded-heavy-block", slowBlockOnBusyEngine(crowdedAnswer), withEngineRPCLinks),
		event("ports-failing", (*Trial).lateBlockBehindFailingPorts, withEngineRPCLinks),

		event("reorg-one-block", l1Replaces(1), unhurriedL1),
		event("reorg-deep", l1Replaces(3), unhurriedL1),
		event("reorg-rewinding", l1Replaces(1), unhurriedL1, rewindingEngines),
		event("reorg-unnoticed", (*Trial).reorgUnnoticed, unhurriedL1, distantStandbys),
		event("reorg-forgotten", (*Trial).reorgUnnoticed, unhurriedL1, forgetfulStandbys),
		event("reorg-failover", reorgAndFailover(0), unhurriedL1),
		event("reorg-failover-later", reorgAndFailover(1), unhurriedL1),
		event("reorg-node-frozen", (*Trial).reorgWithFrozenLeader, unhurriedL1),
		event("reorg-window", (*Trial).reorgByWindow, expiringWindow(8)),
		event("standbys-stuck-l1", (*Trial).standbysOnReplacedL1, unhurriedL1, withOutsider),

		event("light-mode", (*Trial).lightMode, lightNodes, unhurriedL1),
		event("light-engines-killed", (*Trial).killEnginesInLightMode, lightNodes, lazyEngines),
		event("execution-layer-sync", (*Trial).restartUnderELSync),
		event(rollupBoost, leaderLoses(lostAllButEngine), withRollupBoost),
	}
	for _, seed := range seeds {
		events = append(events, Event{name: "storm", play: (*Trial).storm, seed: seed})
	}
	return events
}
