package main

import (
	"bytes"
	"encoding/json"
	"io"
	"net/http"
	"sync"
)

// CommitProxy stands between every op-node and its conductor, and remembers which blocks a conductor has acknowledged.
type CommitProxy struct {
	mutex  sync.Mutex
	blocks []acknowledged
}

type acknowledged struct {
	BlockNumber quantity
	BlockHash   string
	by          string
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
		go w.record(h, request, answer) // parsing a large block is slow
		out.Header().Set("Content-Type", "application/json")
		out.WriteHeader(response.StatusCode)
		_, _ = out.Write(answer)
	})}
	go func() { _ = server.ListenAndServe() }()
	return url(port)
}

func (w *CommitProxy) record(h *Host, request, answer []byte) {
	if !bytes.Contains(request, []byte("conductor_commitUnsafePayload")) {
		return
	}
	var asked struct {
		Params []struct{ ExecutionPayload acknowledged }
	}
	var reply struct{ Error any }
	if json.Unmarshal(answer, &reply) != nil || reply.Error != nil || json.Unmarshal(request, &asked) != nil {
		return
	}
	block := asked.Params[0].ExecutionPayload
	block.by = h.kind + " of " + h.id
	w.mutex.Lock()
	defer w.mutex.Unlock()
	w.blocks = append(w.blocks, block)
}

// check compares the acknowledged blocks, up to this height, with the chain of a host, and returns their number.
func (w *CommitProxy) check(h *Host, height uint64) int {
	w.mutex.Lock()
	defer w.mutex.Unlock()
	different := map[string]bool{}
	for _, b := range w.blocks {
		if at := uint64(b.BlockNumber); at <= height {
			if kept := h.block(at).Hash; kept != b.BlockHash {
				fail("%s has acknowledged %s as block %d, which is %s now", b.by, b.BlockHash, at, kept)
			}
			different[b.BlockHash] = true
		}
	}
	return len(different)
}
