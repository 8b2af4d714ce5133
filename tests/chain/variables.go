package main

import (
	"fmt"
	"slices"
)

// variables returns the environment of the host's conductor.
func (h *Host) variables() []string {
	switch column := h.testbed.column; {
	case column == columnReadme:
		return slices.Concat(h.commonVariables(), h.readmeVariables())
	case column == columnDropIn || h.kind == opConductor:
		return h.opConductorVariables()
	default:
		return slices.Concat(h.opConductorVariables(), h.storyVariables())
	}
}

// commonVariables are those that both programs need.
func (h *Host) commonVariables() []string {
	node := h.nodeURL()
	if h.toNodeRPC != nil {
		node = h.toNodeRPC.url
	}
	variables := []string{
		"OP_CONDUCTOR_CONSENSUS_ADDR=" + h.ip,
		fmt.Sprintf("OP_CONDUCTOR_CONSENSUS_PORT=%d", h.testbed.raftPort),
		"OP_CONDUCTOR_RPC_ADDR=" + h.ip,
		fmt.Sprintf("OP_CONDUCTOR_RPC_PORT=%d", h.rpcPort),
		"OP_CONDUCTOR_RAFT_SERVER_ID=" + h.id,
		"OP_CONDUCTOR_RAFT_STORAGE_DIR=" + h.raftFolder(),
		"OP_CONDUCTOR_NODE_RPC=" + node,
		"OP_CONDUCTOR_HEALTHCHECK_INTERVAL=1",
		fmt.Sprintf("OP_CONDUCTOR_HEALTHCHECK_UNSAFE_INTERVAL=%.0f", h.testbed.unsafeInterval.Seconds()),
		"OP_CONDUCTOR_HEALTHCHECK_MIN_PEER_COUNT=1",
		"OP_CONDUCTOR_LOG_FORMAT=logfmt",
	}
	if h.testbed.snapshots {
		variables = append(variables, "OP_CONDUCTOR_RAFT_SNAPSHOT_INTERVAL=2s", "OP_CONDUCTOR_RAFT_SNAPSHOT_THRESHOLD=12", "OP_CONDUCTOR_RAFT_TRAILING_LOGS=8")
	}
	if h.testbed.boosted {
		return append(variables, "OP_CONDUCTOR_EXECUTION_RPC="+h.toEngine.target, "OP_CONDUCTOR_ROLLUP_BOOST_ENABLED=true")
	}
	if h.toEngineRPC != nil {
		return append(variables, "OP_CONDUCTOR_EXECUTION_RPC="+h.toEngineRPC.url)
	}
	return append(variables, "OP_CONDUCTOR_EXECUTION_RPC="+h.engineURL())
}

func (h *Host) opConductorVariables() []string {
	if network := h.testbed.network; network != "" {
		return append(h.commonVariables(), "OP_CONDUCTOR_NETWORK="+network)
	}
	return append(h.commonVariables(), "OP_CONDUCTOR_ROLLUP_CONFIG="+h.testbed.path("rollup.json"))
}

// readmeVariables complete the first two blocks of the packaged conductord.env, which a network without a profile needs.
func (h *Host) readmeVariables() []string {
	return append(h.conductordVariables(), "OP_CONDUCTOR_CONSENSUS_ADVERTISED="+h.raftAddress(), "OP_CONDUCTOR_METRICS_ENABLED=true",
		// By default the metrics are served on all addresses, which the members of one machine cannot share.
		"OP_CONDUCTOR_METRICS_ADDR="+h.ip, fmt.Sprintf("OP_CONDUCTOR_METRICS_PORT=%d", h.testbed.metricsPort))
}

// conductordVariables are those that op-conductor lacks.
func (h *Host) conductordVariables() []string {
	variables := []string{"OP_CONDUCTOR_PEERS_RPC=" + h.peers}
	if timeout := h.testbed.blockTimeout; timeout != 0 {
		variables = append(variables, "OP_CONDUCTOR_CONTROL_BLOCK_TIMEOUT="+timeout.String())
	}
	if h.persists {
		variables = append(variables, "OP_CONDUCTOR_PAUSED_PERSIST=true")
	}
	return variables
}

func (h *Host) storyVariables() []string {
	variables := slices.Concat(h.conductordVariables(), h.testbed.locks.daemonVariables(h), h.testbed.builders.daemonVariables(h))
	if h.testbed.node() == konaNode {
		variables = append(variables, "OP_CONDUCTOR_CONFIG="+h.testbed.writeText("kona.toml", konaSettings))
	}
	if h.mixed {
		variables = append(variables, "OP_CONDUCTOR_COMPAT=go")
	}
	return variables
}
