package main

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"time"
)

// newChain starts an L1 and, above it, three sequencers that know each other. None produces yet, unless the setup has loneSequencer.
func newChain(testbed *Testbed) *Cluster {
	c := &Cluster{testbed: testbed, l1: L1(testbed.startL1())}
	c.addMembers()
	if testbed.outsider {
		c.outsiders = []*Host{testbed.host("outsider", len(c.hosts)+1)}
	}
	if testbed.loneSequencer {
		c.oldSequencer().alone = true
	}
	all := c.mesh()
	if !testbed.unpeered {
		for _, h := range all {
			h.enginePeers = slices.DeleteFunc(c.mesh(), func(peer *Host) bool { return peer == h })
		}
	}
	if testbed.light {
		source := testbed.host("source", len(all)+1) // it has no peers, and only derives
		all = append(all, source)
		for _, h := range c.hosts {
			h.nodeFlags = []string{"--l2.follow.source=" + source.nodeURL()}
		}
	}

	testbed.write("l1.json", l1Config())
	testbed.writeText("jwt", strings.Repeat("11", 32))
	// awaitMoment relies on timestamps that are multiples of the block time.
	genesis := testbed.write("genesis.json", l2Genesis(time.Now().Truncate(testbed.blockTime).Unix()))
	if testbed.engine == opGeth {
		for _, h := range all {
			testbed.createChain("engine-"+h.id, genesis)
		}
	}
	startEngines(all...)

	origin := mustCall[Block](string(c.l1), "eth_getBlockByNumber", "0x0", false)
	testbed.write("rollup.json", testbed.rollupConfig(origin, c.hosts[0].block(0)))
	for _, h := range all {
		engine := url(h.engineAuth)
		if testbed.boosted {
			engine = h.startBoost()
		}
		var inspect func(Exchange)
		if testbed.rewinding && testbed.engine == opGeth {
			inspect = h.rewindGeth
		}
		h.toL1, h.toEngine = testbed.link(string(c.l1), nil), testbed.link(engine, inspect)
		if testbed.blobs != nil {
			h.beacon = testbed.startBlobBeacon()
		}
		if testbed.engineRPCLinks {
			h.toEngineRPC = testbed.link(h.engineURL(), nil)
		}
		if testbed.nodeRPCLinks {
			h.toNodeRPC = testbed.link(h.nodeURL(), nil)
		}
	}
	startNodes(all[len(c.hosts):]...) // a light node needs its source at the start
	startNodes(c.hosts...)
	c.connect()
	report("an L1, and %d %s on %s", len(c.hosts), testbed.node(), testbed.engine)
	return c
}

func (c *Cluster) addMembers() {
	testbed := c.testbed
	var peers []string
	for i, kind := range testbed.members {
		h := testbed.host("seq", i+1)
		h.kind, h.persists = kind, testbed.persists
		if i > 0 {
			h.nodeFlags = testbed.standbyFlags
		}
		if testbed.remoteSigners {
			h.signer = testbed.startSigner()
		}
		h.mixed = slices.Contains(testbed.members, opConductor) || slices.Contains(testbed.become, opConductor)
		peers = append(peers, h.id+"="+h.plainConductorURL())
		c.hosts = append(c.hosts, h)
	}
	if testbed.locked {
		testbed.makeLocks(c.hosts)
	}
	for _, h := range c.hosts {
		h.peers = strings.Join(peers, ",")
		h.toConductor = c.proxy.listen(h)
		h.proxyURL = testbed.locks.withToken("node", h.toConductor.url)
	}
}

// onNewChain runs steps on a chain and a cluster of their own, and returns their failure or an empty string.
func onNewChain(s settings, setup Setup, steps func(*Cluster)) string {
	testbed := &Testbed{settings: s, Setup: setup}
	failed := testbed.run(steps)
	if s.keep || s.record || failed != "" {
		fmt.Printf("\nlogs and data: %s\n", testbed.dir)
	} else {
		_ = os.RemoveAll(testbed.dir)
	}
	if failed != "" {
		testbed.printLogs()
		fmt.Printf("\nfailed: %s\n", failed)
	}
	return failed
}

// run starts the chain, runs the steps, and ends all processes. It leaves the folder, and returns the failure or an empty string.
func (s *Testbed) run(steps func(*Cluster)) string {
	defer s.close()
	return catch(func() {
		s.open()
		cluster := newChain(s)
		if s.record {
			cluster.record()
		}
		if !s.loneSequencer {
			cluster.bootstrap()
			if !s.sharedPools {
				cluster.load()
			}
		}
		steps(cluster)
	})
}
