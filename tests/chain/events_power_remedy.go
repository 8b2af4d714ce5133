package main

import (
	"os"
	"regexp"
	"strconv"
	"strings"
	"time"
)

// The remedy for blocks that op-geth has without their state, and that the log lacks.

var reimportAdvice = regexp.MustCompile(`On (\S+), save them with admin_exportChain(?:\(FILE, (\d+)\))?, ` +
	`call debug_setHead with (0x[0-9a-f]+)[^.]* admin_importChain[^.]* restart op-node`)

// Reimport has the arguments that conductorctl status gives for one member.
type Reimport struct {
	first string // of admin_exportChain, in decimal; without it op-geth exports nothing above its head
	head  string // of debug_setHead
}

// advisedReimports returns the advice by member id.
func advisedReimports(status string) map[string]Reimport {
	advice := map[string]Reimport{}
	for _, match := range reimportAdvice.FindAllStringSubmatch(strings.Join(strings.Fields(status), " "), -1) {
		advice[match[1]] = Reimport{first: match[2], head: match[3]}
	}
	return advice
}

// reimportAsAdvised treats one member after the other, and knows nothing but the text of conductorctl status.
func (t *Trial) reimportAsAdvised(stuck []*Host) {
	var advice map[string]Reimport
	t.testbed.within(10*time.Second, func() bool {
		time.Sleep(time.Second)
		advice = advisedReimports(t.status())
		return len(advice) >= len(stuck)
	})
	t.demand(len(advice) > 0, "conductorctl status does not advise admin_exportChain")
	if len(advice) == 0 {
		t.stop()
	}
	report("the chain has stopped, and the operator applies the remedy")
	t.Remedied = true
	for _, h := range stuck {
		if steps, named := advice[h.id]; named {
			t.reimport(h, steps)
		}
	}
}

func (t *Trial) reimport(h *Host, steps Reimport) {
	call := func(method string, params ...any) {
		mustCall[any](h.engineURL(), method, params...)
		report("  %s at %s: the head is block %d", method, h.id, h.height())
		time.Sleep(3 * time.Second) // while an operator types, the conductor and op-node act
		t.repaired = time.Now()
	}
	file := t.testbed.path("blocks-" + h.id + ".rlp")
	defer os.Remove(file)
	export := []any{file}
	if first, err := strconv.ParseUint(steps.first, 10, 64); err == nil {
		export = append(export, first)
	}
	call("admin_exportChain", export...)
	call("debug_setHead", steps.head)
	call("admin_importChain", file)
	t.restartNodes(h)
	t.repaired = time.Now()
}
