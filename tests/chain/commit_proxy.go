package main

import (
	"bytes"
	"encoding/json"
	"slices"
	"sync"
	"sync/atomic"
	"time"
)

// CommitProxy stands between every op-node and its conductor, and remembers each commit with its answer.
type CommitProxy struct {
	mutex   sync.Mutex
	commits []Commit

	beforePublishing atomic.Pointer[func(*Host)] // runs once, while a node waits for the answer to the next commit
}

// Commit is a block that a node has offered to its conductor.
type Commit struct {
	Header
	host         *Host
	by           string // the kind of its conductor at that time
	answered     time.Time
	acknowledged bool
}

// listen returns the url that the host's op-node takes for its conductor's.
func (w *CommitProxy) listen(h *Host) string {
	return h.testbed.link(h.plainConductorURL(), func(request, answer []byte) {
		if !bytes.Contains(request, []byte("conductor_commitUnsafePayload")) {
			return
		}
		go w.record(h, request, answer, time.Now()) // parsing a large block is slow
		if action := w.beforePublishing.Swap(nil); action != nil {
			(*action)(h)
		}
	}).url
}

func (w *CommitProxy) record(h *Host, request, answer []byte, answered time.Time) {
	var asked struct {
		Params []struct {
			ExecutionPayload struct {
				BlockNumber           quantity
				BlockHash, ParentHash string
				Transactions          []string
			}
		}
	}
	var reply struct{ Error any }
	if json.Unmarshal(answer, &reply) != nil || json.Unmarshal(request, &asked) != nil {
		return
	}
	block := asked.Params[0].ExecutionPayload
	w.mutex.Lock()
	defer w.mutex.Unlock()
	w.commits = append(w.commits, Commit{Header: Header{number: uint64(block.BlockNumber), hash: block.BlockHash, parent: block.ParentHash,
		origin: originOf(block.Transactions[0])}, host: h, by: h.kind, answered: answered,
		acknowledged: reply.Error == nil})
}

// since returns the commits that were answered after that time, in the order of their answers.
func (w *CommitProxy) since(begin time.Time) (acknowledged, refused []Commit) {
	w.mutex.Lock()
	defer w.mutex.Unlock()
	slices.SortStableFunc(w.commits, func(a, b Commit) int { return a.answered.Compare(b.answered) })
	for _, commit := range w.commits {
		switch {
		case !commit.answered.After(begin):
		case commit.acknowledged:
			acknowledged = append(acknowledged, commit)
		default:
			refused = append(refused, commit)
		}
	}
	return acknowledged, refused
}
