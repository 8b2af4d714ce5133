package main

import (
	"bytes"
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

// listen returns the link that the host's node takes for its conductor.
func (w *CommitProxy) listen(h *Host) *Link {
	link := h.testbed.link(h.plainConductorURL(), func(e Exchange) {
		read := readJSONCommit
		if e.path == binaryCommitPath {
			read = readBinaryCommit
		} else if !bytes.Contains(e.request, []byte("conductor_commitUnsafePayload")) {
			return
		}
		answered := time.Now()
		go func() { // parsing a large block is slow
			if commit, valid := read(e); valid {
				commit.host, commit.by, commit.answered = h, h.kind, answered
				w.mutex.Lock()
				defer w.mutex.Unlock()
				w.commits = append(w.commits, commit)
			}
		}()
		if action := w.beforePublishing.Swap(nil); action != nil {
			(*action)(h)
		}
	})
	if h.testbed.translated {
		link.transport = translateCallsTo(h)
	}
	return link
}

// discard forgets the host's commits above that height, which the operator has given up. It returns how many were acknowledged.
func (w *CommitProxy) discard(h *Host, height uint64) (acknowledged int) {
	w.mutex.Lock()
	defer w.mutex.Unlock()
	w.commits = slices.DeleteFunc(w.commits, func(commit Commit) bool {
		discarded := commit.host == h && commit.number > height
		if discarded && commit.acknowledged {
			acknowledged++
		}
		return discarded
	})
	return acknowledged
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
