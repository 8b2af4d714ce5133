package main

import (
	"strings"
	"time"
)

// bootstrap forms the cluster, starts the batcher, and waits until all members follow the chain.
func (c *Cluster) bootstrap() {
	switch {
	case c.testbed.founding != nil:
		c.testbed.founding(c)
	case c.testbed.column == columnReadme:
		c.foundByTool()
	default:
		c.foundByRunbook()
	}
	if c.testbed.batched() {
		c.startBatcher(c.hosts)
	}
	c.awaitPresent()
	leader := c.sequencer()
	c.testbed.await("the others to follow", timeLimit, func() bool { return c.follows(leader.height()) })
	report("a cluster of %s, and a chain without a gap", strings.Join(c.testbed.members, ", "))
}

func (c *Cluster) awaitPresent() {
	c.testbed.await("the chain to reach the present", timeLimit, func() bool { return c.ageOfHead() < 2*c.testbed.blockTime })
}

const bootstrapFlag = "OP_CONDUCTOR_RAFT_BOOTSTRAP=true"

func (c *Cluster) startFounder(paused bool) *Host {
	founder := c.hosts[0]
	founder.startConductor(paused, bootstrapFlag)
	for _, h := range c.others(founder) {
		h.startConductor(paused)
	}
	c.testbed.await("a cluster of one", timeLimit, founder.leads)
	return founder
}

// foundByRunbook keeps all members paused until the chain runs, as in op-conductor's runbook.
func (c *Cluster) foundByRunbook() {
	founder := c.startFounder(true)
	founder.startSequencer()
	for _, h := range c.others(founder) {
		founder.addVoter(h)
	}
	c.awaitPresent()
	c.testbed.await("healthy members", timeLimit, func() bool { return c.follows(1) })
	callConductors(c.hosts, "resume")
}

// foundByScript adds voters that are not paused, and expects the founder to lead throughout, as public setup scripts do.
func (c *Cluster) foundByScript() {
	founder := c.startFounder(false)
	for _, h := range c.others(founder) {
		founder.addVoter(h)
		c.testbed.watch(2 * time.Second)
	}
	founder.startSequencer()
	c.awaitPresent()
	founder.callConductor("resume")
}

// foundByTool follows the README.
func (c *Cluster) foundByTool() {
	for _, h := range c.hosts {
		h.startConductor(false)
	}
	line := "bootstrap --yes"
	if c.testbed.network != "" {
		line += " --force"
	}
	c.hosts[0].ctl(c.withMembers(line))
}

// withMembers names all members to conductorctl, which finds no installed settings here.
func (c *Cluster) withMembers(line string) string {
	var urls []string
	for _, h := range c.hosts {
		urls = append(urls, h.plainConductorURL())
	}
	return line + " --rpc " + strings.Join(urls, ",")
}

// startSequencer does that by hand. An op-node that has just started refuses until it has found its head.
func (h *Host) startSequencer() { h.startSequencerOn(func() string { return h.newest().Hash }) }

func (h *Host) startSequencerOn(hash func() string) {
	var err error
	if !h.testbed.within(10*time.Second, func() bool {
		_, err = try[any](10*time.Second, h.nodeURL(), "admin_startSequencer", hash())
		return err == nil
	}) {
		fail("admin_startSequencer at %s: %v", h.id, err)
	}
}
