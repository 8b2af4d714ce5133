package main

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
)

// Blobs are those that the batcher has sent to L1, in hexadecimal, by their versioned hashes.
type Blobs struct{ sync.Map }

// note takes the blob of a transaction that has exactly one. In its RLP the list of commitments follows the list of blobs.
func (b *Blobs) note(exchange Exchange) {
	const oneBlob, oneCommitment = "fa020004ba020000", "f1b0"
	const blobDigits, commitmentDigits = 2 * 131072, 2 * 48
	_, rest, found := strings.Cut(string(exchange.request), oneBlob)
	if !found {
		return
	}
	commitment, _ := hex.DecodeString(rest[blobDigits+len(oneCommitment):][:commitmentDigits])
	hash := sha256.Sum256(commitment)
	b.Store("0x01"+hex.EncodeToString(hash[1:]), "0x"+rest[:blobDigits])
}

// Beacon is the part of the beacon API that one op-node needs to derive from blobs.
type Beacon struct {
	url    string
	blobs  *Blobs
	broken atomic.Bool // it answers every request for blobs with 404
}

func (s *Testbed) startBlobBeacon() *Beacon {
	beacon := &Beacon{blobs: s.blobs}
	beacon.url = s.serve(beacon)
	return beacon
}

func (b *Beacon) ServeHTTP(out http.ResponseWriter, in *http.Request) {
	var data any = object{"version": "test", "genesis_time": "0", "SECONDS_PER_SLOT": "1"}
	if strings.Contains(in.URL.Path, "/blob") {
		var blobs []any
		for _, hash := range in.URL.Query()["versioned_hashes"] {
			if blob, known := b.blobs.Load(hash); known {
				blobs = append(blobs, blob)
			}
		}
		if b.broken.Load() || len(blobs) == 0 {
			http.Error(out, "no blobs", http.StatusNotFound)
			return
		}
		data = blobs
	}
	_ = json.NewEncoder(out).Encode(object{"data": data})
}

func (h *Host) beaconArgument() string {
	if h.beacon == nil {
		return "--l1.beacon.ignore"
	}
	return "--l1.beacon=" + h.beacon.url
}
