package main

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"
)

// Faults that the commits do not show. A verifier outside the cluster judges each case, and `status` must agree with it.

const (
	failedSigner = "signer"
	silentSplit  = "silent-split"
	missedFork   = "missed-fork"
	flagsLost    = "flags-lost"
	blobsLost    = "blobs-lost"
	keyChange    = "key-change"
	laggingL1    = "l1-lag"
	standbyFlags = "standby-flags"
	hungImport   = "hung-import"
	engineAway   = "engine-away"
	wrongPorts   = "wrong-ports"
	strays       = "strays"
	behindNAT    = "nat"

	blocksUnpublished = "blocks_unpublished"

	alarmLimit    = 30 * time.Second // from a fault until `status` shows it
	handOverLimit = 60 * time.Second // from a fault until another member leads
	figuresSpan   = 75 * time.Second // for which a cluster that does not react is watched
)

var audienceCases = []string{failedSigner, silentSplit, missedFork, flagsLost, blobsLost, keyChange, laggingL1, standbyFlags, hungImport,
	engineAway, wrongPorts, strays, behindNAT}

// AudienceCase is one fault on a chain of its own.
type AudienceCase struct {
	*Cluster
	leader, verifier *Host // the leader before the fault
	audience         *Audience
	begin            time.Time // of the fault
	earlierElections int
	misses           []string // the demands that were not met; the case continues after each

	lastPoll time.Time
	problems map[string]time.Duration // when `status` first showed each problem, from `begin` on
}

func runAudience(s settings) bool {
	if s.locked || len(slices.Compact(slices.Clone(s.become))) > 1 {
		report("no audience cases in a mixed cluster or with --locked")
		return true
	}
	passed := true
	for _, name := range audienceCases {
		switch {
		case s.onlyCase != "" && s.onlyCase != name:
		case s.become[0] == opConductor && name != failedSigner && name != silentSplit && name != hungImport && name != engineAway:
			report("skipped: %s needs conductorctl", name)
		case name == silentSplit || name == behindNAT:
			passed = runWithFirewall(name) && passed
		default:
			passed = playAudienceCase(s, name) && passed
		}
	}
	return passed
}

func playAudienceCase(s settings, name string) bool {
	s.members = s.become
	if name == missedFork || name == standbyFlags {
		s.engine = opGeth // these cases give the engine a flag of op-geth
	}
	setup := packagedSetup.with(withOutsider)
	// On a public chain batches are minutes apart. Here they would bring the verifier the blocks that gossip does not.
	setup.blockTime, setup.column, setup.noBatcher = comparedBlockTime, columnReadme, true
	setup.banning, setup.remoteSigners = true, name == failedSigner
	if name == blobsLost {
		setup.noBatcher, setup.blobs = false, &Blobs{}
	}
	if name == standbyFlags {
		setup.noBatcher = false
	}
	setup.readsKeyOften, setup.translated = name == keyChange, name == behindNAT
	if s.members[0] == opConductor {
		setup.column = columnDropIn
	}
	play := map[string]func(*AudienceCase){failedSigner: (*AudienceCase).failSigner, silentSplit: (*AudienceCase).splitSilently,
		missedFork: (*AudienceCase).missFork, flagsLost: (*AudienceCase).loseFlags, blobsLost: (*AudienceCase).loseBlobs,
		keyChange: (*AudienceCase).changeKey, laggingL1: (*AudienceCase).lagBehindL1, standbyFlags: (*AudienceCase).misconfigureStandbys,
		hungImport: (*AudienceCase).hangImport, wrongPorts: (*AudienceCase).misdirectStandbys, strays: (*AudienceCase).bearStrays,
		engineAway: (*AudienceCase).loseEngineInImport, behindNAT: (*AudienceCase).failOverBehindNAT}[name]
	return onNewChain(s, setup, func(c *Cluster) {
		a := &AudienceCase{Cluster: c, leader: c.sequencer(), verifier: c.outsiders[0], audience: c.watchEngines()}
		a.awaitVerifier()
		if failed := catch(func() { play(a) }); failed != "" {
			a.misses = append(a.misses, failed)
		}
		if len(a.misses) > 0 {
			fail("%s: %s", name, strings.Join(a.misses, "; "))
		}
	}) == ""
}

// mark starts the clock of the figures.
func (a *AudienceCase) mark(format string, arguments ...any) {
	report(format, arguments...)
	a.begin, a.earlierElections, a.problems = time.Now(), a.elections(), map[string]time.Duration{}
}

func (a *AudienceCase) elapsed() time.Duration { return time.Since(a.begin) }

func (a *AudienceCase) leaderStayed() bool {
	return a.elections() == a.earlierElections && a.leader.leads()
}

// demand judges only conductord. A cluster of op-conductor gives figures.
func (a *AudienceCase) demand(met bool, format string, arguments ...any) {
	if !met && a.has(conductord) {
		a.misses = append(a.misses, fmt.Sprintf(format, arguments...))
		report("  MISSED: "+format, arguments...)
	}
}

// awaitVerifier waits until the verifier has a block that the sequencer has not built yet.
func (a *AudienceCase) awaitVerifier() {
	goal := a.sequencer().height() + 1
	a.testbed.await("a new block at the verifier", timeLimit, func() bool { return a.audience.head().number >= goal })
}

// reportWait prints and returns the verifier's longest wait for a block.
func (a *AudienceCase) reportWait() time.Duration {
	open := time.Since(a.audience.head().seen)
	longest, remark := slices.Max(append(a.audience.gaps(a.begin), open)), ""
	if longest == open && open > a.testbed.blockTime {
		remark = ", and it still waits"
	}
	report("  in %.0f s with %s: %d elections; the verifier's longest wait for a block was %.1f s%s", a.elapsed().Seconds(),
		a.hosts[0].kind, a.elections()-a.earlierElections, longest.Seconds(), remark)
	return longest
}

// finish demands one chain on the members and the verifier, with every block that the verifier has ever shown.
func (a *AudienceCase) finish() {
	published, chain := a.audience.history()
	if lost := a.audit(published, chain).lost; len(lost) > 0 {
		fail("the verifier has lost %d blocks", len(lost))
	}
	head := uint64(len(chain) - 1)
	a.testbed.await("the members to have the verifier's head", timeLimit, func() bool { return a.hosts[0].block(head).Hash == chain[head] })
	a.finalCheck()
}

// Problem is an entry of `conductorctl status --output json`.
type Problem struct{ Severity, Code, Member, Text, Fix string }

func (p Problem) String() string {
	return strings.TrimSpace(p.Severity + " " + p.Code + " " + p.Member)
}

func (a *AudienceCase) currentProblems() []Problem {
	text, _ := a.hosts[0].tryCtl("status --output json") // a problem is a non-zero exit code
	var status struct{ Problems []Problem }
	if err := json.NewDecoder(strings.NewReader(text)).Decode(&status); err != nil {
		fail("conductorctl status --output json: %v\n%s", err, text)
	}
	return status.Problems
}

// noteProblems reads `status` at most once a second, and prints each problem when it first appears.
func (a *AudienceCase) noteProblems() {
	if !a.has(conductord) || time.Since(a.lastPoll) < time.Second {
		return
	}
	a.lastPoll = time.Now()
	for _, problem := range a.currentProblems() {
		if _, seen := a.problems[problem.String()]; !seen {
			a.problems[problem.String()] = a.elapsed()
			report("  after %.0f s, %v: %s -> %s", a.elapsed().Seconds(), problem, problem.Text, problem.Fix)
		}
	}
}

// observe notes the problems until `done` comes true, but no longer than `limit` from the mark on.
func (a *AudienceCase) observe(limit time.Duration, done func() bool) bool {
	return a.testbed.within(limit-a.elapsed(), func() bool {
		a.noteProblems()
		return done()
	})
}

func never() bool { return false }

// demandAlarm waits for the critical problem of the leader, and then reads the first line of `status`.
func (a *AudienceCase) demandAlarm() {
	if !a.has(conductord) {
		return
	}
	alarm := Problem{Severity: "critical", Code: blocksUnpublished, Member: a.leader.id}.String()
	a.demand(a.observe(alarmLimit, func() bool { return a.problems[alarm] != 0 }), "status does not show %q within %v", alarm, alarmLimit)
	headline, _, _ := strings.Cut(a.status(), "\n")
	report("  status begins with: %s", headline)
	a.demand(!strings.HasPrefix(headline, "Blocks are being produced"), "the first line of status hides the fault")
}

// watchLeadersPeers prints when the leader's node stops listing a standby's node as connected.
func (a *AudienceCase) watchLeadersPeers() {
	begin, listed := a.begin, map[string]*Host{}
	for _, h := range a.others(a.leader) {
		listed[h.peerID()] = h
	}
	a.testbed.repeat(500*time.Millisecond, func() {
		answer, err := try[struct{ Peers object }](time.Second, a.leader.nodeURL(), "opp2p_peers", true)
		for peer, h := range listed {
			if err == nil && answer.Peers[peer] == nil {
				report("  after %.1f s, opp2p_peers of %s no longer lists %s", time.Since(begin).Seconds(), a.leader.id, h.id)
				delete(listed, peer)
			}
		}
	})
}

func (a *AudienceCase) failSigner() {
	a.mark("the signer of %s, which leads, answers with errors", a.leader.id)
	a.leader.signer.expired.Store(true)
	a.watchLeadersPeers()
	a.demandAlarm()
	moved := a.observe(figuresSpan, func() bool { return slices.ContainsFunc(a.others(a.leader), (*Host).leads) })
	a.demand(moved && a.elapsed() <= handOverLimit, "no other member leads within %v", handOverLimit)
	if !moved {
		a.reportWait()
		return
	}
	report("  after %.1f s, %s leads", a.elapsed().Seconds(), a.leaderOtherThan(a.leader).id)
	a.awaitVerifier()
	a.reportWait()
	a.finish()
}

// tryOperator runs conductorctl, prints its output, and returns whether it has succeeded.
func (a *AudienceCase) tryOperator(line string) bool {
	begin := time.Now()
	output, err := a.hosts[0].tryCtl(line)
	outcome := "succeeds"
	if err != nil {
		outcome = "ends with " + err.Error()
	} else if at := strings.LastIndex(output, "Done"); at >= 0 { // without the tables and the plan
		output = output[at:]
	}
	report("  conductorctl %s %s after %.1f s: %s", line, outcome, time.Since(begin).Seconds(), strings.Join(strings.Fields(output), " "))
	return err == nil
}

func (a *AudienceCase) operator(line string) {
	if !a.tryOperator(line) {
		fail("conductorctl %s has failed", line)
	}
}

// awaitOK waits until every problem has ended by itself.
func (a *AudienceCase) awaitOK() {
	if !a.testbed.within(2*timeLimit, func() bool {
		time.Sleep(500 * time.Millisecond)
		return len(a.currentProblems()) == 0
	}) {
		fail("status does not return to OK:\n%s", a.status())
	}
}
