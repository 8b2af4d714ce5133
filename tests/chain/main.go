// Chain runs conductord beside three real op-node with their op-geth, on a chain of its
// own above an L1 of its own, in one cluster with op-conductor. It prints a line for each event, and ends with 0
// only if every wait was short enough and all nodes have one and the same chain.
package main

import (
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

type settings struct {
	conductord, programs string
	keep, onlyRestarts   bool
	onlyOverrides        bool
	locked               bool
	restarts             int      // of the leader's conductor, before and after the migration
	members, become      []string // kinds of conductors, one a host
}

func parse() settings {
	var s settings
	flag.StringVar(&s.conductord, "conductord", "build/release/bin/conductord", "the program")
	programs := flag.String("programs", "", "the folder with op-node, op-geth and op-conductor; default $"+programsVariable)
	flag.IntVar(&s.restarts, "restarts", 10, "restarts of the leader's conductor, before and again after the replacement")
	flag.BoolVar(&s.onlyRestarts, "only-restarts", false, "end after the restarts")
	flag.BoolVar(&s.onlyOverrides, "only-overrides", false, "run only the restart and the expiry of an override, on three conductord")
	flag.BoolVar(&s.locked, "locked", false, "run three conductord that require TLS and enforce roles")
	flag.BoolVar(&s.keep, "keep", false, "keep logs and data of a run that succeeds")
	members := flag.String("members", "op-conductor,op-conductor,op-conductor", "the cluster to begin with")
	become := flag.String("become", "conductord,conductord,conductord", "the conductors that replace them, one after another")
	flag.Parse()
	s.members, s.become = kinds("members", *members), kinds("become", *become)
	if s.onlyOverrides {
		flag.Visit(func(given *flag.Flag) {
			if slices.Contains([]string{"members", "become", "restarts", "only-restarts"}, given.Name) {
				quit(exitUsage, "--only-overrides excludes --%s", given.Name)
			}
		})
		s.members = s.become
	}
	if s.locked {
		flag.Visit(func(given *flag.Flag) {
			if given.Name == "members" || given.Name == "become" {
				quit(exitUsage, "--locked excludes --%s: op-conductor has no locks", given.Name)
			}
		})
		s.members = s.become
	}
	if s.restarts < 1 {
		quit(exitUsage, "--restarts wants 1 or more")
	}
	s.conductord, _ = filepath.Abs(s.conductord)
	s.programs = programsFolder(*programs)
	return s
}

func kinds(option, text string) []string {
	list := strings.Split(text, ",")
	for _, kind := range list {
		if len(list) != 3 || kind != conductord && kind != opConductor {
			quit(exitUsage, "--%s wants three of %s and %s, with commas between", option, conductord, opConductor)
		}
	}
	return list
}

func runSteps(testbed *Testbed) {
	cluster := newChain(testbed)
	cluster.bootstrap()
	cluster.load()
	if testbed.onlyOverrides {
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
	if !testbed.onlyRestarts {
		cluster.disturb()
	}
	cluster.finalCheck()
}

// disturb runs the transfers, faults and drills.
func (c *Cluster) disturb() {
	c.rotateLeadership()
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
	testbed := &Testbed{settings: s}
	failed := catch(func() {
		testbed.open()
		runSteps(testbed)
	})
	testbed.close(s.keep || failed != "")
	if s.keep || failed != "" {
		fmt.Printf("\nlogs and data: %s\n", testbed.dir)
	}
	if failed != "" {
		testbed.printLogs()
		fmt.Printf("\nfailed: %s\n", failed)
		os.Exit(1)
	}
}
