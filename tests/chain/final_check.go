package main

import (
	"slices"
	"time"
)

// finalCheck compares every block of every node and stops all conductors cleanly.
func (c *Cluster) finalCheck() {
	if c.testbed.batched() && !c.batchesArrive() {
		fail("the safe head stays at block %d", c.safeHead())
	}
	height := c.hosts[0].height()
	for _, h := range c.hosts[1:] {
		height = min(height, h.height())
	}
	before, largest, transactions := c.hosts[0].block(0), Block{}, 0
	chain := []string{before.Hash}
	for at := uint64(1); at <= height; at++ {
		block := c.hosts[0].block(at)
		for _, h := range c.hosts[1:] {
			if other := h.block(at); other.Hash != block.Hash {
				fail("block %d is %s at %s and %s at %s", at, block.Hash, c.hosts[0].id, other.Hash, h.id)
			}
		}
		if step := block.time().Sub(before.time()); step != c.testbed.blockTime {
			fail("block %d is %v younger than the one before", at, step)
		}
		if block.Size > largest.Size {
			largest = block
		}
		transactions += len(block.Transactions) - 1 // the first is op-node's own
		before, chain = block, append(chain, block.Hash)
	}
	c.checkLocks()
	acknowledged, orphaned, replaced := c.checkAcknowledged(chain)
	for _, h := range c.hosts {
		h.conductor.stop()
	}
	report("one chain of %d blocks on all three nodes, one every %.0f s, with the %d that a conductor has acknowledged", height,
		c.testbed.blockTime.Seconds(), acknowledged)
	if orphaned+replaced > 0 {
		report("  not in it: %d acknowledged blocks whose origin L1 no longer has, and %d that the derived chain has replaced", orphaned,
			replaced)
	}
	report("  %d transactions; the largest block, %d, has %d of them and %.2f MB", transactions, largest.Number,
		len(largest.Transactions)-1, float64(largest.Size)/1e6)
}

// checkAcknowledged fails if the chain, given as its hashes, lacks an acknowledged block that the protocol has not dropped.
func (c *Cluster) checkAcknowledged(chain []string) (kept, orphaned, replaced int) {
	commits, _ := c.proxy.since(time.Time{})
	blocks := map[string]Header{}
	for _, commit := range commits {
		blocks[commit.hash] = commit.Header
	}
	audit := c.audit(blocks, chain)
	for _, commit := range commits {
		if slices.Contains(audit.lost, commit.Header) {
			fail("%s of %s has acknowledged %s as block %d, which is %s now", commit.by, commit.host.id,
				commit.hash, commit.number, chain[commit.number])
		}
	}
	return audit.kept, audit.orphaned, audit.replaced
}
