package main

import (
	"net/http"
	"slices"
	"strings"
)

// A rolling restart gives both standbys an op-node without the conductor's flags, while their conductors keep running.

func (a *AudienceCase) loseFlags() {
	standbys := a.others(a.leader)
	a.mark("the op-nodes of both standbys restart without the conductor's flags")
	for _, h := range standbys {
		if !a.tryOperator("drain " + h.id) { // the other standby may already be unable to take over
			a.operator("drain " + h.id + " --force --yes")
		}
		a.restartNodeWith(h, "", "--sequencer.enabled", "--sequencer.stopped", "--sequencer.l1-confs=0")
		a.tryOperator("undrain " + h.id)
	}
	named := func(h *Host) bool {
		return slices.ContainsFunc(a.currentProblems(), func(p Problem) bool {
			return p.Member == h.id && strings.Contains(p.Fix, "OP_NODE_CONDUCTOR_ENABLED")
		})
	}
	limit := a.elapsed() + alarmLimit
	for _, h := range standbys {
		a.demand(a.observe(limit, func() bool { return !h.isReady() }), "%s is still ready", h.id)
		a.demand(a.observe(limit, func() bool { return named(h) }), "status does not name the lost flags of %s", h.id)
	}
	report("  status:\n%s", a.status())
	a.demand(a.leaderStayed(), "leadership has moved")

	report("the op-nodes restart with the flags")
	for _, h := range standbys {
		a.restartNodeWith(h, h.toConductor.url)
		a.operator("undrain " + h.id)
	}
	a.awaitOK()
	a.awaitVerifier()
	a.reportWait()
	a.finish()
}

// restartNodeWith gives the node that URL of its conductor, or none, and these further flags.
func (a *AudienceCase) restartNodeWith(h *Host, conductorURL string, flags ...string) {
	h.node.stop()
	h.proxyURL, h.nodeFlags = conductorURL, flags
	a.revive(h)
}

func (h *Host) isReady() bool { return h.httpStatus("/readyz") == http.StatusOK }
