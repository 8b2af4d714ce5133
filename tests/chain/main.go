// Chain runs conductord beside three real op-node with their op-geth, on a chain of its
// own above an L1 of its own, in one cluster with op-conductor. It prints a line for each event, and ends with 0
// only if every wait was short enough and all nodes have one and the same chain.
package main

import (
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"strings"
)

type settings struct {
	conductord, programs string
	keep                 bool
	members, become      []string // kinds of conductors, one a host
}

func parse() settings {
	var s settings
	flag.StringVar(&s.conductord, "conductord", "build/release/bin/conductord", "the program")
	flag.StringVar(&s.programs, "programs", "build/chain", "where op-geth, op-node and op-conductor are")
	flag.BoolVar(&s.keep, "keep", false, "keep logs and data of a run that succeeds")
	members := flag.String("members", "op-conductor,op-conductor,op-conductor", "the cluster to begin with")
	become := flag.String("become", "conductord,conductord,conductord", "the conductors that replace them, one after another")
	flag.Parse()
	s.members, s.become = kinds("members", *members), kinds("become", *become)
	s.conductord, _ = filepath.Abs(s.conductord)
	s.programs, _ = filepath.Abs(s.programs)
	return s
}

func kinds(option, text string) []string {
	list := strings.Split(text, ",")
	for _, kind := range list {
		if len(list) != 3 || kind != conductord && kind != opConductor {
			fmt.Fprintf(os.Stderr, "chain: --%s wants three of %s and %s, with commas between\n", option, conductord, opConductor)
			os.Exit(2)
		}
	}
	return list
}

func runSteps(testbed *Testbed) {
	cluster := newChain(testbed)
	cluster.bootstrap()
	cluster.load()
	cluster.upgradeLeader()
	cluster.migrate(testbed.become)
	cluster.upgradeLeader()
	cluster.rotateLeadership()
	cluster.loseTheLeader()
	cluster.injectFaults()
	if cluster.has(opConductor) {
		report("no disaster beside op-conductor: it does not ask whether another member is overridden")
	} else {
		cluster.disaster()
		cluster.operate()
	}
	cluster.finalCheck()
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
