package main

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"time"
)

// Host is one machine: a sequencer, that is op-node above its engine, and its conductor.
type Host struct {
	id, kind       string // of the conductor
	mixed          bool   // whether op-conductors are in the cluster, or will be
	persists       bool   // whether its conductord keeps a pause across a restart
	alone          bool   // whether its op-node is a sequencer without a conductor
	testbed        *Testbed
	ip             string   // of its conductor
	rpcPort        int      // of its conductor; no other member could guess it
	nodeFlags      []string // further flags of its op-node
	engineFlags    []string // further flags of its engine
	enginePeers    []*Host  // whom its engine knows
	peerless       bool     // its engine starts without them, and accepts none
	nodeVariables  []string // the environment of its op-node
	peers          string   // where each conductor answers
	proxyURL       string   // the URL that its op-node uses for the conductor; empty if it has none
	toL1, toEngine *Link    // of its op-node
	toConductor    *Link    // of its op-node; nil unless it is a member
	toEngineRPC    *Link    // of its conductor; nil unless the setup has engineRPCLinks
	toNodeRPC      *Link    // of its conductor; nil unless the setup has nodeRPCLinks

	signer *RemoteSigner // of its op-node; nil if that has the key itself
	key    string        // with which its op-node signs; empty: signerKey
	beacon *Beacon       // of its op-node; nil unless the setup has blobs

	engine, node, conductor                            *Process
	engineRPC, engineAuth, engineP2P, nodeRPC, nodeP2P int
}

// host returns the host with that number, from 1 on.
func (s *Testbed) host(role string, number int) *Host {
	return &Host{id: fmt.Sprintf("%s-%d", role, number), ip: fmt.Sprintf("127.0.9.%d", number), testbed: s, rpcPort: s.port(),
		engineRPC: s.port(), engineAuth: s.port(), engineP2P: s.port(), nodeRPC: s.port(), nodeP2P: s.port()}
}

func (h *Host) nodeURL() string { return url(h.nodeRPC) }

// startNodes starts those that do not run, side by side.
func startNodes(hosts ...*Host) {
	for _, h := range hosts {
		if h.node.runs() {
			continue
		}
		own := h.testbed.path("node-" + h.id)
		if err := os.MkdirAll(own, 0o755); err != nil {
			fail("%v", err)
		}
		node, arguments := h.testbed.node(), h.opNodeArguments
		switch node {
		case konaNode:
			arguments = h.konaArguments
		case baseNode:
			demandIsolation()
			arguments = h.baseArguments
		}
		h.node = h.testbed.start(node+"-"+h.id, h.testbed.program(node), append([]string{"NO_COLOR=1"}, h.nodeVariables...), arguments(own)...)
		h.node.asked = h.testbed.nodesMayExit
	}
	for _, h := range hosts {
		h.testbed.await("the node of "+h.id, time.Minute, func() bool { return answers(h.nodeURL(), "optimism_syncStatus") })
	}
}

func (h *Host) opNodeArguments(own string) []string {
	// Without a boot node op-node takes those of OP Mainnet; this one does not exist.
	const unusedBootNode = "enode://79be667ef9dcbbac55a06295ce870b07029bfcdb2dce28d959f2815b16f81798" +
		"483ada7726a3c4655da4fbfc0e1108a8fd17b448a68554199c47d08ffb10d4b8@127.0.0.1:1"
	arguments := []string{
		"--l1=" + h.toL1.url, h.beaconArgument(), "--l1.trustrpc", "--l1.http-poll-interval=1s", "--l1.epoch-poll-interval=5s",
		"--rollup.l1-chain-config=" + h.testbed.path("l1.json"), "--rollup.config=" + h.testbed.path("rollup.json"),
		"--l2=" + h.toEngine.url, "--l2.jwt-secret=" + h.testbed.path("jwt"),
		"--l2.enginekind=" + strings.TrimPrefix(h.testbed.engine, "op-"),
		"--rpc.addr=127.0.0.1", fmt.Sprintf("--rpc.port=%d", h.nodeRPC), "--rpc.enable-admin",
		"--p2p.listen.ip=127.0.0.1", fmt.Sprintf("--p2p.listen.tcp=%d", h.nodeP2P), "--p2p.no-discovery",
		"--p2p.bootnodes=" + unusedBootNode, fmt.Sprint("--p2p.ban.peers=", h.testbed.banning), "--p2p.priv.path=" + own + "/p2p-key",
		"--p2p.discovery.path=" + own + "/discovery", "--p2p.peerstore.path=" + own + "/peers",
		"--syncmode.req-resp=false", // newer versions have no other way than the engine to fill a gap
		"--metrics.enabled=false", "--log.format=logfmt"}
	if h.testbed.readsKeyOften {
		arguments = append(arguments, "--l1.runtime-config-reload-interval=2s")
	}
	if h.alone {
		arguments = append(arguments, "--sequencer.enabled", "--sequencer.l1-confs=0")
	} else if h.proxyURL != "" {
		timeout := 3 * time.Second // an op-conductor on a busy machine needs it for large blocks
		if h.testbed.slowDisks {
			timeout = defaultCommitTimeout
		}
		arguments = append(arguments, "--sequencer.enabled", "--sequencer.stopped", "--sequencer.l1-confs=0",
			"--conductor.enabled", "--conductor.rpc="+h.proxyURL, "--conductor.rpc-timeout="+timeout.String())
	}
	return slices.Concat(arguments, h.signerArguments(), h.nodeFlags)
}

func (h *Host) sequences() bool { return returnsTrue(h.nodeURL(), "admin_sequencerActive") }

func (h *Host) everything() []*Process { return []*Process{h.conductor, h.node, h.engine} }

// revive starts the stopped processes of these hosts.
func (c *Cluster) revive(hosts ...*Host) {
	startEngines(hosts...)
	startNodes(hosts...)
	for _, h := range hosts {
		if !h.conductor.runs() {
			h.startConductor(false)
		}
	}
	c.connect()
}
