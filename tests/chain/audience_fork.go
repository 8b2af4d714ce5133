package main

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"
)

// A rolling upgrade schedules a hard fork on every node but the leader's.

const (
	forksDiffer = "forks_differ"

	forkNotice = 70 * time.Second // from the first upgrade until the fork
	// A leader whose node lists its peers but reaches none is replaced within handOverLimit, so the case watches for longer.
	forkSpan = handOverLimit + 5*time.Second
)

var resetHeadAdvice = regexp.MustCompile(`reset-head 0x[0-9a-f]{64}`)

func (a *AudienceCase) missFork() {
	fork := time.Now().Add(forkNotice).Truncate(a.testbed.blockTime)
	a.mark("the verifier and the standbys get Jovian's time, which is in %.0f s; %s, which leads, does not", time.Until(fork).Seconds(), a.leader.id)
	a.upgrade(a.verifier, fork)
	for _, h := range a.others(a.leader) {
		h.ctl("drain " + h.id)
		a.upgrade(h, fork)
		h.ctl("undrain " + h.id)
	}
	report("  the upgrades are done, %.0f s before the fork", time.Until(fork).Seconds())
	a.observe(fork.Sub(a.begin), never)
	a.demand(slices.ContainsFunc(a.hosts, func(h *Host) bool { return a.problems["critical "+forksDiffer+" "+h.id] != 0 }) ||
		a.problems["critical "+forksDiffer] != 0, "status shows no critical %s before the fork", forksDiffer)
	a.demand(a.leaderStayed(), "leadership has moved before the fork")

	a.mark("the fork")
	a.watchLeadersPeers()
	a.demandAlarm()
	a.observe(forkSpan, never)
	a.demand(a.leaderStayed(), "leadership has moved after the fork")
	if a.audience.head().due.Compare(fork) >= 0 {
		fail("the verifier has accepted a block after the fork, so the case has proved nothing")
	}
	a.returnFromMissedFork(fork)
}

// upgrade restarts the host's engine and node with the fork's time.
func (a *AudienceCase) upgrade(h *Host, fork time.Time) {
	h.node.stop()
	h.engine.stop()
	h.scheduleJovian(fork)
	startEngines(h)
	startNodes(h)
	a.connect()
}

func (h *Host) scheduleJovian(fork time.Time) {
	override := []string{fmt.Sprintf("--override.jovian=%d", fork.Unix())}
	h.engineFlags, h.nodeFlags = override, override
}

// returnFromMissedFork follows "The leader has missed a hard fork" in docs/recovery.md.
func (a *AudienceCase) returnFromMissedFork(fork time.Time) {
	outdated, lastShared := a.leader, a.audience.head().number
	a.abandon(outdated)
	report("  %d acknowledged blocks of %s are discarded", a.proxy.discard(outdated, lastShared), outdated.id)
	// The first blocks of the new branch are too old for gossip, and the verifier's op-node may not close that gap by itself.
	if !a.testbed.within(10*time.Second, func() bool { return a.audience.head().number > lastShared }) {
		report("  the verifier stays at block %d, so its op-node restarts", lastShared)
		a.verifier.node.stop()
		startNodes(a.verifier)
		a.connect()
	}
	a.awaitVerifier()
	a.reportWait()

	report("%s gets the fork's time, and its engine goes back to block %d", outdated.id, lastShared)
	outdated.scheduleJovian(fork)
	startEngines(outdated)
	mustCall[any](outdated.engineURL(), "debug_setHead", fmt.Sprintf("%#x", lastShared))
	a.revive(outdated)
	a.operator("undrain " + outdated.id)
	a.awaitOK()
	a.step("leadership returns to "+outdated.id, func() { a.operator("transfer --to " + outdated.id) })
	if a.sequencer() != outdated {
		fail("%s does not keep the lead", outdated.id)
	}
	a.awaitVerifier()
	a.finish()
}

// abandon takes the outdated leader out of service, and discards its blocks. Leadership returns to it while its node runs, and
// `status` names no reset-head while its engine has the replicated head.
func (a *AudienceCase) abandon(outdated *Host) {
	report("the op-node and the engine of %s stop", outdated.id)
	outdated.node.stop()
	outdated.engine.stop()
	a.testbed.await(outdated.id+" to be unhealthy", timeLimit, func() bool {
		return !returnsTrue(outdated.conductorURL(), "conductor_sequencerHealthy")
	})
	a.testbed.watch(2 * time.Second) // the other members learn of it
	a.operator("drain " + outdated.id + " --force --yes")
	var command string
	if !a.observe(a.elapsed()+timeLimit, func() bool {
		time.Sleep(500 * time.Millisecond)
		command = resetHeadAdvice.FindString(strings.Join(strings.Fields(a.status()), " "))
		return command != ""
	}) {
		fail("status names no reset-head:\n%s", a.status())
	}
	a.operator(command + " --yes")
}
