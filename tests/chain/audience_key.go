package main

import (
	"encoding/hex"
	"os"
	"strings"
	"time"
)

// The steps of docs/everyday.md#change-the-sequencer-key, in the way that also suits nodes without a grace period.

const (
	// The second account of the same mnemonic as signer.
	nextSigner    = "70997970c51812dc3a010c7d01b50e0d17dc79c8"
	nextSignerKey = "59c6995e998f97a5a0044966f0945389dc9e86dae88c7a8412f4603b6b78690d"

	keyChangeLimit = 20 * time.Second // of the verifier's wait for a block
)

func (a *AudienceCase) changeKey() {
	first, reserve := a.others(a.leader)[0], a.others(a.leader)[1]
	a.mark("%s is drained, and gets the new key", first.id)
	a.drainForNewKey(first)

	report("L1 lacks the key so far, and the op-node of %s, which leads, restarts for 8 s", a.leader.id)
	a.leader.node.stop()
	time.Sleep(8 * time.Second)
	a.revive(a.leader)
	a.awaitVerifier()
	a.demand(reserve.leads(), "%s has not taken over", reserve.id)
	a.reportWait()

	a.mark("the new key is registered on L1")
	a.l1.registerSigner(nextSigner)
	a.testbed.await("the node of "+first.id+" to read the key", timeLimit, func() bool { return first.hasReadSigner(nextSigner) })
	a.operator("resume " + first.id)
	a.testbed.await("the transfer", timeLimit, func() bool { return a.tryOperator("transfer --to " + first.id) })
	for _, h := range a.others(first) {
		a.drainForNewKey(h)
		a.operator("undrain " + h.id)
	}
	for _, h := range a.others(first) { // each can publish
		a.awaitOK()
		a.operator("transfer --to " + h.id)
		a.awaitVerifier()
	}
	a.demand(a.reportWait() <= keyChangeLimit, "the verifier has waited for more than %v", keyChangeLimit)
	a.finish()
}

func (a *AudienceCase) drainForNewKey(h *Host) {
	a.operator("drain " + h.id)
	h.node.stop()
	h.key = nextSignerKey
	a.revive(h)
}

func (l L1) registerSigner(account string) {
	const gas = 100_000
	argument, _ := hex.DecodeString(word(account)[len("0x"):])
	nonce := mustCall[quantity](string(l), "eth_getTransactionCount", "0x"+signer, "pending")
	mustCall[string](string(l), "eth_sendRawTransaction", signed(l1ChainID, uint64(nonce), gas, systemConfig, argument))
}

func (h *Host) hasReadSigner(account string) bool {
	log, _ := os.ReadFile(h.testbed.path(h.node.name + ".log"))
	return strings.Contains(strings.ToLower(string(log)), "p2p_seq_address=0x"+account)
}
