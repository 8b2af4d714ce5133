// Chain runs conductord beside three real op-node with their engines, on a chain of its
// own above an L1 of its own, in one cluster with op-conductor. It prints a line for each event, and ends with 0
// only if every wait was short enough and all nodes have one and the same chain. With --compare it plays the same
// events on both programs, and prints a table.
package main

import (
	"os"
	"slices"
)

func runSteps(cluster *Cluster) {
	testbed := cluster.testbed
	if testbed.only == partOverrides {
		cluster.overrides()
		cluster.finalCheck()
		return
	}
	ages := HeadAges{}
	if !testbed.locked {
		cluster.restartLeaders(ages)
		cluster.migrate(testbed.become)
	}
	cluster.restartLeaders(ages)
	ages.report()
	if testbed.only != partRestarts {
		cluster.disturb()
	}
	cluster.finalCheck()
}

// disturb runs the transfers, faults and drills.
func (c *Cluster) disturb() {
	c.rotateLeadership(c.burst)
	c.loseTheLeader()
	c.injectFaults()
	if c.has(opConductor) {
		report("no disaster beside op-conductor: it does not ask whether another member is overridden")
		return
	}
	c.disaster()
	c.operate()
	c.overrides()
}

func main() {
	s := parse()
	if isolatedTask() != "" {
		if !runIsolatedTask(s) {
			os.Exit(1)
		}
		return
	}
	if s.comparison.wanted {
		if !compare(s) {
			os.Exit(1)
		}
		return
	}
	if slices.Contains([]string{"", partRestarts, partOverrides}, s.only) && onNewChain(s, quickSetup, runSteps) != "" {
		os.Exit(1)
	}
	if (s.only == "" || s.only == partOutages) && !runOutages(s) {
		os.Exit(1)
	}
	if (s.only == "" || s.only == partSurvivor) && !runLoneSurvivor(s) {
		os.Exit(1)
	}
	if (s.only == "" || s.only == partFounder) && !runEmptiedFounder(s) {
		os.Exit(1)
	}
	if (s.only == "" || s.only == partKona) && !runKona(s) {
		os.Exit(1)
	}
	if (s.only == "" || s.only == partReorganisations) && !runReorganisations(s) {
		os.Exit(1)
	}
	if (s.only == "" || s.only == partAdoption) && !runAdoptions(s) {
		os.Exit(1)
	}
	if (s.only == "" || s.only == partTakeover) && !runTakeover(s) {
		os.Exit(1)
	}
	if (s.only == "" || s.only == partTransactions) && !runTransactions(s) {
		os.Exit(1)
	}
	if (s.only == "" || s.only == partCatchUp) && !runCatchUp(s) {
		os.Exit(1)
	}
	if (s.only == "" || s.only == partSlowCommits) && !runSlowCommits(s) {
		os.Exit(1)
	}
	if (s.only == "" || s.only == partAudience) && !runAudience(s) {
		os.Exit(1)
	}
	if (s.only == "" || s.only == partBase) && !runBase(s) {
		os.Exit(1)
	}
}
