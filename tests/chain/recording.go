package main

import (
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"sync"
	"time"
)

// record writes each changed answer of a member's node and engine to answers-ID.jsonl. Such sequences test the driver.
func (c *Cluster) record() {
	type latest struct {
		Number     string `json:"number"`
		Hash       string `json:"hash"`
		ParentHash string `json:"parentHash"`
		Timestamp  string `json:"timestamp"`
	}
	for _, h := range c.hosts {
		file, err := os.Create(c.testbed.path("answers-" + h.id + ".jsonl"))
		if err != nil {
			fail("%v", err)
		}
		var mutex sync.Mutex // keeps the lines in the order of their times
		// Each source has its own goroutine, so that a frozen one does not hide the other.
		follow := func(source string, ask func() (any, error)) {
			var last []byte
			c.testbed.repeat(100*time.Millisecond, func() {
				answer, err := ask()
				if err != nil {
					answer = nil
				}
				if text, _ := json.Marshal(answer); !bytes.Equal(text, last) {
					last = text
					mutex.Lock()
					defer mutex.Unlock()
					fmt.Fprintf(file, `{"ms":%d,"unix_ms":%d,"source":%q,"answer":%s}`+"\n", time.Since(began).Milliseconds(),
						time.Now().UnixMilli(), source, text)
				}
			})
		}
		follow("node", func() (any, error) { return try[json.RawMessage](time.Second, h.nodeURL(), "optimism_syncStatus") })
		follow("engine", func() (any, error) {
			return try[latest](time.Second, h.engineURL(), "eth_getBlockByNumber", "latest", false)
		})
	}
}
