package main

import (
	"os/exec"
	"time"
)

// The kernel drops the gossip packets between the standbys and the other nodes. The case has its own network namespace, so its
// firewall rules touch nothing else and end with it.

const soundLeaderSpan = 90 * time.Second

func findNetworkTool(program string) (path string, found bool) {
	for _, name := range []string{program, "/usr/sbin/" + program} {
		if path, err := exec.LookPath(name); err == nil {
			return path, true
		}
	}
	return "", false
}

func runWithFirewall(name string) bool {
	if _, found := findNetworkTool("iptables"); !found {
		report("skipped: %s needs iptables", name)
		return true
	}
	return runIsolatedCopy(name)
}

// dropPackets discards the matching TCP packets on arrival, so that the sender gets no error.
func dropPackets(format string, arguments ...any) {
	configureNetwork("iptables", "--wait --append INPUT --protocol tcp "+format+" --jump DROP", arguments...)
}

func (a *AudienceCase) splitSilently() {
	standbys := a.others(a.leader)
	for _, h := range a.mesh() { // a repeated dial may come from any port
		dropPackets("--dport %d --syn", h.nodeP2P)
	}
	for _, near := range []*Host{a.verifier, a.leader} {
		for _, far := range standbys { // libp2p dials from the port on which it listens
			dropPackets("--sport %d --dport %d", near.nodeP2P, far.nodeP2P)
			dropPackets("--sport %d --dport %d", far.nodeP2P, near.nodeP2P)
		}
	}
	a.mark("gossip packets vanish between the standbys and both %s, which leads, and the verifier", a.leader.id)
	a.watchLeadersPeers()
	span := soundLeaderSpan
	if a.has(opConductor) {
		span = figuresSpan
	}
	a.observe(span, never)
	a.demand(a.reportWait() <= 5*a.testbed.blockTime, "the verifier has waited for more than five blocks")
	a.demand(a.leaderStayed(), "the sound leader has not stayed")
	for _, h := range a.mesh() {
		if peers := mustCall[struct{ Connected int }](h.nodeURL(), "opp2p_peerStats").Connected; peers != 1 {
			fail("the node of %s has %d peers instead of 1, so the case has proved nothing", h.id, peers)
		}
	}
	if a.has(conductord) {
		a.finish()
	}
}
