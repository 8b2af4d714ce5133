package main

import (
	"slices"
	"time"
)

// Header is the place of a block in the chain.
type Header struct {
	number       uint64
	hash, parent string
	origin       BlockID // on L1
}

// Audit says what has become of some blocks.
type Audit struct {
	kept     int      // in the chain
	orphaned int      // L1 no longer has their origin
	replaced int      // by derivation
	lost     []Header // the chain has other blocks in their place, although the protocol has not dropped them
}

// audit compares blocks, by their hashes, with the hashes of the chain. It asks L1 and op-node, and never a conductor.
func (c *Cluster) audit(blocks map[string]Header, chain []string) (audit Audit) {
	safe := c.safeHead()
	commits, _ := c.proxy.since(time.Time{})
	// The branch of a block must leave the chain at a safe block that no sequencer made. A safe block that was acknowledged
	// too is a second block of one number, which is the fork that this check looks for.
	derivationReplaced := func(first Header) bool {
		for chain[first.number-1] != first.parent {
			parent, known := blocks[first.parent]
			if !known {
				return false
			}
			first = parent
		}
		return first.number <= safe && !slices.ContainsFunc(commits, func(commit Commit) bool { return commit.hash == chain[first.number] })
	}
	for _, block := range blocks {
		switch {
		case block.number >= uint64(len(chain)):
		case chain[block.number] == block.hash:
			audit.kept++
		case !c.l1.has(block.origin):
			audit.orphaned++
		case derivationReplaced(block):
			audit.replaced++
		default:
			audit.lost = append(audit.lost, block)
		}
	}
	return audit
}
