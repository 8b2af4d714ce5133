package main

import (
	"fmt"
	"net"
	"net/http"
	"os/exec"
	"slices"
	"strings"
	"time"
)

// Addresses that lead to another chain, or that are not those from which the programs call.

const (
	nodesAddress = "127.0.8.1"    // from which the op-nodes call, before the translation
	natAddress   = "198.51.100.1" // reserved for documentation; it exists only in the case's own network namespace
)

// configureNetwork runs a command of ip or iptables, which only the case's own namespace may get.
func configureNetwork(program, format string, arguments ...any) {
	demandIsolation()
	path, _ := findNetworkTool(program)
	words := fmt.Sprintf(format, arguments...)
	if output, err := exec.Command(path, strings.Fields(words)...).CombinedOutput(); err != nil {
		fail("%s %s: %v\n%s", program, words, err, output)
	}
}

// translateCallsTo gives the calls of the host's op-node, and all connections to its Raft port, a public source address. It
// returns the transport for that op-node's calls.
func translateCallsTo(h *Host) *http.Transport {
	// Only TCP has a route to that address. Otherwise the conductors would take it for their own host's.
	configureNetwork("ip", "route replace local %s dev lo table 7", natAddress)
	configureNetwork("ip", "rule add ipproto tcp from %s table 7", h.ip)
	for _, calls := range []string{"--source " + nodesAddress, fmt.Sprint("--dport ", h.testbed.raftPort)} {
		configureNetwork("iptables", "--wait --table nat --append POSTROUTING --protocol tcp --destination %s %s --jump SNAT --to-source %s",
			h.ip, calls, natAddress)
	}
	dialer := net.Dialer{LocalAddr: &net.TCPAddr{IP: net.ParseIP(nodesAddress)}}
	return &http.Transport{DialContext: dialer.DialContext}
}

func (a *AudienceCase) failOverBehindNAT() {
	a.awaitOK()
	a.testbed.watch(12 * time.Second) // the ports have opened by then
	a.mark("behind NAT, the op-node of %s, which leads, is killed", a.leader.id)
	a.leader.node.kill()
	a.observe(25*time.Second, never)
	a.demand(a.reportWait() <= 12*time.Second, "the verifier has waited for more than 12 s")
	text, _ := a.sequencer().tryCtl("doctor")
	a.demand(strings.Contains(text, "open to everybody: raft on"), "doctor names no open port:\n%s", text)
	a.revive(a.leader)
	a.awaitOK()
	a.finish()
}

func (a *AudienceCase) misdirectStandbys() {
	setup := a.testbed.Setup
	setup.outsider = false
	standbys := a.others(a.leader)
	failed := onNewChain(a.testbed.settings, setup, func(neighbour *Cluster) {
		sequencer, elections := neighbour.sequencer(), neighbour.elections()
		a.mark("the conductors of both standbys restart with the node and the engine of a neighbouring chain")
		for i, other := range []*Host{sequencer, neighbour.others(sequencer)[0]} {
			standbys[i].conductor.stop()
			standbys[i].startConductor(false, "OP_CONDUCTOR_NODE_RPC="+other.nodeURL(), "OP_CONDUCTOR_EXECUTION_RPC="+other.engineURL())
		}
		a.observe(30*time.Second, func() bool { return !sequencer.sequences() })
		a.demand(a.reportWait() <= 6*time.Second && a.leaderStayed(), "the sound leader has not gone on")
		a.demand(sequencer.sequences() && neighbour.elections() == elections, "the neighbour's sequencer was stopped")
		a.demand(!slices.ContainsFunc(a.currentProblems(), func(p Problem) bool { return p.Code == "wrong_chain" && p.Member == a.leader.id }),
			"status blames the only correct member")
	})
	a.demand(failed == "", "%s", failed)
	for _, h := range standbys {
		h.restartConductor()
	}
	a.awaitOK()
	a.finish()
}
