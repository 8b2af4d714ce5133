package main

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"
)

// Adoption puts a chain that runs on one sequencer under a cluster, and back, by the steps of docs/adoption.md.
type Adoption struct {
	*Cluster
	old      *Host
	audience *Audience
	user     *User
}

// runAdoptions plays each of the two ways on a chain of its own, and returns whether both have passed.
func runAdoptions(s settings) bool {
	if slices.Contains(s.become, opConductor) || s.locked {
		report("no adoption beside op-conductor or with --locked")
		return true
	}
	s.members = s.become
	setup := packagedSetup
	setup.blockTime, setup.column, setup.loneSequencer = comparedBlockTime, columnReadme, true
	passes := func(way func(*Adoption), traits ...Trait) bool {
		return onNewChain(s, setup.with(traits...), func(c *Cluster) {
			a := c.runAlone()
			way(a)
			a.useCluster()
			a.goBack()
			a.checkNothingIsLost()
			c.finalCheck()
		}) == ""
	}
	passed := passes((*Adoption).byNewHosts, withOutsider)
	for _, headSearch := range []time.Duration{0, 20 * time.Second} {
		passed = passes(func(a *Adoption) { a.asFirstMember(headSearch) }) && passed
	}
	return passed
}

// oldSequencer is the host that begins a chain with loneSequencer: the outsider, or else the first member.
func (c *Cluster) oldSequencer() *Host { return slices.Concat(c.outsiders, c.hosts)[0] }

// runAlone gives the old sequencer a batcher and a user, and waits until the other nodes follow it.
func (c *Cluster) runAlone() *Adoption {
	old := c.oldSequencer()
	if mustCall[bool](old.nodeURL(), "admin_conductorEnabled") {
		fail("the old sequencer has a conductor")
	}
	a := &Adoption{Cluster: c, old: old, audience: newAudience(old), user: c.startUser(old)}
	a.audience.watch(c.mesh())
	c.startBatcherAt(old.engineURL(), old.nodeURL())
	a.awaitService()
	c.awaitPresent()
	c.testbed.await("the nodes to follow block by block", timeLimit, func() bool { return c.follows(old.height()) })
	report("%s sequences without a conductor, and the other nodes follow", old.id)
	return a
}

func (a *Adoption) byNewHosts() {
	const maxGap = 10 * time.Second
	first := a.hosts[0]
	for _, h := range a.hosts {
		h.startConductor(false)
	}
	a.isRefused("bootstrap --yes")
	first.ctl(a.withMembers("bootstrap --yes --standby"))
	a.awaitStatus("status", "a sequencer outside the cluster produces blocks")
	report("conductorctl bootstrap --standby: the cluster stands by")
	a.isRefused("resume --all")

	a.handOver("three new hosts take over", maxGap, a.old, func(last string) {
		a.user.target.Store(nil)
		a.awaitStatus("status --output json", last)
		first.ctl("resume --all")
	})
	a.awaitService() // the batcher still reads the old node
	a.restartOldNode()
	report("  the op-node of %s restarts, and its sequencer stays stopped", a.old.id)
}

// maxGapWithRestart is no promise of the manual, because op-node's own start is a part of that gap.
const maxGapWithRestart = 15 * time.Second

// asFirstMember keeps the restarted op-node from finding its head for `headSearch`, as on a large chain.
func (a *Adoption) asFirstMember(headSearch time.Duration) {
	for _, h := range a.others(a.old) {
		h.startConductor(false)
	}
	a.handOver("the sequencer becomes the first member", maxGapWithRestart+headSearch, a.old, func(string) {
		a.old.alone = false
		a.old.toEngine.cut(readHead, `"finalized"`)
		time.AfterFunc(headSearch, a.old.toEngine.restore)
		a.restartOldNode()
		if head := mustCall[struct {
			Unsafe struct{ Number uint64 } `json:"unsafe_l2"`
		}](a.old.nodeURL(), "optimism_syncStatus"); headSearch > 0 && head.Unsafe.Number != 0 {
			fail("op-node has found its head at once")
		}
		a.old.startConductor(false)
		a.old.ctl(a.withMembers("bootstrap --yes"))
		a.user.target.Store(nil)
	})
	if leader := a.sequencer(); leader != a.old {
		fail("%s leads, although the id of the old sequencer sorts first", leader.id)
	}
	a.awaitService()
}

// useCluster moves the batcher to the conductors. It and the user then have to follow a transfer.
func (a *Adoption) useCluster() {
	leader := a.sequencer()
	if commits, _ := a.proxy.since(time.Time{}); len(commits) == 0 {
		fail("%s sequences without commits", leader.id)
	}
	a.batcher.stop()
	a.startBatcher(a.hosts)
	next := a.others(leader)[0]
	a.step("the batcher has moved to the conductors; transfer to "+next.id, func() { next.ctl("transfer --to " + next.id) })
	a.awaitService()
}

func (a *Adoption) goBack() {
	first := a.hosts[0]
	first.ctl("transfer --to " + first.id)
	first.ctl("pause --all")
	a.handOver("the way back", maxGapWithRestart, first, func(last string) {
		if !a.old.alone {
			a.old.alone = true
			a.restartOldNode()
		}
		a.old.startSequencerOn(func() string { return last })
	})
	for _, h := range a.hosts {
		h.conductor.stop()
	}
	a.user.target.Store(a.old)
	a.batcher.stop()
	a.startBatcherAt(a.old.engineURL(), a.old.nodeURL())
	a.awaitService()
}

// isRefused runs a command that would start a second sequencer.
func (a *Adoption) isRefused(line string) {
	before := a.memberStates()
	output, err := a.hosts[0].tryCtl(a.withMembers(line))
	if err == nil || !strings.Contains(output, "refused") || !strings.Contains(output, "outside the cluster") {
		fail("conductorctl %s was not refused because of the old sequencer:\n%s", line, output)
	}
	a.testbed.watch(a.testbed.blockTime)
	if after := a.memberStates(); after != before {
		fail("the refused conductorctl %s has changed\n%sinto\n%s", line, before, after)
	}
	report("conductorctl %s beside the old sequencer is refused, and changes nothing", line)
}

func (a *Adoption) memberStates() (text string) {
	for _, h := range a.hosts {
		text += fmt.Sprintf("%s: sequences %t, paused %t, members %s\n", h.id, mustCall[bool](h.nodeURL(), "admin_sequencerActive"),
			mustCall[bool](h.conductorURL(), "conductor_paused"), mustCall[json.RawMessage](h.conductorURL(), "conductor_clusterMembership"))
	}
	return text
}

// awaitStatus ignores the exit code, which is not 0 while the cluster stands by.
func (a *Adoption) awaitStatus(line, wanted string) {
	var output string
	if !a.testbed.within(timeLimit, func() bool {
		output, _ = a.hosts[0].tryCtl(line)
		return strings.Contains(output, wanted)
	}) {
		fail("conductorctl %s does not say %q:\n%s", line, wanted, output)
	}
}

// handOver stops a sequencer at the worst moment, just before a block is due. `start` gets the hash of its last block.
func (a *Adoption) handOver(what string, maxGap time.Duration, from *Host, start func(last string)) {
	a.testbed.awaitMoment(a.testbed.blockTime - 300*time.Millisecond)
	begin := time.Now()
	last := mustCall[string](from.nodeURL(), "admin_stopSequencer")
	height := from.height()
	start(last)
	a.testbed.await("new blocks", timeLimit, func() bool { return a.audience.head().number > height })
	a.awaitPresent()
	gap := slices.Max(a.audience.gaps(begin))
	report("%s: a gap of %.1f s after block %d", what, gap.Seconds(), height)
	if gap > maxGap {
		fail("the gap is longer than %v", maxGap)
	}
}

// restartOldNode applies the setting that keeps the old sequencer from starting by itself.
func (a *Adoption) restartOldNode() {
	a.old.node.stop()
	a.old.nodeVariables = []string{"OP_NODE_SEQUENCER_STOPPED=true"}
	startNodes(a.old)
	if mustCall[bool](a.old.nodeURL(), "admin_sequencerActive") {
		fail("the old sequencer has started again")
	}
	a.connect()
}

// awaitService waits for a receipt and a batch of blocks that do not exist yet, so no earlier sequencer or batcher can supply them.
func (a *Adoption) awaitService() {
	var height uint64
	for _, h := range a.mesh() {
		height = max(height, h.height())
	}
	a.testbed.await("a new receipt", timeLimit, func() bool { return a.user.hasReceiptAfter(height) })
	a.testbed.await(fmt.Sprint("the safe head to pass block ", height), 2*timeLimit, func() bool { return a.safeHead() > height })
	report("  the receipts and the safe head have passed block %d", height)
}

// checkNothingIsLost excuses no block. An audit would take the old sequencer's for derived ones, because no conductor has acknowledged them.
func (a *Adoption) checkNothingIsLost() {
	a.user.checkReceipts(a.mesh())
	published, chain := a.audience.history()
	height := uint64(len(chain) - 1)
	for _, h := range a.mesh() {
		a.testbed.await(h.id+" to follow", timeLimit, func() bool { return h.height() > height })
		for _, block := range published {
			if now := h.block(block.number).Hash; now != block.hash {
				fail("%s was published as block %d, which is %s at %s now", block.hash, block.number, now, h.id)
			}
		}
	}
	report("every engine has the %d published blocks", len(published))
}
