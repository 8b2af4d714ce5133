package main

import (
	"bytes"
	"cmp"
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strconv"
	"time"
)

const withForce = "force" // only the second chain

// runLoneSurvivor plays a power failure after which one host returns, with an engine that lacks its last blocks.
func runLoneSurvivor(s settings) bool {
	if slices.Contains(s.become, opConductor) {
		report("no lone survivor beside op-conductor: it cannot post the blocks of its log without a leader")
		return true
	}
	s.members = s.become
	setup := packagedSetup.with(volatileEngines)
	setup.sharedPools = true
	if s.engine == opGeth { // an unoptimised op-reth cannot keep up with such blocks, and loses small ones too
		setup.userBytes = 50_000
	}
	plain := ""
	if s.onlyCase != withForce {
		plain = onNewChain(s, setup, func(c *Cluster) { c.endOverride(c.surviveAlone("override on")) })
	}
	hasty := onNewChain(s, setup.with(withOutsider), func(c *Cluster) {
		survivor, user := c.surviveAlone("override on --force")
		c.crashUnderOverride(survivor, user, false)
		if s.engine == opGeth {
			c.crashUnderOverride(survivor, user, true)
		}
		c.endOverride(survivor, user)
	})
	return plain == "" && hasty == ""
}

func (c *Cluster) surviveAlone(command string) (*Host, *User) {
	c.saveStates()
	user := c.startUser(nil)
	c.testbed.await("receipts", time.Minute, func() bool { return len(user.received()) >= 80 })
	survivor := c.sequencer() // its log has every acknowledged block
	height := survivor.height()
	lostHost.strike(c.hosts...)
	c.revive(survivor)
	report("SIGKILL: every process, at block %d; %s returns with block %d", height, survivor.id, survivor.height())
	if !user.hasReceiptAfter(survivor.height()) {
		fail("the engine has lost no block with a receipt, so the step would prove nothing")
	}

	begin := time.Now()
	survivor.ctl(command + " " + survivor.id)
	report("  conductorctl %s is done after %.1f s", command, time.Since(begin).Seconds())
	user.checkReceipts([]*Host{survivor})
	return survivor, user
}

var namedBlocks = regexp.MustCompile(`Get (?:the blocks (\d+) to|block) (\d+) from another node`)

// crashUnderOverride lets the overridden engine lose blocks that no log has, and follows the refusal and docs/recovery.md.
// With keepsBodies, the engine returns with those blocks on its disk, but with an older head.
func (c *Cluster) crashUnderOverride(survivor *Host, user *User, keepsBodies bool) {
	verifier, receipts := c.outsiders[0], len(user.received())
	c.testbed.await("receipts under the override", time.Minute, func() bool { return len(user.received()) >= receipts+30 })
	height := survivor.height()
	c.testbed.await("a block at the verifier", timeLimit, func() bool { return verifier.height() > height })
	time.Sleep(c.testbed.blockTime / 2) // the manual names a block between two looks of the conductor as a risk
	lostHost.strike(survivor)
	startEngines(survivor)
	report("SIGKILL: every process of %s under its override, at block %d; it returns with block %d", survivor.id, verifier.height(), survivor.height())
	if !user.hasReceiptAfter(survivor.height()) {
		fail("the engine has lost no block with a receipt, so the step would prove nothing")
	}
	if keepsBodies {
		survivor.storeBesideHead(verifier)
	}
	c.revive(survivor)

	output, err := survivor.tryCtl("override on --wait 15s " + survivor.id)
	if named := namedBlocks.FindStringSubmatch(output); err != nil && named != nil {
		report("  conductorctl override on refuses: %s", named[0])
		first, _ := strconv.ParseUint(cmp.Or(named[1], named[2]), 10, 64)
		survivor.copyBlocks(verifier, first)
		survivor.node.stop()
		c.revive(survivor)
		survivor.ctl("override on " + survivor.id)
	} else if err != nil {
		fail("conductorctl override on names no blocks: %v\n%s", err, output)
	}
	user.checkReceipts([]*Host{survivor, verifier})
}

// copyBlocks gives this host's engine the blocks of another one, from that number on.
func (h *Host) copyBlocks(from *Host, first uint64) {
	if h.testbed.engine == opReth { // the other one is among its trusted peers
		last := from.newest().Hash
		h.restartEngine("--debug.tip=" + last)
		h.testbed.await("op-reth to sync to "+last, 2*time.Minute, func() bool {
			head, _ := h.tryNewest()
			return head.Hash == last
		})
		h.restartEngine()
		return
	}
	page, err := os.ReadFile("docs/recovery.md")
	steps := gethSteps.FindAll(page, -1)
	if err != nil || len(steps) == 0 {
		fail("docs/recovery.md has no commands for op-geth: %v", err)
	}
	file := h.testbed.path(fmt.Sprintf("blocks-%d.rlp", from.height()))
	for _, step := range steps {
		command := exec.Command("sh", "-c", string(step))
		command.Env = append(os.Environ(), fmt.Sprint("FIRST=", first), "FILE="+file,
			"OTHER="+from.engineURL(), "SURVIVOR="+h.engineURL(), "no_proxy=*")
		if output, err := command.CombinedOutput(); err != nil || !bytes.Contains(output, []byte(`"result"`)) {
			fail("%s: %v\n%s", step, err, output)
		}
	}
}

var gethSteps = regexp.MustCompile(`curl -s \$(OTHER|SURVIVOR) .*`)

func (c *Cluster) endOverride(survivor *Host, user *User) {
	c.revive(c.others(survivor)...)
	c.testbed.await("the others to follow", 2*time.Minute, func() bool { return c.follows(survivor.height() - 1) })
	c.step("  the others are back: override off, restart of op-node, undrain", func() {
		survivor.ctl("override off " + survivor.id)
		survivor.node.stop()
		c.revive(survivor)
		survivor.ctl("undrain " + survivor.id)
	})
	user.checkReceipts(c.hosts)
	c.finalCheck()
}
