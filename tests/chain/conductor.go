package main

import (
	"bytes"
	"fmt"
	"os"
	"time"
)

const (
	conductord  = "conductord"
	opConductor = "op-conductor"
)

// conductorURL is for the operator's calls.
func (h *Host) conductorURL() string {
	return h.testbed.locks.withToken("operator", url(h.conductorRPC))
}

func (h *Host) raftAddress() string { return address(h.raft) }

// startConductor: both kinds take the same variables.
func (h *Host) startConductor(paused bool, more ...string) {
	program, environment := h.testbed.program(opConductor), []string{
		"OP_CONDUCTOR_CONSENSUS_ADDR=127.0.0.1",
		fmt.Sprintf("OP_CONDUCTOR_CONSENSUS_PORT=%d", h.raft),
		"OP_CONDUCTOR_RPC_ADDR=127.0.0.1",
		fmt.Sprintf("OP_CONDUCTOR_RPC_PORT=%d", h.conductorRPC),
		"OP_CONDUCTOR_RPC_ENABLE_PROXY=true",
		"OP_CONDUCTOR_RAFT_SERVER_ID=" + h.id,
		"OP_CONDUCTOR_RAFT_STORAGE_DIR=" + h.raftFolder(),
		fmt.Sprintf("OP_CONDUCTOR_PAUSED=%t", paused),
		"OP_CONDUCTOR_NODE_RPC=" + h.nodeURL(),
		"OP_CONDUCTOR_EXECUTION_RPC=" + h.engineURL(),
		"OP_CONDUCTOR_ROLLUP_CONFIG=" + h.testbed.path("rollup.json"),
		"OP_CONDUCTOR_HEALTHCHECK_INTERVAL=1",
		fmt.Sprintf("OP_CONDUCTOR_HEALTHCHECK_UNSAFE_INTERVAL=%.0f", h.testbed.unsafeInterval.Seconds()),
		"OP_CONDUCTOR_HEALTHCHECK_MIN_PEER_COUNT=1",
		"OP_CONDUCTOR_LOG_FORMAT=logfmt",
	}
	if h.kind == conductord {
		program, more = h.testbed.conductord, append(more, "OP_CONDUCTOR_PEERS_RPC="+h.peers,
			"OP_CONDUCTOR_CONTROL_BLOCK_TIMEOUT="+h.testbed.blockTimeout.String())
		more = append(more, h.testbed.locks.daemonVariables(h)...)
		more = append(more, h.testbed.builders.daemonVariables(h)...)
		if h.testbed.node() == konaNode {
			more = append(more, "OP_CONDUCTOR_CONFIG="+h.testbed.writeText("kona.toml", konaSettings))
		}
		if h.persists {
			more = append(more, "OP_CONDUCTOR_PAUSED_PERSIST=true")
		}
		if h.mixed {
			more = append(more, "OP_CONDUCTOR_COMPAT=go")
		}
	}
	if err := os.MkdirAll(h.raftFolder(), 0o755); err != nil {
		fail("%v", err)
	}
	h.conductor = h.testbed.start(h.kind+"-"+h.id, program, append(environment, more...))
	h.testbed.await(h.kind+" of "+h.id, time.Minute, func() bool { return answers(h.conductorURL(), "conductor_leader") })
}

func (h *Host) raftFolder() string { return h.testbed.path("raft-" + h.id) }

func (h *Host) leads() bool {
	return h.conductor.runs() && returnsTrue(h.conductorURL(), "conductor_leader")
}

// elections counts how often a conductor has become leader. It reads the logs, because a poll misses short terms.
func (c *Cluster) elections() (count int) {
	line := map[string]string{conductord: "event=leader_gained", opConductor: "entering leader state"}
	for _, h := range c.hosts {
		log, err := os.ReadFile(c.testbed.path(h.kind + "-" + h.id + ".log"))
		if err != nil {
			fail("%v", err)
		}
		count += bytes.Count(log, []byte(line[h.kind]))
	}
	return count
}

// callConductor makes an operator's call to the conductor.
func (h *Host) callConductor(method string, params ...any) {
	mustCall[any](h.conductorURL(), "conductor_"+method, params...)
}

// addVoter gives another host's conductor a vote.
func (h *Host) addVoter(other *Host) {
	h.callConductor("addServerAsVoter", other.id, other.raftAddress(), 0)
}
