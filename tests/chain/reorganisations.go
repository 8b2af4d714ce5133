package main

import (
	"fmt"
	"slices"
	"strings"
	"time"
)

// The cases in which the protocol drops acknowledged blocks. Each has a chain of its own, because op-conductor does not
// survive all of them, and because a chain without a batcher never recovers from an expired window.

type reorganisationCase struct {
	name, what string
	setup      Setup
	run        func(*Cluster)
}

func reorganisationCases() []reorganisationCase {
	packaged := packagedSetup
	distant, forgetful, shortWindow := packaged.with(distantStandbys), packaged.with(forgetfulStandbys), packaged.with(expiringWindow(12))
	return []reorganisationCase{
		{"one-block", "L1 replaces one block", packaged, (*Cluster).replaceOneBlock},
		{"deep", "L1 replaces more than healthcheck.unsafe-interval", packaged, (*Cluster).replaceManyBlocks},
		{"unnoticed", "L1 replaces one block, and only the sequencing node notices", distant, (*Cluster).replaceUnnoticed},
		{"forgotten", "the same, and the other nodes cannot read the replaced block", forgetful, (*Cluster).replaceUnnoticed},
		{"failover", "L1 replaces one block, and the leader dies before the first new block", packaged, (*Cluster).failBeforeNewBranch},
		{"failover-later", "L1 replaces one block, and the leader dies after the first new block", packaged, (*Cluster).failOnNewBranch},
		{"window", "the sequencing window expires", shortWindow, (*Cluster).expireWindow},
	}
}

func reorganisationNames() (names []string) {
	for _, one := range reorganisationCases() {
		names = append(names, one.name)
	}
	return names
}

// runReorganisations runs every selected case, also after a failure, and returns whether all have passed.
func runReorganisations(s settings) bool {
	s.members = s.become
	var failed []string
	for _, one := range reorganisationCases() {
		if s.onlyCase != "" && s.onlyCase != one.name {
			continue
		}
		report("%s:%s, on a new chain: %s", partReorganisations, one.name, one.what)
		if onNewChain(s, one.setup, one.run) != "" {
			failed = append(failed, one.name)
		}
	}
	if len(failed) > 0 {
		fmt.Printf("\nfailed reorganisations: %s\n", strings.Join(failed, ", "))
	}
	return len(failed) == 0
}

// Reorganisation is one of L1, from the moment at which the sequencing node has dropped its blocks.
type Reorganisation struct {
	*Cluster
	watch           *NodeWatch
	removed         []string // hashes of L1 blocks
	fall            *Sighting
	electionsBefore int
}

func (c *Cluster) reorganise(depth uint64) *Reorganisation {
	r := &Reorganisation{Cluster: c, watch: c.watchNodes()}
	r.removed = c.replaceL1Blocks(depth)
	sequencer := c.sequencer()
	r.electionsBefore = c.elections()
	r.fall = r.watch.awaitFall(sequencer, time.Duration(depth)*c.testbed.l1Period+timeLimit)
	report("  the node of %s, which leads, drops %d blocks and is at block %d", sequencer.id, r.fall.fell, r.fall.Unsafe.Number)
	return r
}

// newBranch returns the acknowledged blocks of the new branch.
func (r *Reorganisation) newBranch() []Commit {
	commits, _ := r.proxy.since(r.fall.at)
	return slices.DeleteFunc(commits, func(commit Commit) bool { return slices.Contains(r.removed, commit.origin.Hash) })
}

// recovers waits until the new branch is in step with the clock, prints the figures, and returns whether that has happened.
func (r *Reorganisation) recovers() bool {
	var inStep *Sighting
	r.testbed.within(timeLimit, func() bool {
		inStep = r.watch.first(func(s Sighting) bool {
			return s.at.After(r.fall.at) && s.age() < r.testbed.blockTime && !slices.Contains(r.removed, s.Unsafe.L1Origin.Hash)
		})
		return inStep != nil
	})
	first, rebuilt := "no block of the new branch", fmt.Sprintf("not in step with the clock after %v", timeLimit)
	blocks := r.newBranch()
	if len(blocks) > 0 {
		first = fmt.Sprintf("first block of the new branch after %.2f s", blocks[0].answered.Sub(r.fall.at).Seconds())
	}
	if inStep != nil {
		rebuilt = fmt.Sprintf("in step with the clock after %.2f s", inStep.at.Sub(r.fall.at).Seconds())
	}
	_, refused := r.proxy.since(r.fall.at)
	report("  %s; %s; %d commits acknowledged, %d refused; %d elections", first, rebuilt, len(blocks), len(refused),
		r.elections()-r.electionsBefore)
	if inStep == nil {
		r.stands()
	}
	return inStep != nil
}

// stands judges a chain that has stopped. Beside an op-conductor that is a result, and otherwise a failure.
func (c *Cluster) stands() {
	if !c.has(opConductor) {
		fail("the chain has stopped. conductorctl status:\n%s", c.status())
	}
	report("  THE CHAIN HAS STOPPED. That is no failure in a cluster with op-conductor")
}

// status returns what conductorctl prints. Its exit code is not 0 for a stopped chain.
func (c *Cluster) status() string {
	running := slices.IndexFunc(c.hosts, func(h *Host) bool { return h.conductor.runs() })
	if running < 0 {
		return "no conductor runs"
	}
	text, _ := c.hosts[running].tryCtl("status")
	return text
}

// finish brings all nodes to the new branch, and compares them.
func (r *Reorganisation) finish(what string, do func()) {
	r.step("  "+what, func() {
		do()
		r.resetStrays()
	})
	report("  %d elections in all", r.elections()-r.electionsBefore)
	r.finalCheck()
}

// strays are the hosts whose node is on the dropped branch.
func (r *Reorganisation) strays() []*Host {
	return slices.DeleteFunc(slices.Clone(r.hosts), func(h *Host) bool {
		return !slices.Contains(r.removed, mustCall[SyncStatus](h.nodeURL(), "optimism_syncStatus").Unsafe.L1Origin.Hash)
	})
}

// resetStrays does what an operator must do for a standby that has not noticed, or that has noticed before the sequencer. The
// latter gets one more block of the dropped branch by gossip, fetches that block's ancestors from its peers, and stays there.
func (r *Reorganisation) resetStrays() {
	const settled = 6 * time.Second // op-node asks for missing blocks after two block times
	time.Sleep(time.Until(r.fall.at.Add(settled)))
	for _, h := range r.strays() {
		report("  the node of %s is on the dropped branch: admin_resetDerivationPipeline", h.id)
		mustCall[any](h.nodeURL(), "admin_resetDerivationPipeline")
	}
}

func (c *Cluster) replaceOneBlock() {
	if r := c.reorganise(1); r.recovers() {
		r.finish("the other nodes follow", func() {})
	}
}

func (c *Cluster) replaceManyBlocks() {
	r := c.reorganise(6)
	if r.fall.age() < 2*c.testbed.unsafeInterval {
		fail("the head is only %v old, so this reorganisation is not deep", r.fall.age())
	}
	if r.recovers() {
		r.finish("the other nodes follow", func() {})
	}
}

// replaceUnnoticed: the derivation of the other nodes has not reached the replaced block, so they see no reorganisation. They
// stay on the dropped branch until they sequence, reset or derive a batch.
func (c *Cluster) replaceUnnoticed() {
	c.holdBatches()
	if first := c.hosts[0]; c.sequencer() != first {
		c.step("  "+first.id+" takes the lead", func() { c.lead(first) })
	}
	r := c.reorganise(1)
	if !r.recovers() {
		return
	}
	watched := c.testbed.unsafeInterval + 8*c.testbed.blockTime // the other members become unhealthy meanwhile
	age := c.oldestHead(func() { c.testbed.watch(watched) })
	report("  %v later, %d nodes are still on the dropped branch; the newest block was never older than %.2f s", watched,
		len(r.strays()), age.Seconds())
	if age > c.testbed.unsafeInterval {
		c.stands()
		return
	}
	r.finish("the other nodes follow", func() {})
}

// failBeforeNewBranch uses the block's time for which op-node waits after a reset.
func (c *Cluster) failBeforeNewBranch() { c.reorganise(1).loseLeader() }

// failOnNewBranch leaves a new branch that is shorter than the dropped one.
func (c *Cluster) failOnNewBranch() {
	r := c.reorganise(1)
	if r.awaitNewBranch(1) {
		r.loseLeader()
	} else {
		c.stands()
	}
}

// awaitNewBranch returns whether the new branch gets that many blocks. It looks often, because op-node rebuilds quickly.
func (r *Reorganisation) awaitNewBranch(blocks int) bool {
	for end := time.Now().Add(timeLimit); len(r.newBranch()) < blocks; time.Sleep(time.Millisecond) {
		if time.Now().After(end) {
			return false
		}
	}
	return true
}

func (r *Reorganisation) killLeader() *Host {
	old := r.fall.host
	if blocks := r.newBranch(); len(blocks) > 0 {
		old = blocks[0].host
	}
	lostAllButEngine.strike(old)
	report("  SIGKILL: op-node and conductor of %s, after %d blocks of the new branch", old.id, len(r.newBranch()))
	return old
}

func (r *Reorganisation) loseLeader() {
	if old := r.killLeader(); r.recovers() {
		r.finish(old.id+" comes back", func() { r.revive(old) })
	}
}
