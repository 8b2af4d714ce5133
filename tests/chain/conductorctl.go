package main

import (
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"
)

// tryCtl runs conductorctl with only the address of this host's conductor.
func (h *Host) tryCtl(line string) (string, error) {
	command := exec.Command(filepath.Join(filepath.Dir(h.testbed.conductord), "conductorctl"), strings.Fields(line)...)
	command.Env = append(h.testbed.locks.toolVariables(), "CONDUCTORCTL_RPC="+h.plainConductorURL())
	output, err := command.CombinedOutput()
	return string(output), err
}

// ctl is a command that has to succeed.
func (h *Host) ctl(line string) {
	if output, err := h.tryCtl(line); err != nil {
		fail("conductorctl %s: %v\n%s", line, err, output)
	}
}

// operate runs those commands of the manual whose outcome depends on the real op-node.
func (c *Cluster) operate() {
	c.step("conductorctl: rolling restart with drain and undrain", func() {
		for _, h := range c.hosts {
			h.ctl("drain " + h.id)
			h.conductor.stop()
			h.startConductor(true)
			h.ctl("undrain " + h.id)
		}
	})
	last := c.hosts[(slices.Index(c.hosts, c.sequencer())+1)%len(c.hosts)]
	c.step("conductorctl: sequencer move to "+last.id, func() {
		last.ctl("pause --all")
		last.ctl("sequencer move " + last.id)
		last.ctl("resume --all")
	})

	report("conductorctl: two conductors are killed, override on %s", last.id)
	lost := c.others(last)
	for _, h := range lost {
		h.conductor.kill()
	}
	time.Sleep(3 * c.testbed.blockTime) // op-node now holds a block that it could not commit
	last.ctl("override on " + last.id)
	c.revive(lost...)
	c.grow(last)
	c.step("  they are back: override off, restart of op-node, undrain", func() {
		last.ctl("override off " + last.id)
		last.node.stop()
		c.revive(last)
		last.ctl("undrain " + last.id)
	})
}
