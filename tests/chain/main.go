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
	keep, locked         bool
	only, onlyCase       string   // --only PART:CASE; empty for all
	restarts             int      // of the leader's conductor, before and after the migration
	members, become      []string // kinds of conductors, one a host
}

func parse() settings {
	var s settings
	flag.StringVar(&s.conductord, "conductord", "build/release/bin/conductord", "the program")
	programs := flag.String("programs", "", "the folder with op-node, op-geth and op-conductor; default $"+programsVariable)
	flag.IntVar(&s.restarts, "restarts", 10, "restarts of the leader's conductor, before and again after the replacement")
	only := flag.String("only", "", "run one part: restarts, overrides, outages, kona, reorganisations, or reorganisations:NAME with one of "+
		strings.Join(reorganisationNames(), ", "))
	onlyRestarts := flag.Bool("only-restarts", false, "the same as --only restarts")
	onlyOverrides := flag.Bool("only-overrides", false, "the same as --only overrides")
	flag.BoolVar(&s.locked, "locked", false, "run three conductord that require TLS and enforce roles")
	flag.BoolVar(&s.keep, "keep", false, "keep logs and data of a run that succeeds")
	members := flag.String("members", "op-conductor,op-conductor,op-conductor", "the cluster to begin with")
	become := flag.String("become", "conductord,conductord,conductord", "the conductors that replace them, one after another")
	flag.Parse()
	s.members, s.become = kinds("members", *members), kinds("become", *become)
	if *onlyRestarts {
		exclude("--only-restarts", "only", "only-overrides")
		*only = partRestarts
	}
	if *onlyOverrides {
		exclude("--only-overrides", "only")
		*only = partOverrides
	}
	s.selectPart(*only)
	if s.locked {
		exclude("--locked, which op-conductor lacks,", "members", "become")
		s.members = s.become
	}
	if s.restarts < 1 {
		quit(exitUsage, "--restarts wants 1 or more")
	}
	s.conductord, _ = filepath.Abs(s.conductord)
	s.programs = programsFolder(*programs)
	if s.only == partKona && !isProgram(s.programs, konaNode) {
		quit(exitUsage, "--only %s: %s has no executable %s", partKona, s.programs, konaNode)
	}
	return s
}

// The values of --only.
const (
	partRestarts        = "restarts"
	partOverrides       = "overrides"
	partOutages         = "outages"
	partKona            = "kona"
	partReorganisations = "reorganisations"
)

func (s *settings) selectPart(only string) {
	part, name, named := strings.Cut(only, ":")
	if !slices.Contains([]string{"", partRestarts, partOverrides, partOutages, partKona, partReorganisations}, part) ||
		named && (part != partReorganisations || !slices.Contains(reorganisationNames(), name)) {
		quit(exitUsage, "--only wants %s, %s, %s, %s, %s, or %[5]s:NAME with one of %s", partRestarts, partOverrides, partOutages, partKona,
			partReorganisations, strings.Join(reorganisationNames(), ", "))
	}
	s.only, s.onlyCase = part, name
	switch part {
	case partOverrides, partOutages, partKona:
		exclude("--only "+part, "members", "become", "restarts")
		s.members = s.become
	case partReorganisations:
		exclude("--only reorganisations", "restarts")
		if !given("become") && given("members") { // no conductor is replaced, so either option names the cluster
			s.become = s.members
		}
	}
}

func given(option string) (yes bool) {
	flag.Visit(func(f *flag.Flag) { yes = yes || f.Name == option })
	return yes
}

func exclude(by string, options ...string) {
	for _, option := range options {
		if given(option) {
			quit(exitUsage, "%s excludes --%s", by, option)
		}
	}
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

// onNewChain runs steps on a chain and a cluster of their own, and returns their failure or an empty string.
func onNewChain(s settings, setup Setup, steps func(*Cluster)) string {
	testbed := &Testbed{settings: s, Setup: setup}
	failed := catch(func() {
		testbed.open()
		cluster := newChain(testbed)
		cluster.bootstrap()
		cluster.load()
		steps(cluster)
	})
	testbed.close(s.keep || failed != "")
	if s.keep || failed != "" {
		fmt.Printf("\nlogs and data: %s\n", testbed.dir)
	}
	if failed != "" {
		testbed.printLogs()
		fmt.Printf("\nfailed: %s\n", failed)
	}
	return failed
}

func main() {
	s := parse()
	if slices.Contains([]string{"", partRestarts, partOverrides}, s.only) && onNewChain(s, quickSetup, runSteps) != "" {
		os.Exit(1)
	}
	if (s.only == "" || s.only == partOutages) && !runOutages(s) {
		os.Exit(1)
	}
	if (s.only == "" || s.only == partKona) && !runKona(s) {
		os.Exit(1)
	}
	if (s.only == "" || s.only == partReorganisations) && !runReorganisations(s) {
		os.Exit(1)
	}
}
