package main

import (
	"slices"
	"time"
)

// The sequencer of another chain has the URL of one of our conductors.

// Stray is the only node of that chain.
type Stray struct {
	*Host
	called *Host
	link   *Link
}

func (a *AudienceCase) bearStrays() {
	s, setup := a.testbed.settings, packagedSetup
	s.members, setup.loneSequencer, setup.noBatcher = s.members[:1], true, true
	failed := onNewChain(s, setup, func(neighbour *Cluster) {
		other := neighbour.oldSequencer()
		a.testbed.await("a block of the other chain", timeLimit, func() bool { return other.height() > 0 })
		a.bearStray(other, "younger", func() bool { return other.height() < a.verifier.height() })

		report("the other chain runs by itself; its blocks come twice as fast as ours")
		other.alone = true
		startNodes(other)
		const lead = 60 // more than our chain grows while it is called
		a.testbed.await("the other chain to pass ours", 5*time.Minute, func() bool { return other.height() > a.verifier.height()+lead })
		a.bearStray(other, "older", func() bool { return other.height() > a.verifier.height() })
	})
	a.demand(failed == "", "%s", failed)
	a.awaitOK()
	a.finish()
}

// bearStray lets that node call one member, which first leads, then stands by, and then leads again. It ends the node.
func (a *AudienceCase) bearStray(other *Host, age string, hasThatAge func() bool) {
	other.node.stop()
	a.awaitOK()
	a.leader = a.sequencer()
	called, standbys := a.leader, a.others(a.leader)
	stray := Stray{other, called, other.testbed.link(called.plainConductorURL(), nil)}
	other.alone, other.proxyURL = false, stray.link.url
	head := other.newest()
	height := uint64(head.Number)
	startNodes(other)
	// Its own conductor would make this call. The node then asks ours whether it leads.
	a.testbed.await("the other chain's sequencer to start", timeLimit, func() bool {
		_, err := try[any](5*time.Second, other.nodeURL(), "admin_startSequencer", head.Hash)
		return err == nil
	})

	a.besideStray(stray, 4*time.Second, "the "+age+" chain calls the leader "+called.id, func() {
		a.demand(a.observe(alarmLimit, func() bool {
			return slices.ContainsFunc(a.currentProblems(), func(p Problem) bool { return p.Code == "stray_caller" && p.Member == called.id })
		}), "status does not name the caller")
		a.demand(a.leaderStayed(), "leadership has moved")
	})
	a.besideStray(stray, 25*time.Second, "its engine is away for 8 s, and the standbys are paused", func() {
		callConductors(standbys, "pause")
		a.interruptEngine(called)
		a.awaitVerifier()
		callConductors(standbys, "resume")
	})
	a.besideStray(stray, 6*time.Second, "it becomes a standby, and its engine is away again", func() {
		a.transferWhenReady(standbys[0])
		a.interruptEngine(called)
	})
	a.besideStray(stray, 6*time.Second, "it is the only reserve, and the leader's op-node is killed", func() {
		a.testbed.await("the standby to catch up", timeLimit, func() bool { return called.isReady() && a.follows(a.verifier.height()) })
		standbys[1].callConductor("pause")
		a.failOver(standbys[0])
		a.demand(called.leads(), "%s has not taken over", called.id)
		standbys[1].callConductor("resume")
	})
	a.besideStray(stray, 6*time.Second, "it leads, and its op-node is killed", func() { a.failOver(called) })

	a.demand(hasThatAge(), "the other chain is not %s, so the case has proved nothing", age)
	a.demand(other.height() == height, "the %s chain has grown from block %d to %d", age, height, other.height())
	other.node.stop()
}

// besideStray plays one event, during which the verifier may wait so long for a block.
func (a *AudienceCase) besideStray(stray Stray, limit time.Duration, what string, event func()) {
	a.mark("%s", what)
	calls := stray.link.requests.Load()
	event()
	a.awaitVerifier()
	a.demand(a.reportWait() <= limit, "%s: the verifier has waited for more than %v", what, limit)
	a.demand(stray.link.requests.Load() > calls, "%s: no call has reached %s, so the event has proved nothing", what, stray.called.id)
}

func (a *AudienceCase) interruptEngine(h *Host) {
	h.engine.stop()
	a.testbed.watch(8 * time.Second)
	a.revive(h)
	a.testbed.watch(2 * time.Second) // op-geth answers calls before it handles SIGTERM
}

func (a *AudienceCase) transferWhenReady(to *Host) {
	a.testbed.await("a transfer to "+to.id, timeLimit, func() bool {
		_, err := to.tryCtl("transfer --to " + to.id)
		return err == nil
	})
}

// failOver kills the leader's op-node, and starts it again when another member has produced.
func (a *AudienceCase) failOver(leader *Host) {
	leader.node.kill()
	a.leaderOtherThan(leader)
	a.awaitVerifier()
	a.revive(leader)
}
