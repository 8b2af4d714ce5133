package main

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"
)

// Every flush takes longer than op-node waits for a commit, so op-node has to repeat each one.

const (
	defaultCommitTimeout = time.Second // op-node's --conductor.rpc-timeout
	slowFlush            = 1200 * time.Millisecond
	slowSpan             = 40 * time.Second
)

func runSlowCommits(s settings) bool {
	if slices.Contains(s.become, opConductor) || s.locked {
		report("no slow commits beside op-conductor or with --locked")
		return true
	}
	s.members = s.become
	setup := packagedSetup
	setup.blockTime, setup.column, setup.noBatcher, setup.slowDisks = comparedBlockTime, columnReadme, true, true
	return onNewChain(s, setup, (*Cluster).commitSlowly) == ""
}

// slowDiskVariables preload tests/support/disk_faults.c, which `./dev chain` builds.
func (s *Testbed) slowDiskVariables() []string {
	if !s.slowDisks {
		return nil
	}
	self, _ := os.Executable()
	// LD_PRELOAD cannot name a path with a space.
	return []string{"LD_LIBRARY_PATH=" + filepath.Join(filepath.Dir(self), "../release/tests/integration"),
		"LD_PRELOAD=libdisk_faults.so", "CONDUCTOR_DISK_FAULTS=" + s.path("disk-fault")}
}

func (c *Cluster) commitSlowly() {
	c.awaitPresent()
	leader, audience, elections := c.sequencer(), c.watchEngines(), c.elections()
	timeouts := func() int {
		return c.testbed.countInLog(opNode+"-"+leader.id, "Engine failed temporarily.*failed to commit")
	}

	report("every flush takes %v, and op-node waits %v for a commit", slowFlush, defaultCommitTimeout)
	c.testbed.writeText("disk-fault", fmt.Sprintf("slow %d", slowFlush.Milliseconds()))
	c.testbed.watch(c.testbed.blockTime) // a fast commit may still be on its way to the engines
	begin, first, earlier := time.Now(), audience.head().number, timeouts()
	c.testbed.watch(slowSpan)
	head, failed := audience.head(), timeouts()-earlier
	blocks, gap := int(head.number-first), slices.Max(append(audience.gaps(begin), time.Since(head.seen)))
	elections = c.elections() - elections
	report("  in %v: %d blocks, %d failed commits, %d elections; the longest gap was %.1f s, and the last block came %.1f s late",
		slowSpan, blocks, failed, elections, gap.Seconds(), head.seen.Sub(head.due).Seconds())
	if gap > 3*c.testbed.blockTime || elections > 0 {
		fail("slow commits have interrupted the chain")
	}
	if failed < blocks-1 {
		fail("some commits did not time out, so the step has proved nothing")
	}
	c.step("the disks are fast again", func() { c.testbed.writeText("disk-fault", "") })
	c.finalCheck()
}
