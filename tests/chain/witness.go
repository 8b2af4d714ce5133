package main

import (
	"bytes"
	"encoding/json"
	"io"
	"net/http"
	"sync"
)

// Witness stands between every op-node and its conductor, and remembers which blocks a conductor has acknowledged.
type Witness struct {
	mutex  sync.Mutex
	blocks []acknowledged
}

type acknowledged struct {
	BlockNumber quantity
	BlockHash   string
	by          string
}

// listen returns the url that the host's op-node takes for its conductor's.
func (w *Witness) listen(h *Host) string {
	port := h.stage.port()
	server := &http.Server{Addr: address(port), Handler: http.HandlerFunc(func(out http.ResponseWriter, in *http.Request) {
		question, err := io.ReadAll(in.Body)
		if err != nil {
			return
		}
		onward, _ := http.NewRequestWithContext(in.Context(), in.Method, h.conductorURL(), bytes.NewReader(question))
		onward.Header.Set("Content-Type", "application/json")
		response, err := http.DefaultClient.Do(onward)
		if err != nil {
			panic(http.ErrAbortHandler) // hangs up, as a conductor does that is gone
		}
		defer response.Body.Close()
		answer, err := io.ReadAll(response.Body)
		if err != nil {
			panic(http.ErrAbortHandler)
		}
		go w.hear(h, question, answer) // which takes its time with a large block
		out.Header().Set("Content-Type", "application/json")
		out.WriteHeader(response.StatusCode)
		_, _ = out.Write(answer)
	})}
	go func() { _ = server.ListenAndServe() }()
	return url(port)
}

func (w *Witness) hear(h *Host, question, answer []byte) {
	if !bytes.Contains(question, []byte("conductor_commitUnsafePayload")) {
		return
	}
	var asked struct {
		Params []struct{ ExecutionPayload acknowledged }
	}
	var said struct{ Error any }
	if json.Unmarshal(answer, &said) != nil || said.Error != nil || json.Unmarshal(question, &asked) != nil {
		return
	}
	block := asked.Params[0].ExecutionPayload
	block.by = h.kind + " of " + h.id
	w.mutex.Lock()
	defer w.mutex.Unlock()
	w.blocks = append(w.blocks, block)
}

// check compares the acknowledged blocks, up to this height, with the chain of a host, and returns how many blocks it was.
func (w *Witness) check(h *Host, height uint64) int {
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
