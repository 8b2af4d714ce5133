package main

import (
	"os"
	"time"
)

// runEmptiedFounder gives a member that has kept raft.bootstrap an empty disk, beside the cluster that has removed it.
func runEmptiedFounder(s settings) bool {
	setup := packagedSetup
	setup.column, setup.noBatcher = columnDropIn, true
	s.members = s.become
	return onNewChain(s, setup, (*Cluster).emptyFounder) == ""
}

func (c *Cluster) emptyFounder() {
	founder := c.hosts[0]
	c.step("the founder's host fails", func() {
		founder.conductor.kill()
		founder.node.kill()
	})
	leader := c.sequencer()
	leader.callConductor("removeServer", founder.id, 0)
	founder.loseData()
	startNodes(founder)
	c.connect()

	for _, event := range []string{"founds a second cluster", "restarts", "restarts again"} {
		founder.conductor.kill()
		founder.startConductor(false, bootstrapFlag)
		c.testbed.await("a cluster of one", timeLimit, founder.leads)
		if c.testbed.within(10*time.Second, founder.sequences) {
			fail("%s %s, and sequences beside %s", founder.id, event, leader.id)
		}
		report("%s %s, and starts no sequencer in 10 s", founder.id, event)
	}

	c.step("it is emptied, and added again", func() {
		founder.conductor.stop()
		founder.loseData()
		founder.startConductor(false)
		leader.addVoter(founder)
	})
	c.finalCheck()
}

func (h *Host) loseData() {
	if err := os.RemoveAll(h.raftFolder()); err != nil {
		fail("%v", err)
	}
}
