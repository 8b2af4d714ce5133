package main

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"sync"
	"time"
)

// Builders stands in for the health endpoint of each host's rollup-boost. The blocks come from op-geth either way.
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
	setup := packagedSetup
	setup.builders = startBuilders()
	defer setup.builders.server.Close()
	return onNewChain(s, setup, func(c *Cluster) {
		c.loseBuilders()
		c.losePower()
		c.finalCheck()
	}) == ""
}

func (c *Cluster) standbys() []*Host {
	sequencer := c.sequencer()
	return slices.DeleteFunc(slices.Clone(c.hosts), func(h *Host) bool { return h == sequencer })
}

func (c *Cluster) loseBuilders() {
	const watched = 30 * time.Second
	builders := c.testbed.builders
	before := c.elections()
	report("all builders are down for %v", watched)
	for _, h := range c.hosts {
		builders.down.Store(h.id, true)
	}
	age := c.oldestHead(func() { c.testbed.within(watched, func() bool { return false }) })
	elections := c.elections() - before
	report("  %d elections; the newest block was never older than %.2f s", elections, age.Seconds())
	if elections > 1 || age > c.testbed.blockTimeout {
		fail("missing builders have disturbed the chain")
	}
	first := c.standbys()[0]
	c.step("the builder of "+first.id+" returns first", func() {
		builders.down.Delete(first.id)
		c.testbed.await(first.id+" to lead", timeLimit, first.leads)
		builders.down.Clear()
	})
}

// losePower leaves the newest blocks only in the conductors' logs: an engine does not flush each block.
func (c *Cluster) losePower() {
	const lost = 40 // more than unsafe-repair-depth
	gone, survivors := c.sequencer(), c.standbys()
	c.testbed.await("enough blocks", 2*time.Minute, func() bool { return gone.height() > lost+10 })
	report("SIGKILL: every process; %s stays down, and the engines of the others lose %d blocks", gone.id, lost)
	height := gone.height()
	for _, h := range c.hosts {
		for _, p := range h.everything() {
			p.kill()
		}
	}
	for _, h := range survivors {
		h.startEngine()
		mustCall[any](h.engineURL(), "debug_setHead", fmt.Sprintf("%#x", height-lost))
		h.startNode()
	}
	c.connect()
	begin := time.Now()
	for _, h := range survivors {
		h.startConductor(false)
	}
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
	c.testbed.await("the chain to reach the present", timeLimit, func() bool { return c.ageOfHead() < 2*blockTime*time.Second })
	c.step(gone.id+" comes back", func() { c.revive(gone) })
}
