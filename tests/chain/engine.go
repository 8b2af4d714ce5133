package main

import (
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/decred/dcrd/dcrec/secp256k1/v4"
)

const (
	opGeth = "op-geth"
	opReth = "op-reth"
)

// startEngines starts those that do not run.
func startEngines(hosts ...*Host) {
	for _, h := range hosts {
		if h.engine.runs() {
			continue
		}
		s := h.testbed
		arguments := h.gethArguments
		if s.engine == opReth {
			arguments = h.rethArguments
		}
		// An unoptimised op-reth needs large stacks.
		h.engine = s.start(s.engine+"-"+h.id, s.program(s.engine), []string{"HOME=" + s.dir, "RUST_MIN_STACK=33554432"},
			slices.Concat(arguments(), s.engineFlags[s.engine], h.engineFlags, []string{"--datadir=" + s.path("engine-"+h.id),
				"--http", "--http.addr=127.0.0.1", fmt.Sprintf("--http.port=%d", h.engineRPC),
				"--authrpc.addr=127.0.0.1", fmt.Sprintf("--authrpc.port=%d", h.engineAuth), "--authrpc.jwtsecret=" + s.path("jwt"),
				"--nat=none", "--ipcdisable"})...)
		if s.engine == opReth { // two that dial each other at the same moment can stay apart for more than a minute
			h.awaitEngine()
		}
	}
	for _, h := range hosts {
		h.awaitEngine()
	}
}

func (h *Host) awaitEngine() {
	h.testbed.await("the engine of "+h.id, time.Minute, func() bool { return answers(h.engineURL(), "eth_chainId") })
}

// rethArguments has the flags that docs/nodes.md and docs/traffic.md recommend.
func (h *Host) rethArguments() []string {
	s := h.testbed
	arguments := []string{"node", "--chain=" + s.path("genesis.json"), "--addr=127.0.0.1", fmt.Sprintf("--port=%d", h.engineP2P),
		"--http.api=eth,net,miner", "--disable-discovery", "--trusted-only", fmt.Sprintf("--p2p-secret-key-hex=%x", h.engineKey()),
		"--no-persist-peers", "--log.file.max-files=0", "--color=never",
		// These keep it small.
		"--db.max-size=4GB", "--db.growth-step=16MB", "--engine.cross-block-cache-size=16", "--engine.legacy-state-root",
		"--engine.disable-prewarming"}
	var peers []string
	for _, peer := range h.enginePeers {
		key := secp256k1.PrivKeyFromBytes(peer.engineKey()).PubKey().SerializeUncompressed()[1:]
		peers = append(peers, fmt.Sprintf("enode://%x@%s", key, address(peer.engineP2P)))
	}
	if len(peers) > 0 && !h.peerless {
		arguments = append(arguments, "--trusted-peers="+strings.Join(peers, ","))
	}
	if !slices.Contains(s.engineFlags[opReth], lazyThreshold) {
		arguments = append(arguments, "--engine.persistence-threshold=0")
	}
	if s.onlyCase != withFewSlots {
		arguments = append(arguments, "--txpool.max-account-slots=10000")
	}
	if s.onlyCase == withoutGossip {
		arguments = append(arguments, "--rollup.disable-tx-pool-gossip")
	}
	if s.rewinding {
		arguments = append(arguments, "--engine.allow-unwind-canonical-header")
	}
	return arguments
}

// engineKey is op-reth's identity, which its peers must know before it starts.
func (h *Host) engineKey() []byte {
	key := sha256.Sum256([]byte(h.id))
	return key[:]
}

// restartEngine stops the engine cleanly, and starts it with these further flags.
func (h *Host) restartEngine(flags ...string) {
	h.engine.stop()
	h.engineFlags = flags
	startEngines(h)
	h.engineFlags = nil
}

func (h *Host) tryNewest() (Block, error) {
	return try[Block](time.Second, h.engineURL(), "eth_getBlockByNumber", "latest", false)
}

func (h *Host) engineURL() string { return url(h.engineRPC) }

func (h *Host) block(height uint64) Block {
	return mustCall[Block](h.engineURL(), "eth_getBlockByNumber", fmt.Sprintf("%#x", height), false)
}

func (h *Host) newest() Block {
	return mustCall[Block](h.engineURL(), "eth_getBlockByNumber", "latest", false)
}

func (h *Host) height() uint64 { return uint64(h.newest().Number) }
