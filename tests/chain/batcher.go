package main

import (
	"fmt"
	"strings"
	"syscall"
	"time"
)

const opBatcher = "op-batcher"

// startBatcher gives op-batcher only the conductors' proxies, so it has to follow the leader.
func (c *Cluster) startBatcher(members []*Host) {
	var proxies []string
	for _, h := range members {
		proxies = append(proxies, c.testbed.locks.withToken("batcher", h.plainConductorURL()))
	}
	list := strings.Join(proxies, ",")
	c.startBatcherAt(list, list)
}

func (c *Cluster) startBatcherAt(engines, nodes string) {
	port, l1, format := c.testbed.port(), string(c.l1), "calldata"
	if blobs := c.testbed.blobs; blobs != nil {
		l1, format = c.testbed.link(l1, blobs.note).url, "blobs"
	}
	c.batcher = c.testbed.start(opBatcher, c.testbed.program(opBatcher), nil, "--l1-eth-rpc="+l1, "--l2-eth-rpc="+engines,
		"--rollup-rpc="+nodes, "--private-key="+signerKey, "--data-availability-type="+format, "--max-channel-duration=3",
		"--poll-interval=1s", "--active-sequencer-check-duration=2s", "--num-confirmations=1", "--txmgr.receipt-query-interval=1s",
		"--txmgr.send-timeout=12s", // L1 forgets the transactions of removed blocks, and only an error makes the batcher read its nonce again
		"--rpc.addr=127.0.0.1", fmt.Sprintf("--rpc.port=%d", port), "--log.format=logfmt")
	// op-batcher exits if it finds no leader at its start, so no fault may come before its RPC port is open.
	c.testbed.await(opBatcher, timeLimit, func() bool { return answers(url(port), "health_status") })
}

// holdBatches puts what follows between two batches. On a public chain they are minutes apart; here the next one would hide a fault.
func (c *Cluster) holdBatches() {
	if c.batcher.runs() {
		c.batcher.signal(syscall.SIGSTOP)
	}
}

// batchesArrive ends holdBatches, and returns whether the safe head then moves.
func (c *Cluster) batchesArrive() bool {
	c.batcher.signal(syscall.SIGCONT)
	from := c.safeHead()
	return c.testbed.within(2*timeLimit, func() bool {
		time.Sleep(200 * time.Millisecond)
		return c.safeHead() > from
	})
}

// safeHead is the highest of any node that answers.
func (c *Cluster) safeHead() (number uint64) {
	for _, h := range c.hosts {
		status, _ := h.syncStatus()
		number = max(number, status.Safe.Number)
	}
	return number
}
