package main

import (
	"flag"
	"path/filepath"
	"slices"
	"strings"
)

type settings struct {
	conductord, programs, engine string
	keep, locked, record         bool
	only, onlyCase               string   // --only PART:CASE; empty for all
	restarts                     int      // of the leader's conductor, before and after the migration
	members, become              []string // kinds of conductors, one a host
	comparison                   Comparison
}

func parse() settings {
	var s settings
	flag.StringVar(&s.conductord, "conductord", "build/release/bin/conductord", "the program; conductorctl must be beside it")
	engine := flag.String("engine", "", "op-geth or op-reth; default op-reth if the folder has it")
	flag.BoolVar(&s.record, "record", false, "write the changed answers of each node and engine to the run's folder, and keep it")
	programs := flag.String("programs", "", "the folder with op-node, op-geth, op-batcher and op-conductor; default $"+programsVariable)
	flag.IntVar(&s.restarts, "restarts", 10, "restarts of the leader's conductor, before and again after the replacement")
	only := flag.String("only", "", "run one part: restarts, overrides, outages, survivor, founder, kona, adoption, takeover, transactions, catch-up, slow-commits, base, base:CONDUCTOR, "+
		"audience, audience:CASE with one of "+strings.Join(audienceCases, ", ")+", "+
		"reorganisations, or reorganisations:NAME with one of "+strings.Join(reorganisationNames(), ", "))
	onlyRestarts := flag.Bool("only-restarts", false, "the same as --only restarts")
	onlyOverrides := flag.Bool("only-overrides", false, "the same as --only overrides")
	flag.BoolVar(&s.locked, "locked", false, "run three conductord that require TLS and enforce roles")
	flag.BoolVar(&s.keep, "keep", false, "keep logs and data of a run that succeeds")
	members := flag.String("members", "op-conductor,op-conductor,op-conductor", "the cluster to begin with")
	become := flag.String("become", "conductord,conductord,conductord", "the conductors that replace them, one after another")
	s.comparison.declareOptions()
	flag.Parse()
	s.comparison.checkOptions()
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
	node := opNode
	if s.only == partBase {
		node = baseNode
	}
	s.programs = programsFolder(*programs, node)
	s.engine = chooseEngine(*engine, s.programs)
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
	partSurvivor        = "survivor"
	partFounder         = "founder"
	partTakeover        = "takeover"
	partKona            = "kona"
	partAdoption        = "adoption"
	partTransactions    = "transactions"
	partCatchUp         = "catch-up"
	partSlowCommits     = "slow-commits"
	partAudience        = "audience"
	partBase            = "base"
	partReorganisations = "reorganisations"
)

func (s *settings) selectPart(only string) {
	part, name, named := strings.Cut(only, ":")
	parts := []string{partRestarts, partOverrides, partOutages, partSurvivor, partFounder, partKona, partAdoption, partTakeover, partTransactions, partCatchUp, partSlowCommits, partAudience, partBase, partReorganisations}
	cases := map[string][]string{partBase: comparedOnBase, partReorganisations: reorganisationNames(), partTransactions: {withoutGossip, withFewSlots},
		partSurvivor: {withForce}, partCatchUp: {beyondTheLog, inLightMode, firstSync}, partAudience: audienceCases}
	if part != "" && !slices.Contains(parts, part) || named && !slices.Contains(cases[part], name) {
		quit(exitUsage, "--only wants %s, %s:CONDUCTOR with %s, %s:CASE with one of %s, or %s:NAME with one of %s", strings.Join(parts, ", "),
			partBase, strings.Join(cases[partBase], " or "), partAudience, strings.Join(audienceCases, ", "),
			partReorganisations, strings.Join(cases[partReorganisations], ", "))
	}
	s.only, s.onlyCase = part, name
	switch part {
	case partOverrides, partOutages, partSurvivor, partFounder, partKona:
		exclude("--only "+part, "members", "become", "restarts")
		s.members = s.become
	case partAdoption, partTakeover, partTransactions, partCatchUp, partSlowCommits, partBase:
		exclude("--only "+part, "members", "become", "restarts", "locked")
	case partReorganisations, partAudience:
		exclude("--only "+part, "restarts")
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
