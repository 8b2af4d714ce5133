package main

import (
	"fmt"
	"path/filepath"
	"slices"
	"time"
)

// runTakeover moves three op-conductors to conductord, back and there again, by restarts alone (docs/migration.md).
func runTakeover(s settings) bool {
	if s.locked {
		report("no takeover with --locked")
		return true
	}
	s.members = []string{opConductor, opConductor, opConductor}
	setup := packagedSetup
	setup.blockTime, setup.column, setup.sharedPools, setup.snapshots = comparedBlockTime, columnDropIn, true, true
	return onNewChain(s, setup, func(c *Cluster) {
		user, audience := c.startUser(c.hosts[0]), c.watchEngines()
		// Each member is restarted while it leads, which is the worst case.
		longestGap := func(kind string) time.Duration {
			begin := time.Now()
			for _, h := range c.hosts {
				if !h.leads() {
					c.step("leadership moves to "+h.id, func() { c.lead(h) })
				}
				c.step(fmt.Sprintf("%s: %s stops, and %s starts", h.id, h.kind, kind), func() { h.restartAs(kind) })
			}
			gap := slices.Max(audience.gaps(begin))
			report("all members run %s; the longest gap was %.1f s", kind, gap.Seconds())
			return gap
		}
		limit := longestGap(opConductor) + c.testbed.blockTime
		for _, kind := range []string{conductord, opConductor, conductord} {
			if longestGap(kind) > limit {
				fail("that is more than one block above op-conductor's own restart")
			}
		}
		user.checkReceipts(c.hosts)
		c.finalCheck()
	}) == ""
}

func (h *Host) restartAs(kind string) {
	h.conductor.stop()
	if h.kind == conductord {
		h.ctl("revert --yes --data-dir " + h.raftFolder() + " --id " + h.id)
	}
	if snapshots, _ := filepath.Glob(filepath.Join(h.raftFolder(), h.id, "snapshots/*/state.bin")); len(snapshots) == 0 && h.kind != kind {
		fail("%s has no snapshot", h.id)
	}
	h.kind = kind
	h.startConductor(false)
}
