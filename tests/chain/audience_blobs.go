package main

import (
	"slices"
	"strings"
	"time"
)

// A standby's node gets no blobs. It still follows the gossip, and sees each block of L1.

func (a *AudienceCase) loseBlobs() {
	const noticeLimit = 150 * time.Second
	a.demand(a.batchesArrive(), "no batch arrives before the fault")
	stuck := a.others(a.leader)[0] // the first choice among equals
	a.mark("the beacon endpoint of %s answers with 404", stuck.id)
	stuck.beacon.broken.Store(true)
	named := func() bool {
		time.Sleep(time.Second)
		return slices.ContainsFunc(a.currentProblems(), func(p Problem) bool {
			return p.Member == stuck.id && strings.Contains(p.Fix, "beacon")
		})
	}
	a.demand(a.observe(noticeLimit, named), "status does not name the beacon endpoint of %s within %v", stuck.id, noticeLimit)

	a.operator("drain " + a.leader.id)
	a.demand(!stuck.leads(), "drain has chosen %s", stuck.id)
	drainedAt := a.sequencer().height()
	derived := a.testbed.within(time.Minute, func() bool {
		time.Sleep(500 * time.Millisecond)
		return a.safeHead() >= drainedAt
	})
	report("  block %d came after the drain, and the safe head is now %d", drainedAt, a.safeHead())
	a.demand(derived, "the batcher posts nothing after the drain")

	stuck.beacon.broken.Store(false)
	a.operator("undrain " + a.leader.id)
	a.testbed.await("the node of "+stuck.id+" to derive again", 2*time.Minute, func() bool {
		status, _ := stuck.syncStatus()
		return status.Safe.Number >= drainedAt
	})
	a.awaitOK()
	a.reportWait()
	a.finish()
}
