package main

import (
	"maps"
	"slices"
	"sync"
	"time"
)

// Audience sees the chain as its users do. A block is published once any engine has shown it. If the chain has outsiders,
// only their engines count: a conductor can post a block to its own node, although gossip has not carried it.
type Audience struct {
	mutex  sync.Mutex
	blocks map[string]Header // by hash
	newest Arrival
	times  []time.Time // of all arrivals
}

// Arrival is the first appearance of a block as the head of an engine.
type Arrival struct {
	Header
	due, seen time.Time
}

// audienceOfGenesis knows no other block, and watches no engine yet.
func audienceOfGenesis(h *Host) *Audience {
	genesis := h.block(0).Hash
	return &Audience{blocks: map[string]Header{genesis: {hash: genesis}}}
}

// newAudience knows the sequencer's blocks so far, and watches no engine yet.
func newAudience(sequencer *Host) *Audience {
	a := audienceOfGenesis(sequencer)
	sequencer.testbed.await("the first blocks", timeLimit, func() bool {
		a.poll(sequencer)
		return a.head().number > 0
	})
	return a
}

func (c *Cluster) watchEngines() *Audience {
	a := newAudience(c.sequencer())
	watched := c.hosts
	if len(c.outsiders) > 0 {
		watched = c.outsiders
	}
	a.watch(watched)
	return a
}

func (a *Audience) watch(hosts []*Host) {
	for _, h := range hosts {
		h.testbed.repeat(200*time.Millisecond, func() { a.poll(h) })
	}
}

// poll takes a new head only together with all its ancestors, so that every known block leads back to genesis.
func (a *Audience) poll(h *Host) {
	head, err := h.tryNewest()
	if err != nil || head.Hash == "" || a.knows(head.Hash) {
		return
	}
	var branch []Header
	for hash := head.Hash; !a.knows(hash); hash = branch[len(branch)-1].parent {
		header, found := h.header(hash)
		if !found {
			return
		}
		branch = append(branch, header)
	}
	a.mutex.Lock()
	defer a.mutex.Unlock()
	if _, known := a.blocks[head.Hash]; known { // from another engine, meanwhile
		return
	}
	for _, header := range branch {
		a.blocks[header.hash] = header
	}
	a.newest = Arrival{branch[0], head.time(), time.Now()}
	a.times = append(a.times, a.newest.seen)
}

func (h *Host) header(hash string) (header Header, found bool) {
	block, err := try[struct {
		Number       quantity
		ParentHash   string
		Transactions []struct{ Input string }
	}](time.Second, h.engineURL(), "eth_getBlockByHash", hash, true)
	if err != nil || len(block.Transactions) == 0 {
		return Header{}, false
	}
	return Header{uint64(block.Number), hash, block.ParentHash, originOf(block.Transactions[0].Input)}, true
}

func (a *Audience) knows(hash string) bool {
	a.mutex.Lock()
	defer a.mutex.Unlock()
	_, known := a.blocks[hash]
	return known
}

// head is the block that was published last. After a reorganisation it need not be the highest.
func (a *Audience) head() Arrival {
	a.mutex.Lock()
	defer a.mutex.Unlock()
	return a.newest
}

// gaps returns the wait for each head that has arrived after that time.
func (a *Audience) gaps(begin time.Time) (gaps []time.Duration) {
	a.mutex.Lock()
	defer a.mutex.Unlock()
	for i, at := range a.times[1:] {
		if at.After(begin) {
			gaps = append(gaps, at.Sub(a.times[i]))
		}
	}
	return gaps
}

// history returns all published blocks, and the hashes from genesis to the head.
func (a *Audience) history() (published map[string]Header, chain []string) {
	a.mutex.Lock()
	defer a.mutex.Unlock()
	for hash := a.newest.hash; hash != ""; hash = a.blocks[hash].parent {
		chain = append(chain, hash)
	}
	slices.Reverse(chain)
	published = maps.Clone(a.blocks)
	delete(published, chain[0])
	return published, chain
}
