package main

import (
	"bytes"
	"fmt"
	"net/http/httptest"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"
)

// Standbys that could not take over, and a leader that must give way.

var blockByNumber = regexp.MustCompile(`"eth_getBlockByNumber","params":\["(latest|0x[0-9a-f]+)"`)

// lagBehind makes the L1 node behind this link stand still, and then import blocks at that distance from the head.
func (l *Link) lagBehind(blocks uint64) {
	head := func() uint64 {
		number, _ := try[quantity](time.Second, l.target, "eth_blockNumber")
		return uint64(number)
	}
	first := head()
	rewrite := func(request []byte) []byte {
		return blockByNumber.ReplaceAllFunc(request, func(call []byte) []byte {
			newest := max(head(), first+blocks) - blocks
			wanted := blockByNumber.FindSubmatch(call)[1]
			number, err := strconv.ParseUint(string(wanted), 0, 64)
			if err != nil {
				number = newest
			} else if number > newest {
				number = 1 << 40
			}
			return bytes.Replace(call, wanted, fmt.Appendf(nil, "0x%x", number), 1)
		})
	}
	l.rewrite.Store(&rewrite)
}

func (a *AudienceCase) lagBehindL1() {
	const noticeLimit = 70 * time.Second
	late := a.others(a.leader)[0] // the first choice among equals
	a.mark("the L1 node of %s stays 10 blocks behind", late.id)
	late.toL1.lagBehind(10)
	named := func() bool {
		time.Sleep(time.Second)
		return slices.ContainsFunc(a.currentProblems(), func(p Problem) bool {
			return p.Member == late.id && strings.Contains(p.Text, "L1 node lags")
		})
	}
	a.demand(a.observe(noticeLimit, named), "status does not name the L1 node of %s within %v", late.id, noticeLimit)
	a.demand(a.leaderStayed(), "leadership has moved")

	a.mark("the op-node of %s, which leads, is killed", a.leader.id)
	a.leader.node.kill()
	a.observe(15*time.Second, never)
	a.demand(a.reportWait() < 6*time.Second && !late.leads(), "the failover has chosen %s", late.id)
	late.toL1.rewrite.Store(nil)
	a.revive(a.leader)
	a.awaitOK()
	a.finish()
}

func (a *AudienceCase) demandOfDoctor(h *Host, words string) {
	text, _ := a.hosts[0].tryCtl("doctor")
	found := regexp.MustCompile("of " + h.id + " " + words).MatchString(strings.Join(strings.Fields(text), " "))
	report("  doctor says that something of %s %s: %v", h.id, words, found)
	a.demand(found, "doctor misses that:\n%s", text)
}

func (a *AudienceCase) misconfigureStandbys() {
	one, two := a.others(a.leader)[0], a.others(a.leader)[1]
	a.mark("the op-node of %s gets wrong conductor URLs, and the engine of %s loses the miner API", one.id, two.id)
	a.restartNodeWith(one, url(a.testbed.port()))
	a.awaitOK()
	a.demandOfDoctor(one, "does not reach a conductor")
	one.node.kill() // it would finish dialling for the probe first
	a.revive(one)
	for _, other := range []*Host{two, a.leader} {
		a.restartNodeWith(one, other.toConductor.url)
		a.awaitOK()
		a.demandOfDoctor(one, "calls another member's conductor")
	}
	untrusted := httptest.NewTLSServer(two.toConductor)
	defer untrusted.Close()
	a.restartNodeWith(two, untrusted.URL) // the peers of the other node would refuse a further restart
	a.awaitOK()
	a.demandOfDoctor(two, "fails the TLS handshake")
	a.restartNodeWith(two, two.toConductor.url)
	a.restartNodeWith(one, one.toConductor.url)
	a.awaitOK()
	text, _ := a.hosts[0].tryCtl("doctor")
	a.demand(strings.Contains(text, "its node reaches it") && !strings.Contains(text, "could not take over"), "doctor blames a sound node:\n%s", text)

	two.restartEngine("--http.api=eth,net,web3,debug,admin")
	a.awaitOK()
	a.demandOfDoctor(two, "lacks the miner API")
	a.demand(a.leaderStayed() && !one.sequences() && !two.sequences(), "a probe has moved leadership, or started a sequencer")
	a.reportWait()
	a.finish()
}

func (a *AudienceCase) hangImport() {
	a.mark("two blocks need 5 s for their import on the leader, and 4 s on the standbys")
	for _, h := range a.others(a.leader) {
		h.toEngine.hold(4*time.Second, importBlock)
	}
	a.leader.toEngine.hold(5*time.Second, importBlock)
	a.observe(8*time.Second, never)
	a.restoreLinks()
	a.observe(25*time.Second, never)
	a.reportWait()
	a.demand(a.leaderStayed(), "a block that is slow on all nodes has caused an election")

	a.leader = a.sequencer()
	a.mark("the engine of %s, which leads, hangs in an import", a.leader.id)
	a.leader.toEngine.hold(time.Minute, importBlock)
	a.observe(30*time.Second, never)
	a.demand(a.reportWait() <= 4*time.Second, "the verifier has waited for more than 4 s")
	if a.has(conductord) {
		text, _ := a.hosts[0].tryCtl("log")
		a.demand(strings.Contains(text, "hangs in the import"), "conductorctl log lacks the reason:\n%s", text)
	}
	a.restoreLinks()
	a.restartNodeWith(a.leader, a.leader.toConductor.url)
	a.finish()
}

// The demands hold whether op-node publishes a block before its import or after it.
func (a *AudienceCase) loseEngineInImport() {
	strike := func(what string) {
		a.leader = a.sequencer()
		a.awaitVerifier()
		a.mark("the engine of %s, which leads, ends between a commit and its import, and %s", a.leader.id, what)
		a.leader.toEngine.cut(importBlock)
		a.testbed.watch(a.testbed.blockTime + 100*time.Millisecond)
		a.leader.engine.stop()
		a.restoreLinks()
	}
	strike("returns after 3 s")
	a.testbed.watch(2500 * time.Millisecond)
	a.revive(a.leader)
	a.observe(25*time.Second, never)
	a.demand(a.reportWait() <= 7500*time.Millisecond, "the verifier has had to ask its engine's peers for a block")

	strike("stays away")
	a.observe(50*time.Second, never)
	a.demand(a.reportWait() <= 14*time.Second, "the verifier has waited for more than 14 s")
	a.revive(a.leader)
	a.finish()
}
