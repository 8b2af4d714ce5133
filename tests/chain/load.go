package main

import "time"

// load keeps some transactions in every engine's pool. Each gets all of them from here: pools are not shared, and
// the next leader needs those that the last one has not included.
func (c *Cluster) load() {
	for _, h := range c.hosts {
		c.testbed.repeat(c.testbed.blockTime, func() { h.fill(2, 100) })
	}
}

// burst fills a block, and begins the next. An unoptimised op-reth needs many block times for a full block, so it gets less.
func (c *Cluster) burst() {
	count := map[string]uint64{opGeth: 20, opReth: 4}[c.testbed.engine]
	for _, h := range c.hosts {
		h.fill(count, 100_000) // a node takes 128 KiB at most
	}
}

// fill adds transactions of size `bytes` until `waiting` are pending. The next call repeats a failed one.
func (h *Host) fill(waiting uint64, bytes int) {
	included, err := h.transactions("latest")
	sent, missing := h.transactions("pending")
	for ; err == nil && missing == nil && sent < included+waiting; sent++ {
		_, err = try[string](time.Second, h.engineURL(), "eth_sendRawTransaction", transaction(sent, bytes))
	}
}

// transactions of the signer: those in the chain ("latest"), or there and in the pool ("pending").
func (h *Host) transactions(at string) (uint64, error) {
	count, err := try[quantity](time.Second, h.engineURL(), "eth_getTransactionCount", "0x"+signer, at)
	return uint64(count), err
}
