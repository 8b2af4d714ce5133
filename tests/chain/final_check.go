package main

import "time"

// finalCheck compares every block of every node and stops all conductors cleanly.
func (c *Cluster) finalCheck() {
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
		if step := block.time().Sub(before.time()); step != blockTime*time.Second {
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
	report("one chain of %d blocks on all three nodes, one every second, with the %d that a conductor has acknowledged", height,
		acknowledged)
	if orphaned+replaced > 0 {
		report("  not in it: %d acknowledged blocks whose origin L1 no longer has, and %d that the derived chain has replaced", orphaned,
			replaced)
	}
	report("  %d transactions; the largest block, %d, has %d of them and %.2f MB", transactions, largest.Number,
		len(largest.Transactions)-1, float64(largest.Size)/1e6)
}

// checkAcknowledged fails if the chain, given as its hashes, lacks an acknowledged block that the protocol has not dropped. It
// asks L1 and op-node, and never a conductor. It returns the numbers of blocks that are in the chain, that have lost their
// origin, and that derivation has replaced.
func (c *Cluster) checkAcknowledged(chain []string) (kept, orphaned, replaced int) {
	commits, _ := c.proxy.since(time.Time{})
	byHash := map[string]Commit{}
	for _, commit := range commits {
		byHash[commit.hash] = commit
	}
	safe := mustCall[SyncStatus](c.hosts[0].nodeURL(), "optimism_syncStatus").Safe.Number
	// The branch of a block must leave the chain at a safe block that no sequencer made. A safe block that was acknowledged
	// too is a second block of one number, which is the fork that this check looks for.
	derivationReplaced := func(first Commit) bool {
		for chain[first.number-1] != first.parent {
			parent, known := byHash[first.parent]
			if !known {
				return false
			}
			first = parent
		}
		_, sequenced := byHash[chain[first.number]]
		return first.number <= safe && !sequenced
	}
	for _, commit := range byHash {
		switch {
		case commit.number >= uint64(len(chain)):
		case chain[commit.number] == commit.hash:
			kept++
		case !c.l1.has(commit.origin):
			orphaned++
		case derivationReplaced(commit):
			replaced++
		default:
			fail("%s of %s has acknowledged %s as block %d, which is %s now", commit.by, commit.host.id,
				commit.hash, commit.number, chain[commit.number])
		}
	}
	return kept, orphaned, replaced
}
