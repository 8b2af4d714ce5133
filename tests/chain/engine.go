package main

import (
	"fmt"
	"slices"
	"time"
)

const (
	opGeth = "op-geth"
	opReth = "op-reth"
)

// startEngines starts those that do not run, side by side.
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
			slices.Concat(arguments(), s.engineFlags[s.engine], []string{"--datadir=" + s.path("engine-"+h.id),
				"--http", "--http.addr=127.0.0.1", fmt.Sprintf("--http.port=%d", h.engineRPC), "--http.api=eth,net,web3,debug,miner,admin",
				"--authrpc.addr=127.0.0.1", fmt.Sprintf("--authrpc.port=%d", h.engineAuth), "--authrpc.jwtsecret=" + s.path("jwt"),
				"--nat=none", "--ipcdisable"})...)
	}
	for _, h := range hosts {
		h.testbed.await("the engine of "+h.id, time.Minute, func() bool { return answers(h.engineURL(), "eth_chainId") })
	}
}

func (h *Host) rethArguments() []string {
	arguments := []string{"node", "--chain=" + h.testbed.path("genesis.json"), "--addr=127.0.0.1", fmt.Sprintf("--port=%d", h.engineP2P),
		"--disable-discovery", "--no-persist-peers", "--rollup.disable-tx-pool-gossip", "--log.file.max-files=0", "--color=never",
		// These keep it small.
		"--db.max-size=4GB", "--db.growth-step=16MB", "--engine.cross-block-cache-size=16", "--engine.legacy-state-root",
		"--engine.disable-prewarming"}
	if h.testbed.rewinding {
		arguments = append(arguments, "--engine.allow-unwind-canonical-header")
	}
	return arguments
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
