package main

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"sync"
	"time"
)

// Builders stands in for the health endpoint of each host's rollup-boost. The blocks come from the engine either way.
type Builders struct {
	server *httptest.Server
	down   sync.Map // by host id
}

func startBuilders() *Builders {
	b := &Builders{}
	b.server = httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		health := "Healthy"
		if _, down := b.down.Load(r.URL.Path[1:]); down {
			health = "PartialContent"
		}
		_, _ = fmt.Fprintf(w, `{"rollup_boost_health":%q}`, health)
	}))
	return b
}

func (b *Builders) daemonVariables(h *Host) []string {
	if b == nil {
		return nil
	}
	return []string{"OP_CONDUCTOR_ROLLUP_BOOST_NEXT_ENABLED=true", "OP_CONDUCTOR_ROLLUP_BOOST_NEXT_HEALTHCHECK_URL=" + b.server.URL + "/" + h.id}
}

// runOutages causes the faults that hit all members at once, on a chain of their own.
func runOutages(s settings) bool {
	if slices.Contains(s.become, opConductor) {
		report("no outages beside op-conductor: it has neither the ranking nor the repair that they test")
		return true
	}
	s.members = s.become
	setup := packagedSetup.with(volatileEngines)
	setup.builders = startBuilders()
	defer setup.builders.server.Close()
	return onNewChain(s, setup, func(c *Cluster) {
		c.saveStates()
		c.loseBuilders()
		c.losePower()
		c.finalCheck()
	}) == ""
}

func (c *Cluster) loseBuilders() {
	const watched = 30 * time.Second
	builders := c.testbed.builders
	before := c.elections()
	report("all builders are down for %v", watched)
	for _, h := range c.hosts {
		builders.down.Store(h.id, true)
	}
	age := c.oldestHead(func() { c.testbed.watch(watched) })
	elections := c.elections() - before
	report("  %d elections; the newest block was never older than %.2f s", elections, age.Seconds())
	if elections > 1 || age > 4*c.testbed.blockTime {
		fail("missing builders have disturbed the chain")
	}
	first := c.standbys()[0]
	c.step("the builder of "+first.id+" returns first", func() {
		builders.down.Delete(first.id)
		c.testbed.await(first.id+" to lead", timeLimit, first.leads)
		builders.down.Clear()
	})
}

// saveStates restarts each op-geth cleanly, so that it has saved a state, as on any chain that is not new. An op-geth that falls back
// to genesis switches to snap sync, and then ignores all posted blocks.
func (c *Cluster) saveStates() {
	if c.testbed.engine != opGeth {
		return
	}
	for _, h := range c.hosts {
		c.step("op-geth of "+h.id+" restarts, and saves its state", func() {
			if h.leads() {
				c.lead(c.others(h)[0])
			}
			h.engine.stop()
			c.revive(h)
		})
	}
	if c.testbed.userBytes > 0 {
		return // the user's own blocks are large
	}
	// Small blocks would stay in op-geth's write buffer, and be lost together with their state, which is the easier case.
	c.step("large blocks make op-geth write the blocks that follow its saved state", c.burst)
}

// cutPower kills every process of every member, and starts the standbys' engines again. It returns the leader and its last height.
func (c *Cluster) cutPower() (gone *Host, height uint64) {
	c.holdBatches()
	gone = c.sequencer()
	height = gone.height()
	survivors := c.others(gone)
	lostHost.strike(c.hosts...)
	startEngines(survivors...)
	report("SIGKILL: every process, at block %d; %s stays down, and the other engines return with blocks %d and %d", height, gone.id,
		survivors[0].height(), survivors[1].height())
	return gone, height
}

// losePower leaves the newest blocks only in the conductors' logs: an engine does not flush each block.
func (c *Cluster) losePower() {
	const blocks = 70 // op-geth then loses more than unsafe-repair-depth
	c.testbed.await("enough blocks", 2*time.Minute, func() bool { return c.hosts[0].height() > blocks })
	gone, height := c.cutPower()
	survivors := c.others(gone)
	c.revive(survivors...)
	begin := time.Now()
	reaches := func(height uint64) time.Duration {
		c.testbed.await(fmt.Sprint("block ", height), timeLimit, func() bool {
			return slices.ContainsFunc(survivors, func(h *Host) bool { return h.height() >= height })
		})
		return time.Since(begin)
	}
	// One more block may have been stored before the end.
	imported, produced := reaches(height), reaches(height+2)
	report("  a node has the stored blocks %.2f s after the start of the conductors, and a new one after %.2f s", imported.Seconds(),
		produced.Seconds())
	if produced-imported > 10*time.Second {
		fail("the first block came too late")
	}
	c.awaitPresent()
	c.step(gone.id+" comes back", func() { c.revive(gone) })
}
