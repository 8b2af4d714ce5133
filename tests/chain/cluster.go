package main

import (
	"slices"
	"time"
)

// Cluster is three hosts with one chain.
type Cluster struct {
	testbed   *Testbed
	l1        L1
	hosts     []*Host
	outsiders []*Host // peers of the hosts that are no members
	proxy     CommitProxy
	batcher   *Process
}

const timeLimit = 40 * time.Second // for any automatic reaction of the cluster, on a busy machine

func (c *Cluster) others(than *Host) []*Host {
	return slices.DeleteFunc(slices.Clone(c.hosts), func(h *Host) bool { return h == than })
}

func (c *Cluster) standbys() []*Host { return c.others(c.sequencer()) }

func (c *Cluster) has(kind string) bool {
	return slices.ContainsFunc(c.hosts, func(h *Host) bool { return h.kind == kind })
}

// leaderOtherThan waits for a leader other than `old`.
func (c *Cluster) leaderOtherThan(old *Host) *Host {
	var found *Host
	c.testbed.await("a leader", timeLimit, func() bool {
		for _, h := range c.hosts {
			if h != old && h.leads() {
				found = h
			}
		}
		return found != nil
	})
	return found
}

// step runs an action and waits until the cluster has recovered: the leader's node alone sequences, and its
// blocks reach every node that runs. It returns the greatest age that the newest block had meanwhile.
func (c *Cluster) step(what string, do func()) time.Duration {
	report("%s", what)
	const blocks, maxAge = 3, 15 * time.Second
	var leader *Host
	var from uint64
	age := c.oldestHead(func() {
		do()
		leader = c.sequencer()
		from = leader.height()
		c.testbed.await("new blocks on every node", timeLimit, func() bool { return c.follows(from + blocks) })
	})
	report("  %s sequences, blocks %d to %d are on every node; the newest was never older than %.2f s", leader.id, from+1,
		from+blocks, age.Seconds())
	if age > maxAge {
		fail("the chain stood still for too long")
	}
	return age
}

// sequencer waits until exactly one node sequences, and on the leader's host.
func (c *Cluster) sequencer() *Host {
	var found *Host
	c.testbed.await("one sequencer, where the leader is", timeLimit, func() bool {
		found = nil
		for _, h := range c.hosts {
			if !h.conductor.runs() || !h.node.runs() {
				continue
			}
			leads := h.leads()
			if leads != h.sequences() || leads && found != nil {
				return false
			}
			if leads {
				found = h
			}
		}
		return found != nil
	})
	return found
}

// follows: whether every running host has that block and is healthy; an unhealthy one would return leadership.
func (c *Cluster) follows(height uint64) bool {
	for _, h := range c.hosts {
		if h.node.runs() && h.engine.runs() && h.height() < height {
			return false
		}
		if h.node.runs() && h.conductor.runs() && !returnsTrue(h.conductorURL(), "conductor_sequencerHealthy") {
			return false
		}
	}
	return true
}
