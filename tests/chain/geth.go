package main

import (
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"time"
)

// op-geth, as the one node of L1 and as the engine below each op-node.

const smallCache = "--cache=64" // MB; its share for writes is reserved on the disk as well

func (s *Testbed) createChain(folder, genesis string) {
	output, err := exec.Command(s.program(opGeth), "init", "--state.scheme=hash", "--datadir="+s.path(folder), genesis).CombinedOutput()
	if err != nil {
		fail("op-geth init: %v\n%s", err, output)
	}
}

// startL1 returns the url of a chain with a block every l1Period.
func (s *Testbed) startL1() string {
	s.createChain("l1", s.write("l1-genesis.json", l1Genesis(time.Now().Unix()-4)))
	rpc := s.port()
	s.start("l1", s.program(opGeth), nil, "--dev", fmt.Sprintf("--dev.period=%.0f", s.l1Period.Seconds()),
		"--miner.recommit=200ms", // its sealer can miss the end of the first build, and then waits for a second one for ever
		"--datadir="+s.path("l1"), "--http", fmt.Sprintf("--http.port=%d", rpc), "--http.api=eth,net,web3,debug",
		fmt.Sprintf("--authrpc.port=%d", s.port()), "--port=0", "--nat=none", "--txpool.nolocals",
		"--nodiscover", "--ipcdisable", smallCache)
	s.await("L1", time.Minute, func() bool { return answers(url(rpc), "eth_chainId") })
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

func (h *Host) gethArguments() []string {
	peers := 50
	if h.peerless {
		peers = 0
	}
	return []string{h.peerPortOption(), "--networkid=901", "--nodiscover", smallCache, "--syncmode=full", "--gcmode=archive",
		"--http.api=eth,net,web3,debug,miner,admin", fmt.Sprint("--maxpeers=", peers),
		fmt.Sprintf("--rollup.disabletxpoolgossip=%t", !h.testbed.sharedPools || h.testbed.onlyCase == withoutGossip)}
}

// rewindGeth makes the block of an accepted fork choice the head. op-geth itself keeps its head if that block is an ancestor.
func (h *Host) rewindGeth(e Exchange) {
	var reply struct {
		Result struct {
			PayloadStatus struct{ Status, LatestValidHash string }
		}
	}
	if !bytes.Contains(e.request, []byte(forkChoice)) || json.Unmarshal(e.response, &reply) != nil || reply.Result.PayloadStatus.Status != "VALID" {
		return
	}
	chosen, found := h.header(reply.Result.PayloadStatus.LatestValidHash)
	if head, _ := h.tryNewest(); found && chosen.number < uint64(head.Number) {
		_, err := try[any](5*time.Second, h.engineURL(), "debug_setHead", fmt.Sprintf("%#x", chosen.number))
		report("  the engine of %s goes back from block %d to %d: %t", h.id, head.Number, chosen.number, err == nil)
	}
}
