package main

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"syscall"
	"time"
)

// Transactions pass through the proxy files of config/ while the leader changes (docs/traffic.md).

const (
	proxyd        = "proxyd"
	withoutGossip = "no-gossip" // this case must fail
	withFewSlots  = "few-slots" // and this one on op-reth
)

func runTransactions(s settings) bool {
	if slices.Contains(s.become, opConductor) || s.locked {
		report("no transactions beside op-conductor or with --locked")
		return true
	}
	s.members = s.become
	setup := packagedSetup
	setup.blockTime, setup.column, setup.sharedPools = comparedBlockTime, columnReadme, true
	setup.engineFlags = map[string][]string{opGeth: {"--rollup.sequencertxconditionalenabled"}, opReth: {"--rollup.enable-tx-conditional"}}
	return onNewChain(s, setup, func(c *Cluster) {
		c.awaitPresent()
		c.transferWithPending()
		c.sendThrough("haproxy.cfg", "/usr/sbin/haproxy", "-db", "-f")
		if isProgram(s.programs, proxyd) {
			c.sendThrough("proxyd.toml", c.testbed.program(proxyd))
		} else {
			report("proxyd.toml is not tested, because the folder has no proxyd")
		}
		c.finalCheck()
	}) == "" && runVerifier(s, setup)
}

// transferWithPending lets the leader's engine accept 100 transactions of one sender and include none, so that the next
// leader needs each of them from gossip.
func (c *Cluster) transferWithPending() {
	leader := c.sequencer()
	c.holdBatches() // the batcher would lift the limit
	defer c.batcher.signal(syscall.SIGCONT)
	mustCall[any](leader.engineURL(), "miner_setMaxDASize", "0x1", "0x0")
	c.testbed.watch(c.testbed.blockTime) // the block that has begun has the old limit
	nonce := mustCall[quantity](leader.engineURL(), "eth_getTransactionCount", "0x"+signer, "latest")
	sent := send(leader.engineURL(), uint64(nonce), 0)
	if included, _ := leader.transactions("latest"); included != uint64(nonce) {
		fail("the leader has included some transactions, so the step would prove nothing")
	}
	leader.callConductor("transferLeader")
	c.judge("a transfer with 100 pending transactions of one sender", sent, c.leaderOtherThan(leader), c.hosts)
	mustCall[any](leader.engineURL(), "miner_setMaxDASize", "0x0", "0x0")
}

// runVerifier has no batcher, so only the peers of its engine can give a verifier the block that gossip has lost.
func runVerifier(s settings, setup Setup) bool {
	setup.outsider, setup.noBatcher = true, true
	return onNewChain(s, setup, func(c *Cluster) {
		c.awaitPresent()
		leader, verifier := c.sequencer(), c.outsiders[0]
		c.splitGossip(c.outsiders, c.hosts, func() {
			c.testbed.await("a block that the verifier misses", timeLimit, func() bool { return leader.height() > verifier.height()+1 })
			c.testbed.watch(2 * time.Second) // gossip offers its latest messages to a new peer
		})
		goal, began := leader.height()+1, time.Now()
		c.testbed.await("the verifier to follow", timeLimit, func() bool { return verifier.height() >= goal })
		report("a verifier whose engine has peers follows %.1f s after a gap in its gossip", time.Since(began).Seconds())
	}) == ""
}

// localProxyFile changes only the addresses of that file.
func (c *Cluster) localProxyFile(name string, port int) string {
	text, err := os.ReadFile("config/" + name)
	if err != nil {
		fail("%v", err)
	}
	places := []string{"10.0.0.10:8545", address(port), "10.0.0.10:8547", address(c.testbed.port()),
		"10.0.0.10", "127.0.0.1", "rpc_port = 8545", fmt.Sprint("rpc_port = ", port)}
	for i, h := range c.hosts {
		ip := fmt.Sprint("10.0.0.", i+1)
		places = append(places, ip+":8545", address(h.engineRPC), ip+":8547", fmt.Sprint(h.ip, ":", h.rpcPort),
			ip+" port 8547", fmt.Sprint(h.ip, " port ", h.rpcPort))
	}
	c.testbed.writeText(name, strings.NewReplacer(places...).Replace(string(text)))
	return c.testbed.path(name)
}

func (c *Cluster) sendThrough(file, program string, flags ...string) {
	port := c.testbed.port()
	proxy := c.testbed.start(file, program, []string{}, append(flags, c.localProxyFile(file, port))...)
	defer proxy.kill()
	c.testbed.await(file, timeLimit, func() bool { return answers(url(port), "eth_chainId") })
	for _, event := range []struct {
		name      string
		losesHost bool
		strike    func(*Host)
	}{
		{"a transfer", false, func(h *Host) { h.callConductor("transferLeader") }},
		{"a killed conductor", false, func(h *Host) { h.conductor.kill() }},
		{"a silent host", true, func(h *Host) { h.signalAll(syscall.SIGSTOP) }},
	} {
		leader, survivors := c.sequencer(), c.hosts
		if event.losesHost {
			survivors = c.others(leader)
		}
		nonce := mustCall[quantity](leader.engineURL(), "eth_getTransactionCount", "0x"+signer, "latest")
		done := make(chan Sent, 1)
		go func() { done <- send(url(port), uint64(nonce), senderPause) }()
		c.testbed.watch(3 * time.Second)
		event.strike(leader)
		c.judge(file+", "+event.name, <-done, c.leaderOtherThan(leader), survivors)
		c.step("  all members are back", func() {
			leader.signalAll(syscall.SIGCONT)
			c.revive(leader)
		})
	}
	c.sendBesideStaleMember(file, url(port))
}

// The first member of the proxy's list is drained. Its engine responds, but gets no blocks and has no peers.
func (c *Cluster) sendBesideStaleMember(file, proxy string) {
	stale := c.hosts[0]
	stale.ctl("drain " + stale.id)
	stale.node.stop()
	stale.peerless = true
	stale.restartEngine()
	stale.peerless = false
	c.testbed.watch(2 * time.Second) // proxyd probes once a second

	leader := c.sequencer()
	nonce := uint64(mustCall[quantity](leader.engineURL(), "eth_getTransactionCount", "0x"+signer, "latest"))
	hash := mustCall[string](proxy, "eth_sendRawTransactionConditional", transaction(nonce, 100), map[string]any{})
	c.testbed.await("the receipt of a conditional transaction", timeLimit, func() bool {
		receipt, _ := try[any](timeLimit, leader.engineURL(), "eth_getTransactionReceipt", hash)
		return receipt != nil
	})
	c.testbed.watch(time.Second) // the pool follows the head a moment later
	for _, state := range []syscall.Signal{syscall.SIGSTOP, syscall.SIGCONT} {
		stale.engine.signal(state)
		_, err := try[string](timeLimit, proxy, "eth_sendRawTransaction", transaction(nonce, 101))
		if err == nil || !strings.Contains(err.Error(), "nonce too low") {
			fail("%s: the error for a spent nonce is: %v", file, err)
		}
	}
	if !strings.HasPrefix(file, proxyd) { // it tries the standbys during an election
		done := make(chan Sent, 1)
		go func() { done <- send(proxy, nonce+1, senderPause) }()
		c.testbed.watch(3 * time.Second)
		leader.conductor.kill()
		c.judge(file+", a stale member", <-done, c.leaderOtherThan(leader), c.hosts)
	}
	stale.engine.stop()
	c.revive(c.hosts...)
	c.step("  all members are back", func() { stale.ctl("undrain " + stale.id) })
}

func (h *Host) signalAll(what syscall.Signal) {
	for _, p := range h.everything() {
		p.signal(what)
	}
}

// Sent is what one sender has seen.
type Sent struct {
	accepted []string
	longest  time.Duration
	err      error
}

const senderPause = 100 * time.Millisecond

// send sends 100 transactions, each once.
func send(proxy string, nonce uint64, pause time.Duration) (sent Sent) {
	for i := range uint64(100) {
		signed, began := transaction(nonce+i, 100), time.Now()
		_, err := try[string](timeLimit, proxy, "eth_sendRawTransaction", signed)
		sent.longest = max(sent.longest, time.Since(began))
		if err != nil && err.Error() != "already known" {
			sent.err = err
			break
		}
		sent.accepted = append(sent.accepted, signed)
		time.Sleep(pause)
	}
	return sent
}

// judge sends again only what no surviving engine knows, because all later nonces wait for it.
func (c *Cluster) judge(what string, sent Sent, leader *Host, survivors []*Host) {
	if sent.err != nil {
		fail("%s: the sender has waited %v, and its last error is: %v", what, sent.longest, sent.err)
	}
	has := func(h *Host, method, signed string) bool {
		result, err := try[any](5*time.Second, h.engineURL(), method, transactionHash(signed))
		return err == nil && result != nil
	}
	lost := 0
	for _, signed := range sent.accepted {
		if slices.ContainsFunc(survivors, func(h *Host) bool { return has(h, "eth_getTransactionByHash", signed) }) {
			continue
		}
		if len(survivors) == len(c.hosts) {
			fail("%s: no engine knows an accepted transaction", what)
		}
		lost++
		mustCall[string](leader.engineURL(), "eth_sendRawTransaction", signed)
	}
	for i, signed := range sent.accepted {
		c.testbed.await(fmt.Sprintf("receipt %d of %d after %s", i+1, len(sent.accepted), what), timeLimit,
			func() bool { return has(leader, "eth_getTransactionReceipt", signed) })
	}
	report("%s: %d receipts; only the lost host had %d; the longest answer took %.2f s", what, len(sent.accepted), lost, sent.longest.Seconds())
}
