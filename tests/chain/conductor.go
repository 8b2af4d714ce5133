package main

import (
	"fmt"
	"os"
	"regexp"
	"slices"
	"time"
)

const (
	conductord  = "conductord"
	opConductor = "op-conductor"
)

// conductorURL is for the operator's calls.
func (h *Host) conductorURL() string {
	return h.testbed.locks.withToken("operator", h.plainConductorURL())
}

func (h *Host) plainConductorURL() string {
	return fmt.Sprintf("http://%s:%d", h.ip, h.rpcPort)
}

func (h *Host) raftAddress() string { return fmt.Sprintf("%s:%d", h.ip, h.testbed.raftPort) }

func (h *Host) startConductor(paused bool, more ...string) {
	program := h.testbed.program(opConductor)
	if h.kind == conductord {
		program = h.testbed.conductord
	}
	if paused {
		more = append(more, "OP_CONDUCTOR_PAUSED=true")
	}
	if err := os.MkdirAll(h.raftFolder(), 0o755); err != nil {
		fail("%v", err)
	}
	h.conductor = h.testbed.start(h.kind+"-"+h.id, program, slices.Concat(h.variables(), h.testbed.slowDiskVariables(), more))
	h.testbed.await(h.kind+" of "+h.id, time.Minute, func() bool { return answers(h.conductorURL(), "conductor_leader") })
}

func (h *Host) restartConductor() {
	h.conductor.stop()
	h.startConductor(false)
}

func (h *Host) raftFolder() string { return h.testbed.path("raft-" + h.id) }

func (h *Host) leads() bool {
	return h.conductor.runs() && returnsTrue(h.conductorURL(), "conductor_leader")
}

// elections counts how often a conductor has become leader. It reads the logs, because a poll misses short terms.
func (c *Cluster) elections() int {
	return c.countInLogs("event=leader_gained|entering leader state")
}

// resets counts the lines in which a conductord says that its log has given up blocks.
func (c *Cluster) resets() int { return c.countInLogs(`event=reorganisation\b`) }

func (c *Cluster) countInLogs(pattern string) (count int) {
	for _, h := range c.hosts {
		count += c.testbed.countInLog(h.kind+"-"+h.id, pattern)
	}
	return count
}

func (s *Testbed) countInLog(process, pattern string) int {
	log, err := os.ReadFile(s.path(process + ".log"))
	if err != nil {
		fail("%v", err)
	}
	return len(regexp.MustCompile(pattern).FindAllIndex(log, -1))
}

// callConductor makes an operator's call to the conductor.
func (h *Host) callConductor(method string, params ...any) {
	mustCall[any](h.conductorURL(), "conductor_"+method, params...)
}

func callConductors(hosts []*Host, method string) {
	for _, h := range hosts {
		h.callConductor(method)
	}
}

// addVoter gives another host's conductor a vote.
func (h *Host) addVoter(other *Host) {
	h.callConductor("addServerAsVoter", other.id, other.raftAddress(), 0)
}
