package main

import (
	"fmt"
	"os"
	"os/exec"
	"time"
)

// op-geth, as the one node of L1 and as the engine below each op-node.

const smallCache = "--cache=64" // MB; its share for writes is reserved on the disk as well

func (s *Testbed) createChain(folder string, genesis object) {
	output, err := exec.Command(s.program("op-geth"), "init", "--state.scheme=hash", "--datadir="+s.path(folder),
		s.write(folder+"-genesis.json", genesis)).CombinedOutput()
	if err != nil {
		fail("op-geth init: %v\n%s", err, output)
	}
}

// startL1 returns the url of a chain with a block every l1Period.
func (s *Testbed) startL1() string {
	s.createChain("l1", l1Genesis(time.Now().Unix()-4))
	rpc := s.port()
	s.start("l1", s.program("op-geth"), nil, "--dev", fmt.Sprintf("--dev.period=%.0f", s.l1Period.Seconds()),
		"--datadir="+s.path("l1"), "--http", fmt.Sprintf("--http.port=%d", rpc), "--http.api=eth,net,web3,debug",
		fmt.Sprintf("--authrpc.port=%d", s.port()), "--port=0", "--nodiscover", "--ipcdisable", smallCache)
	s.await("a block of L1", time.Minute, func() bool {
		newest, err := try[quantity](time.Second, url(rpc), "eth_blockNumber")
		return err == nil && newest > 0
	})
	return url(rpc)
}

// peerPortOption returns the option that opens the engine's peer port on loopback. The flag --port opens it on all addresses.
func (h *Host) peerPortOption() string {
	path := h.testbed.path("engine-" + h.id + ".toml")
	if err := os.WriteFile(path, fmt.Appendf(nil, "[Node.P2P]\nListenAddr = %q\n", address(h.engineP2P)), 0o644); err != nil {
		fail("%v", err)
	}
	return "--config=" + path
}

func (h *Host) startEngine() {
	h.engine = h.testbed.start("op-geth-"+h.id, h.testbed.program("op-geth"), nil, "--datadir="+h.testbed.path("engine-"+h.id),
		"--http", fmt.Sprintf("--http.port=%d", h.engineRPC), "--http.api=eth,net,web3,debug,miner,txpool,admin",
		fmt.Sprintf("--authrpc.port=%d", h.engineAuth), "--authrpc.jwtsecret="+h.testbed.path("jwt"),
		h.peerPortOption(), "--networkid=901", "--nat=none", "--nodiscover", "--ipcdisable", smallCache,
		"--syncmode=full", "--gcmode=archive", "--rollup.disabletxpoolgossip=true")
	h.testbed.await("op-geth of "+h.id, time.Minute, func() bool { return answers(h.engineURL(), "eth_chainId") })
}

func (h *Host) engineURL() string { return url(h.engineRPC) }

func (h *Host) block(height uint64) Block {
	return mustCall[Block](h.engineURL(), "eth_getBlockByNumber", fmt.Sprintf("%#x", height), false)
}

func (h *Host) newest() Block {
	return mustCall[Block](h.engineURL(), "eth_getBlockByNumber", "latest", false)
}

func (h *Host) height() uint64 { return uint64(h.newest().Number) }
