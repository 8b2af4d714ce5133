package main

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"time"
)

// newChain starts an L1 and, above it, three sequencers that know each other. None produces yet.
func newChain(testbed *Testbed) *Cluster {
	begin := time.Now().Unix()
	l1 := testbed.startL1()
	testbed.write("l1.json", l1Config())
	if err := os.WriteFile(testbed.path("jwt"), []byte(strings.Repeat("11", 32)), 0o600); err != nil {
		fail("%v", err)
	}
	c := &Cluster{testbed: testbed, l1: L1(l1)}
	peers := []string{}
	for i, kind := range testbed.members {
		h := testbed.host(fmt.Sprintf("seq-%d", i+1), l1)
		h.kind, h.persists = kind, testbed.persists
		if i > 0 {
			h.nodeFlags = testbed.standbyFlags
		}
		h.mixed = slices.Contains(testbed.members, opConductor) || slices.Contains(testbed.become, opConductor)
		testbed.createChain("engine-"+h.id, l2Genesis(begin))
		h.startEngine()
		peers = append(peers, h.id+"="+url(h.conductorRPC))
		c.hosts = append(c.hosts, h)
	}
	if testbed.locked {
		testbed.makeLocks(c.hosts)
	}
	origin := mustCall[Block](l1, "eth_getBlockByNumber", "0x0", false)
	testbed.write("rollup.json", rollupConfig(origin, c.hosts[0].block(0), testbed.window))
	for _, h := range c.hosts {
		h.peers = strings.Join(peers, ",")
		h.proxyURL = testbed.locks.withToken("node", c.proxy.listen(h))
		h.startNode()
	}
	c.connect()
	report("an L1, and three %s with their op-geth", testbed.node())
	return c
}
