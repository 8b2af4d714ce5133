package main

import (
	"os"
	"regexp"
	"slices"
	"strings"
	"time"
)

// A member returns whose engine has to sync from its peers. `status` must name no repair for it.

const (
	beyondTheLog = "beyond-log"
	inLightMode  = "light"
	firstSync    = "first-sync"

	missedBlocks = 90 // the log keeps at least 64.
)

var (
	repairs  = regexp.MustCompile(`debug_setHead|admin_exportChain|reset-head|has lost|restart op-node`)
	warnings = regexp.MustCompile(`WARNING .*? -> [^.:]*`)
	digits   = regexp.MustCompile(`\d+`)
)

func runCatchUp(s settings) bool {
	if slices.Contains(s.become, opConductor) || s.locked {
		report("no catch-up beside op-conductor or with --locked")
		return true
	}
	s.members = s.become
	setup := packagedSetup
	setup.column = columnReadme
	shortLog := setup
	shortLog.snapshots, shortLog.noBatcher = true, true
	passes := func(name string, setup Setup, play func(*Cluster)) bool {
		return (s.onlyCase != "" && s.onlyCase != name) || onNewChain(s, setup, play) == ""
	}
	return passes(beyondTheLog, shortLog, (*Cluster).returnFromBeyondTheLog) &&
		passes(inLightMode, setup.with(lightNodes), (*Cluster).returnInLightMode) &&
		(s.engine != opReth || passes(firstSync, shortLog, (*Cluster).returnEmpty))
}

func (c *Cluster) returnFromBeyondTheLog() {
	away := c.loseStandby()
	c.revive(away)
	c.awaitReturn(away)
}

// The engine has no peers at first, so that op-node stays above it for as long as in a long sync.
func (c *Cluster) returnInLightMode() {
	away := c.loseStandby()
	away.peerless = true
	startEngines(away)
	startNodes(away)
	c.testbed.await("op-node to move above its engine", timeLimit, func() bool {
		status, _ := away.syncStatus()
		return status.Safe.Number > away.height()
	})
	c.revive(away)
	c.awaitAdviceToWait()
	c.givePeers(away)
}

// Without peers op-reth stays in the stage in which it downloads the headers, and shows no progress.
func (c *Cluster) returnEmpty() {
	away := c.loseStandby()
	if err := os.RemoveAll(c.testbed.path("engine-" + away.id)); err != nil {
		fail("%v", err)
	}
	away.peerless, away.nodeFlags = true, []string{"--syncmode=execution-layer"}
	c.revive(away)
	c.awaitAdviceToWait()

	standbys := c.standbys()
	other := standbys[1-slices.Index(standbys, away)]
	report("SIGKILL: every process of %s", other.id)
	lostHost.strike(other)
	if c.testbed.within(30*time.Second, func() bool { return strings.Contains(c.harmlessStatus(), "CRITICAL") }) {
		fail("status is critical, although the leader publishes its blocks: %s", c.harmlessStatus())
	}
	c.revive(other)
	c.givePeers(away)
}

func (c *Cluster) awaitAdviceToWait() {
	c.testbed.await("the advice to wait", timeLimit, func() bool { return strings.Contains(c.harmlessStatus(), "wait until") })
	report("  status: %s", warnings.FindString(c.harmlessStatus()))
}

func (c *Cluster) givePeers(away *Host) {
	away.peerless = false
	away.restartEngine()
	c.connect()
	c.awaitReturn(away)
}

func (c *Cluster) loseStandby() *Host {
	c.awaitPresent()
	leader, away := c.sequencer(), c.standbys()[0]
	c.testbed.await("the first blocks", timeLimit, func() bool { return c.follows(5) })
	height := away.height()
	lostHost.strike(away)
	c.testbed.await("the blocks that "+away.id+" misses", 2*time.Minute, func() bool { return leader.height() > height+missedBlocks })
	report("SIGKILL: every process of %s, at block %d; it returns at block %d", away.id, height, leader.height())
	return away
}

// harmlessStatus returns the text of `conductorctl status` on one line, and fails if that names a repair.
func (c *Cluster) harmlessStatus() string {
	text := strings.Join(strings.Fields(c.status()), " ")
	if repairs.MatchString(text) {
		fail("status names a repair for a member that only has to catch up: %s", text)
	}
	return text
}

func (c *Cluster) awaitReturn(away *Host) {
	began, goal, seen := time.Now(), c.sequencer().height(), map[string]bool{}
	c.testbed.await(away.id+" to catch up", 3*time.Minute, func() bool {
		for _, text := range warnings.FindAllString(c.harmlessStatus(), -1) {
			if gist := digits.ReplaceAllString(text, ""); !seen[gist] {
				seen[gist] = true
				report("  status: %s", text)
			}
		}
		return c.follows(goal)
	})
	report("  %s follows after %.1f s", away.id, time.Since(began).Seconds())
	c.step("  leadership moves to "+away.id, func() { c.lead(away) })
	c.finalCheck()
}
