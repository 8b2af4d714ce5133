package main

// The events in those modes of op-node in which a conductor cannot end every stop.

// The values of op-node's --syncmode.
const (
	consensusLayer = "consensus-layer"
	executionLayer = "execution-layer"
)

func (t *Trial) lightMode() {
	leaderLoses(lostNode)(t)
	l1Replaces(1)(t)
}

// killEnginesInLightMode has a chain of its own, because after a reorganisation an engine may have saved all its blocks. A light node
// has no pipeline that a conductor could reset.
func (t *Trial) killEnginesInLightMode() {
	t.holdBatches()
	t.crash(lostEngine, t.hosts...)
	t.stopsUntil("light mode", func() { t.restartNodes(t.hosts...) })
}

// restartUnderELSync leaves every node waiting for a first block, which it would mark as final.
func (t *Trial) restartUnderELSync() {
	t.restartInSyncMode(executionLayer, t.hosts...)
	t.stopsUntil(executionLayer, func() { t.restartInSyncMode(consensusLayer, t.hosts...) })
}

func (c *Cluster) restartInSyncMode(mode string, hosts ...*Host) {
	for _, h := range hosts {
		report("the op-node of %s restarts with --syncmode=%s", h.id, mode)
		h.nodeFlags = []string{"--syncmode=" + mode}
	}
	c.restartNodes(hosts...)
}

func (c *Cluster) restartNodes(hosts ...*Host) {
	lostNode.strike(hosts...)
	c.revive(hosts...)
}
