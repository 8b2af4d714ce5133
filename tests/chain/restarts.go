package main

import (
	"fmt"
	"maps"
	"slices"
	"time"
)

// HeadAges holds, for each kind of conductor, the greatest age of the newest block during each restart of a leader.
type HeadAges map[string][]time.Duration

// restartLeaders restarts the leader's conductor with SIGTERM and no other step, as a service manager does in an upgrade.
func (c *Cluster) restartLeaders(ages HeadAges) {
	count := c.testbed.restarts
	for i := range count {
		h := c.sequencer()
		// The gap depends on the moment within a block's time, and each step ends just after a block. Without this wait
		// all restarts would begin at the same moment.
		c.testbed.awaitMoment(c.testbed.blockTime * time.Duration(i) / time.Duration(count))
		age := c.step(fmt.Sprintf("restart %d of %d: %s of the leader %s", i+1, count, h.kind, h.id), h.restartConductor)
		ages[h.kind] = append(ages[h.kind], age)
	}
}

func (ages HeadAges) report() {
	for _, kind := range slices.Sorted(maps.Keys(ages)) {
		sorted := slices.Sorted(slices.Values(ages[kind]))
		n := len(sorted)
		median := (sorted[(n-1)/2] + sorted[n/2]) / 2
		report("%d restarts of a leading %s, greatest age of the newest block: median %.2f s, maximum %.2f s", n, kind,
			median.Seconds(), sorted[n-1].Seconds())
	}
}
