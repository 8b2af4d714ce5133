package main

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"time"
)

// kona-node in place of op-node, beside three conductord with the kona driver (docs/nodes.md).

const konaNode = "kona-node"

// konaSettings are those that docs/nodes.md asks for.
const konaSettings = `
[commit]
on-sibling = "go"

[control]
stop-soft-timeout = "10s"

[driver]
plugin = "io.conductord.kona"
`

// startBeacon answers the one question that kona-node and base-consensus ask L1's beacon node on a chain without blobs.
func startBeacon() *httptest.Server {
	return httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path != "/eth/v1/beacon/genesis" {
			http.NotFound(w, r)
			return
		}
		_, _ = fmt.Fprint(w, `{"data":{"genesis_time":"0"}}`)
	}))
}

// konaArguments: kona-node always runs discovery, and takes its boot nodes from the registry's entry for --chain. This chain has none.
func (h *Host) konaArguments(own string) []string {
	return []string{"--logs.stdout.format=logfmt", "node", fmt.Sprintf("--chain=%d", l2ChainID), "--mode=Sequencer",
		"--l1=" + h.toL1.url, "--l1.beacon=" + h.testbed.beacon.URL, fmt.Sprintf("--l1-slot-duration-override=%.0f", h.testbed.l1Period.Seconds()),
		"--rollup-l1-cfg=" + h.testbed.path("l1.json"), "--rollup-cfg=" + h.testbed.path("rollup.json"),
		"--l2=" + h.toEngine.url, "--l2.jwt-secret=" + h.testbed.path("jwt"),
		"--l2-builder-rpc=" + url(h.engineAuth), "--builder.jwt-path=" + h.testbed.path("jwt"), // unused, but by default another port
		"--rpc.addr=127.0.0.1", fmt.Sprintf("--rpc.port=%d", h.nodeRPC), "--rpc.enable-admin",
		"--p2p.listen.ip=127.0.0.1", fmt.Sprintf("--p2p.listen.tcp=%d", h.nodeP2P), fmt.Sprintf("--p2p.listen.udp=%d", h.nodeP2P),
		"--p2p.no-bootstore", "--p2p.scoring=off", "--p2p.priv.path=" + own + "/p2p-key", "--p2p.sequencer.key=" + signerKey,
		"--sequencer.stopped", "--sequencer.l1-confs=0", "--conductor.rpc=" + h.proxyURL}
}

// runKona returns whether every step has passed.
func runKona(s settings) bool {
	if slices.Contains(s.become, opConductor) || s.locked {
		report("no %s beside op-conductor or with --locked", konaNode)
		return true
	}
	if !isProgram(s.programs, konaNode) {
		report("skipped: %s has no executable %s", s.programs, konaNode)
		return true
	}
	s.members = s.become
	setup := packagedSetup
	s.engine, setup.noBatcher = opGeth, true // the only setting in which kona-node was tried
	setup.otherNode, setup.beacon = konaNode, startBeacon()
	defer setup.beacon.Close()
	return onNewChain(s, setup, func(c *Cluster) {
		// No large blocks: without optimisation kona-node needs several block times for one, and then forks in a transfer (docs/nodes.md).
		c.rotateLeadership(func() {})
		c.kill(lostNode)
		c.kill(lostHost)
		// kona-node notices only a replaced block that its derivation has read, which need not be true for the newest.
		r := c.reorganise(3)
		r.recovers()
		c.step("  the other nodes follow", func() {})
		c.kill(lostNode)
		c.finalCheck()
	}) == "" && onNewChain(s, setup, (*Cluster).orphanKona) == ""
}

// orphanKona shows the fault that docs/nodes.md warns of. It fails if kona-node no longer causes it.
func (c *Cluster) orphanKona() {
	old := c.sequencer()
	report("SIGKILL: conductor of %s, which leads", old.id)
	old.conductor.kill()
	successor := c.leaderOtherThan(old)
	time.Sleep(5 * c.testbed.blockTime)
	if !old.sequences() {
		fail("%s has stopped without its conductor, which docs/nodes.md denies", konaNode)
	}
	// The successor does not start its node if a block that the log lacks has reached it first.
	report("  %s PUBLISHES WITHOUT COMMITS, as docs/nodes.md warns; %s sequences too: %t", old.id, successor.id, successor.sequences())
}
