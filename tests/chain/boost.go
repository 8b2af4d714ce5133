package main

import (
	"fmt"
	"time"
)

const rollupBoost = "rollup-boost"

// startBoost returns the URL of the host's rollup-boost. The host's engine is also its builder, which saves three more engines.
func (h *Host) startBoost() string {
	port, engine, jwt := h.testbed.port(), url(h.engineAuth), h.testbed.path("jwt")
	h.testbed.start(rollupBoost+"-"+h.id, h.testbed.program(rollupBoost), []string{"NO_COLOR=1"},
		"--l2-url="+engine, "--l2-jwt-path="+jwt, "--l2-timeout=5000", "--builder-url="+engine, "--builder-jwt-path="+jwt,
		"--health-check-interval=1", "--rpc-host=127.0.0.1", fmt.Sprintf("--rpc-port=%d", port),
		"--debug-host=127.0.0.1", fmt.Sprintf("--debug-server-port=%d", h.testbed.port()))
	h.testbed.await(rollupBoost+" of "+h.id, time.Minute, func() bool { return answers(url(port), "eth_chainId") })
	return url(port)
}
