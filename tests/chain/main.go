// Chain runs conductord beside three real op-node with their op-geth, on a chain of its
// own above an L1 of its own, in one group with op-conductor. It prints a line for each event, and ends with 0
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
	members := flag.String("members", "op-conductor,op-conductor,op-conductor", "the group to begin with")
	become := flag.String("become", "conductord,conductord,conductord", "what is put in their place, one after another")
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

func play(stage *Stage) {
	group := newChain(stage)
	group.found()
	group.load()
	group.upgradeLeader()
	group.migrate(stage.become)
	group.upgradeLeader()
	group.handRound()
	group.loseTheLeader()
	group.surprise()
	if group.has(opConductor) {
		say("no disaster beside op-conductor: it does not ask whether another member is overridden")
	} else {
		group.disaster()
		group.operate()
	}
	group.account()
}

func main() {
	s := parse()
	stage := &Stage{settings: s}
	failed := catch(func() {
		stage.open()
		play(stage)
	})
	stage.close(s.keep || failed != "")
	if s.keep || failed != "" {
		fmt.Printf("\nlogs and data: %s\n", stage.dir)
	}
	if failed != "" {
		stage.printLogs()
		fmt.Printf("\nfailed: %s\n", failed)
		os.Exit(1)
	}
}
