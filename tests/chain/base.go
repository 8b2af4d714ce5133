package main

import (
	"fmt"
	"os"
	"slices"
	"time"
)

// Base's node in place of op-node. The same events run beside op-conductor and beside conductord, with the same variables.

const baseNode = "base-consensus"

var comparedOnBase = []string{opConductor, conductord}

// baseArguments: the node takes its boot nodes from --chain, and those of its default chain are public. This chain has none.
func (h *Host) baseArguments(own string) []string {
	return []string{"node", fmt.Sprintf("--chain=%d", l2ChainID), "--mode=Sequencer", "--logs.stdout.format=json",
		"--l1=" + h.toL1.url, "--l1.beacon=" + h.testbed.beacon.URL, fmt.Sprintf("--l1.slot-duration-override=%.0f", h.testbed.l1Period.Seconds()),
		"--l1-config-file=" + h.testbed.path("l1.json"), "--l2-config-file=" + h.testbed.path("rollup.json"),
		"--l2=" + h.toEngine.url, "--l2.jwt-secret=" + h.testbed.path("jwt"), "--checkpoint.path=" + own + "/checkpoint",
		"--rpc.addr=127.0.0.1", fmt.Sprintf("--rpc.port=%d", h.nodeRPC), "--rpc.enable-admin",
		"--p2p.listen.ip=127.0.0.1", fmt.Sprintf("--p2p.listen.tcp=%d", h.nodeP2P), fmt.Sprintf("--p2p.listen.udp=%d", h.nodeP2P),
		"--p2p.no-bootstore", "--p2p.scoring=off", "--p2p.priv.path=" + own + "/p2p-key", "--p2p.sequencer.key=" + signerKey,
		"--sequencer.stopped", "--sequencer.l1-confs=0", "--conductor.rpc=" + h.proxyURL, "--conductor.binary-commit"}
}

// runBase returns whether the step has passed.
func runBase(s settings) bool {
	if slices.Contains(s.become, opConductor) || s.locked {
		report("no %s in a mixed cluster or with --locked", baseNode)
		return true
	}
	if !isProgram(s.programs, baseNode) {
		report("skipped: %s has no executable %s", s.programs, baseNode)
		return true
	}
	return runIsolatedCopy(baseNode)
}

// compareOnBase runs in the isolated copy of this program.
func compareOnBase(s settings) bool {
	s.engine = opGeth // the only engine with which this node was tried
	setup := packagedSetup
	setup.blockTime, setup.column, setup.otherNode, setup.beacon = comparedBlockTime, columnDropIn, baseNode, startBeacon()
	defer setup.beacon.Close()

	results := BaseResults{}
	for _, kind := range comparedOnBase {
		if s.onlyCase != "" && s.onlyCase != kind {
			continue
		}
		s.members = []string{kind, kind, kind}
		s.become = s.members
		for events := baseEvents(); len(events) > 0; {
			events = playOnBase(&Testbed{settings: s, Setup: setup}, events, results)
		}
	}
	return results.print()
}

// playOnBase plays events on one chain, which saves the time of founding one for each. If an event leaves that chain unfit
// for the next, it returns the remaining ones.
func playOnBase(testbed *Testbed, events []Event, results BaseResults) (remaining []Event) {
	kind, remaining := testbed.members[0], events
	var audience *Audience
	testbed.founding = func(c *Cluster) {
		audience = audienceOfGenesis(c.hosts[0])
		audience.watch(c.hosts)
		c.foundByRunbook()
	}
	var last *Result
	failed := testbed.run(func(c *Cluster) {
		for len(remaining) > 0 {
			event := remaining[0]
			report("== %v, %s", event, kind)
			last, remaining = results.add(kind, event), remaining[1:]
			t := &Trial{Cluster: c, Result: last, audience: audience, patience: 30 * time.Second}
			t.measure(event.play)
			report("== %v: %s", event, results.line(event))
			if last.Stopped || last.Lost > 0 {
				return
			}
		}
		testbed.guard = nil
		c.finalCheck()
	})
	if last == nil { // another chain would not come further
		last, remaining = results.add(kind, events[0]), nil
	}
	last.Error = failed
	if failed != "" {
		testbed.printLogs()
		report("failed: %s", failed)
	}

	if !testbed.keep {
		testbed.removeData()
	}
	if testbed.keep || testbed.record || !last.goesOn() || results.fail(kind) {
		report("logs: %s", testbed.dir)
	} else {
		_ = os.RemoveAll(testbed.dir)
	}
	return remaining
}
