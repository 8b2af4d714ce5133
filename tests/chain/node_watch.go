package main

import (
	"fmt"
	"os"
	"slices"
	"sync"
	"time"
)

// SyncStatus is op-node's own view. After a reorganisation its engine still reports the dropped head.
type SyncStatus struct {
	Unsafe    L2Ref   `json:"unsafe_l2"`
	Safe      L2Ref   `json:"safe_l2"`
	HeadL1    BlockID `json:"head_l1"`
	CurrentL1 BlockID `json:"current_l1"`
}

func (h *Host) syncStatus() (SyncStatus, error) {
	return try[SyncStatus](time.Second, h.nodeURL(), "optimism_syncStatus")
}

// L2Ref is a block in a SyncStatus. All its fields are zero while op-node resets.
type L2Ref struct {
	BlockID
	Timestamp int64
	L1Origin  BlockID
}

func (b BlockID) String() string { return fmt.Sprintf("%d:%.8s", b.Number, b.Hash) }

// Sighting is a changed SyncStatus of one node.
type Sighting struct {
	SyncStatus
	host *Host
	at   time.Time
	fell uint64 // by how many blocks its head has gone back
}

// age is that of the node's head. It is less than a block's time if the node is in step with the clock.
func (s Sighting) age() time.Duration { return s.at.Sub(time.Unix(s.Unsafe.Timestamp, 0)) }

// NodeWatch polls every op-node, and keeps each change in memory and in sync-status.log.
type NodeWatch struct {
	mutex     sync.Mutex
	sightings []Sighting
}

func (c *Cluster) watchNodes() *NodeWatch {
	log, err := os.Create(c.testbed.path("sync-status.log"))
	if err != nil {
		fail("%v", err)
	}
	w := &NodeWatch{}
	for _, h := range c.hosts {
		var last SyncStatus
		var height uint64 // the last one that was not zero
		c.testbed.repeat(c.testbed.blockTime/20, func() {
			status, err := h.syncStatus()
			if err != nil || status == last {
				return
			}
			seen := Sighting{SyncStatus: status, host: h, at: time.Now()}
			if now := status.Unsafe.Number; now != 0 {
				seen.fell, height = height-min(height, now), now
			}
			last = status
			engine, _ := h.tryNewest()
			w.mutex.Lock()
			defer w.mutex.Unlock()
			w.sightings = append(w.sightings, seen)
			fmt.Fprintf(log, "%s %s unsafe=%v origin=%v safe=%v head_l1=%v current_l1=%v engine=%v\n", seen.at.Format("15:04:05.000"), h.id,
				status.Unsafe.BlockID, status.Unsafe.L1Origin, status.Safe.BlockID, status.HeadL1, status.CurrentL1,
				BlockID{engine.Hash, uint64(engine.Number)})
		})
	}
	return w
}

// first returns the earliest sighting that matches, or nil.
func (w *NodeWatch) first(matches func(Sighting) bool) *Sighting {
	w.mutex.Lock()
	defer w.mutex.Unlock()
	at := slices.IndexFunc(w.sightings, matches)
	if at < 0 {
		return nil
	}
	found := w.sightings[at]
	return &found
}

// awaitFall waits until the head of this host's node goes back.
func (w *NodeWatch) awaitFall(h *Host, limit time.Duration) (fall *Sighting) {
	h.testbed.await("the node of "+h.id+" to drop blocks", limit, func() bool {
		fall = w.first(func(s Sighting) bool { return s.host == h && s.fell > 0 })
		return fall != nil
	})
	return fall
}
