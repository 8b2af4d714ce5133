package main

import (
	"fmt"
	"strconv"
	"strings"
	"time"
)

// L1 is the URL of the one node of L1.
type L1 string

// BlockID names a block of either chain.
type BlockID struct {
	Hash   string
	Number uint64
}

func (l L1) newest() Block {
	return mustCall[Block](string(l), "eth_getBlockByNumber", "latest", false)
}

// hashAt is empty above the head.
func (l L1) hashAt(number uint64) string {
	return mustCall[Block](string(l), "eth_getBlockByNumber", fmt.Sprintf("%#x", number), false).Hash
}

func (l L1) has(block BlockID) bool { return l.hashAt(block.Number) == block.Hash }

func (l L1) rewindTo(number uint64) {
	mustCall[any](string(l), "debug_setHead", fmt.Sprintf("%#x", number))
}

// originOf reads the L1 origin from a block's first transaction, in hexadecimal. That transaction ends with the data of
// setL1BlockValuesIsthmus or setL1BlockValuesJovian, which have fields of fixed sizes.
func originOf(deposit string) BlockID {
	const numberAt, hashAt = 28, 100 // in bytes, as the sizes below
	for selector, size := range map[string]int{"098999be": 176, "3db6be2b": 178} {
		if data := deposit[max(0, len(deposit)-2*size):]; strings.HasPrefix(data, selector) {
			number, _ := strconv.ParseUint(data[2*numberAt:][:16], 16, 64)
			return BlockID{Hash: "0x" + data[2*hashAt:][:64], Number: number}
		}
	}
	panic("a block does not begin with the L1 attributes of Isthmus or Jovian: " + deposit)
}

// replaceL1Blocks removes the newest blocks of L1, which then builds others at its usual pace. The nodes notice that only
// when the new branch is the longer one. It returns the hashes of the removed blocks.
func (c *Cluster) replaceL1Blocks(depth uint64) (removed []string) {
	const finalisedEvery = 32 // by op-geth --dev
	const kept = 2            // above the finalised block, so that the nodes never go back to the beginning of the chain
	var head Block
	c.testbed.await("the newest block of L1 to be the origin of every node's head", 2*time.Minute, func() bool {
		head = c.l1.newest()
		for _, h := range c.hosts {
			if mustCall[SyncStatus](h.nodeURL(), "optimism_syncStatus").Unsafe.L1Origin.Hash != head.Hash {
				return false
			}
		}
		nextIsDue := time.Until(head.time().Add(c.testbed.l1Period)) < 300*time.Millisecond
		return uint64(head.Number)%finalisedEvery >= depth+kept && !nextIsDue
	})
	last := uint64(head.Number) - depth
	for number := last + 1; number <= uint64(head.Number); number++ {
		removed = append(removed, c.l1.hashAt(number))
	}
	c.l1.rewindTo(last)
	report("  L1 goes back from block %d to %d", head.Number, last)
	return removed
}
