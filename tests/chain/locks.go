package main

import (
	"bytes"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"
)

// Locks are the files of `conductorctl secure init`. With --locked every conductor requires TLS and enforces roles.
type Locks struct {
	folder string
	tokens map[string]string // by role
}

func (s *Testbed) makeLocks(hosts []*Host) {
	locks := &Locks{folder: s.path("locks"), tokens: map[string]string{}}
	arguments := []string{"secure", "init", locks.folder}
	for _, h := range hosts {
		arguments = append(arguments, h.id+"="+h.ip)
	}
	if output, err := exec.Command(filepath.Join(filepath.Dir(s.conductord), "conductorctl"), arguments...).CombinedOutput(); err != nil {
		fail("conductorctl secure init: %v\n%s", err, output)
	}
	for _, role := range []string{"node", "batcher", "operator"} {
		token, err := os.ReadFile(filepath.Join(locks.folder, "tokens", role))
		if err != nil {
			fail("%v", err)
		}
		locks.tokens[role] = strings.TrimSpace(string(token))
	}
	s.locks = locks
}

// withToken puts the token of a role into a URL. Nil locks are those of an open cluster, here and below.
func (l *Locks) withToken(role, url string) string {
	if l == nil {
		return url
	}
	return strings.Replace(url, "://", "://"+role+":"+l.tokens[role]+"@", 1)
}

func (l *Locks) daemonVariables(h *Host) []string {
	if l == nil {
		return nil
	}
	own := filepath.Join(l.folder, "hosts", h.id)
	return []string{"OP_CONDUCTOR_TLS_MODE=require", "OP_CONDUCTOR_TLS_CA=" + own + "/ca.pem",
		"OP_CONDUCTOR_TLS_CERT=" + own + "/member.pem", "OP_CONDUCTOR_TLS_KEY=" + own + "/member.key",
		"OP_CONDUCTOR_AUTH_MODE=enforce", "OP_CONDUCTOR_AUTH_FILE=" + own + "/auth"}
}

func (l *Locks) toolVariables() []string {
	if l == nil {
		return nil
	}
	return []string{"CONDUCTOR_CERT=" + l.folder + "/ca.pem", "CONDUCTORCTL_TOKEN_FILE=" + l.folder + "/tokens/operator"}
}

// checkLocks fails unless each conductor refuses a caller without a token, and op-node's token for a change.
func (c *Cluster) checkLocks() {
	locks := c.testbed.locks
	if locks == nil {
		return
	}
	client := http.Client{Timeout: 10 * time.Second}
	for _, h := range c.hosts {
		response, err := client.Post(h.plainConductorURL(), "application/json",
			strings.NewReader(`{"jsonrpc":"2.0","id":1,"method":"conductor_leader"}`))
		if err != nil {
			fail("%v", err)
		}
		response.Body.Close()
		if response.StatusCode != http.StatusUnauthorized {
			fail("%s answers a call without a token with %s", h.id, response.Status)
		}
		_, err = try[any](10*time.Second, locks.withToken("node", h.plainConductorURL()), "conductor_pause")
		if !strings.Contains(fmt.Sprint(err), "permission denied") {
			fail("conductor_pause with op-node's token at %s: %v", h.id, err)
		}
		log, err := os.ReadFile(c.testbed.path(conductord + "-" + h.id + ".log"))
		if err != nil {
			fail("%v", err)
		}
		for role, token := range locks.tokens {
			if bytes.Contains(log, []byte(token)) {
				fail("the log of %s has the token of the role %s", h.id, role)
			}
		}
	}
	report("locked: each conductor refuses a call without a token, and a pause with op-node's; no token is in its log")
}
