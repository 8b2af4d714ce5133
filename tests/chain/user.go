package main

import (
	"cmp"
	"net/http"
	"slices"
	"sync"
	"sync/atomic"
	"time"
)

// User sends transactions to one engine at a time, and keeps the first receipt of each.
type User struct {
	members []*Host
	bytes   int                  // of each transaction
	target  atomic.Pointer[Host] // nil: the member that a load balancer would choose

	mutex    sync.Mutex
	receipts []Receipt // by nonce
}

// Receipt names the block too: a transaction that was dropped and sent again has the same hash.
type Receipt struct {
	TransactionHash, BlockHash string
	BlockNumber                quantity
}

func (c *Cluster) startUser(target *Host) *User {
	u := &User{members: c.hosts, bytes: cmp.Or(c.testbed.userBytes, 100)}
	u.target.Store(target)
	c.testbed.repeat(c.testbed.blockTime/5, func() {
		if h := u.target.Load(); h != nil {
			u.visit(h)
		} else if leader := slices.IndexFunc(u.members, (*Host).passesLeaderCheck); leader >= 0 {
			u.visit(u.members[leader])
		}
	})
	return u
}

func (h *Host) passesLeaderCheck() bool { return h.httpStatus("/leaderz") == http.StatusOK }

// httpStatus returns the status code of that page of the conductor, or 0 without a response.
func (h *Host) httpStatus(path string) int {
	client := http.Client{Timeout: time.Second, Transport: transport}
	response, err := client.Get(h.plainConductorURL() + path)
	if err != nil {
		return 0
	}
	response.Body.Close()
	return response.StatusCode
}

// visit sends one transaction, and collects the new receipts. The nonce is the engine's, so what waits in another pool is sent again.
func (u *User) visit(h *Host) {
	if nonce, err := h.transactions("pending"); err == nil {
		_, _ = try[string](time.Second, h.engineURL(), "eth_sendRawTransaction", transaction(nonce, u.bytes))
	}
	for {
		next := transactionHash(transaction(uint64(len(u.received())), u.bytes))
		receipt, err := try[*Receipt](time.Second, h.engineURL(), "eth_getTransactionReceipt", next)
		if err != nil || receipt == nil {
			return
		}
		u.mutex.Lock()
		u.receipts = append(u.receipts, *receipt)
		u.mutex.Unlock()
	}
}

func (u *User) received() []Receipt {
	u.mutex.Lock()
	defer u.mutex.Unlock()
	return slices.Clone(u.receipts)
}

func (u *User) hasReceiptAfter(height uint64) bool {
	return slices.ContainsFunc(u.received(), func(r Receipt) bool { return uint64(r.BlockNumber) > height })
}

// checkReceipts waits until each engine has passed the user's last receipt, and demands every receipt unchanged.
func (u *User) checkReceipts(hosts []*Host) {
	receipts := u.received()
	for _, h := range hosts {
		h.testbed.await(h.id+" to follow", timeLimit, func() bool { return h.height() > uint64(receipts[len(receipts)-1].BlockNumber) })
		for _, receipt := range receipts {
			if now := mustCall[Receipt](h.engineURL(), "eth_getTransactionReceipt", receipt.TransactionHash); now != receipt {
				fail("the user has got the receipt %v, which is %v at %s now", receipt, now, h.id)
			}
		}
	}
	report("every running engine has the user's %d receipts", len(receipts))
}
