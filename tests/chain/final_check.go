package main

import "time"

// finalCheck compares every block of every node and stops all conductors cleanly.
func (c *Cluster) finalCheck() {
	height := c.hosts[0].height()
	for _, h := range c.hosts[1:] {
		height = min(height, h.height())
	}
	before, largest, transactions := c.hosts[0].block(0), Block{}, 0
	for at := uint64(1); at <= height; at++ {
		block := c.hosts[0].block(at)
		for _, h := range c.hosts[1:] {
			if other := h.block(at); other.Hash != block.Hash {
				fail("block %d is %s at %s and %s at %s", at, block.Hash, c.hosts[0].id, other.Hash, h.id)
			}
		}
		if step := block.time().Sub(before.time()); step != blockTime*time.Second {
			fail("block %d is %v younger than the one before", at, step)
		}
		if block.Size > largest.Size {
			largest = block
		}
		transactions += len(block.Transactions) - 1 // the first is op-node's own
		before = block
	}
	c.checkLocks()
	acknowledged := c.proxy.check(c.hosts[0], height)
	for _, h := range c.hosts {
		h.conductor.stop()
	}
	report("one chain of %d blocks on all three nodes, one every second, with the %d that a conductor has acknowledged", height,
		acknowledged)
	report("  %d transactions; the largest block, %d, has %d of them and %.2f MB", transactions, largest.Number,
		len(largest.Transactions)-1, float64(largest.Size)/1e6)
}
