package main

import (
	"bytes"
	"encoding/json"
	"io"
	"net/http"
	"slices"
	"sync"
	"time"
)

// CommitProxy stands between every op-node and its conductor, and remembers each commit with its answer.
type CommitProxy struct {
	mutex   sync.Mutex
	commits []Commit
}

// Commit is a block that a node has offered to its conductor.
type Commit struct {
	number       uint64
	hash, parent string
	origin       BlockID // on L1
	host         *Host
	by           string // the kind of its conductor at that time
	answered     time.Time
	acknowledged bool
}

// listen returns the url that the host's op-node takes for its conductor's.
func (w *CommitProxy) listen(h *Host) string {
	port := h.testbed.port()
	server := &http.Server{Addr: address(port), Handler: http.HandlerFunc(func(out http.ResponseWriter, in *http.Request) {
		request, err := io.ReadAll(in.Body)
		if err != nil {
			return
		}
		onward, _ := http.NewRequestWithContext(in.Context(), in.Method, url(h.conductorRPC), bytes.NewReader(request))
		onward.Header.Set("Content-Type", "application/json")
		onward.Header["Authorization"] = in.Header["Authorization"] // only what op-node has sent
		response, err := http.DefaultClient.Do(onward)
		if err != nil {
			panic(http.ErrAbortHandler) // closes the connection, like a killed conductor
		}
		defer response.Body.Close()
		answer, err := io.ReadAll(response.Body)
		if err != nil {
			panic(http.ErrAbortHandler)
		}
		go w.record(h, request, answer, time.Now()) // parsing a large block is slow
		out.Header().Set("Content-Type", "application/json")
		out.WriteHeader(response.StatusCode)
		_, _ = out.Write(answer)
	})}
	go func() { _ = server.ListenAndServe() }()
	go func() {
		<-h.testbed.closed
		_ = server.Close()
	}()
	return url(port)
}

func (w *CommitProxy) record(h *Host, request, answer []byte, answered time.Time) {
	if !bytes.Contains(request, []byte("conductor_commitUnsafePayload")) {
		return
	}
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
	w.commits = append(w.commits, Commit{number: uint64(block.BlockNumber), hash: block.BlockHash, parent: block.ParentHash,
		origin: originOf(block.Transactions[0]), host: h, by: h.kind, answered: answered,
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
