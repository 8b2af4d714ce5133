package main

import (
	"fmt"
	"net"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"time"
)

// Setup is what differs between the chains of one run.
type Setup struct {
	l1Period       time.Duration
	window         int      // the sequencing window, in L1 blocks
	standbyFlags   []string // further flags of every op-node but the first
	unsafeInterval time.Duration
	blockTimeout   time.Duration
	persists       bool             // paused.persist, from the first start on
	builders       *Builders        // nil: no conductor checks a builder
	beacon         *httptest.Server // of L1. With one the hosts run kona-node, which needs it
}

// node names the program that the hosts run above op-geth.
func (s Setup) node() string {
	if s.beacon != nil {
		return konaNode
	}
	return "op-node"
}

// quickSetup has short limits, so that the many faults of the first chain take little time.
var quickSetup = Setup{l1Period: 2 * time.Second, window: 3600, unsafeInterval: 5 * time.Second, blockTimeout: 3 * time.Second}

// packagedSetup has the limits of the packaged conductord.env.
var packagedSetup = Setup{l1Period: 3 * time.Second, window: 3600, unsafeInterval: 12 * time.Second, blockTimeout: 4 * time.Second, persists: true}

// Testbed owns the folder, the ports and the processes of one chain.
type Testbed struct {
	settings
	Setup
	closed    chan struct{} // ends the goroutines that call the processes
	dir       string
	processes []*Process
	lastPort  int
	locks     *Locks // nil without --locked
}

func (s *Testbed) open() {
	s.closed = make(chan struct{})
	self, err := os.Executable()
	if err != nil {
		fail("%v", err)
	}
	// Next to this program, because /tmp may be a memory file system, where a flush costs nothing.
	if s.dir, err = os.MkdirTemp(filepath.Dir(self), "run-"); err != nil {
		fail("%v", err)
	}
	s.lastPort = 10000 + os.Getpid()*31%20000 // concurrent runs search different ranges
}

// close ends everything; later output is discarded.
func (s *Testbed) close(keep bool) {
	close(s.closed)
	for _, p := range s.processes {
		p.kill()
	}
	if !keep {
		_ = os.RemoveAll(s.dir)
	}
}

// repeat runs an action in the background, with a pause after each run, until the testbed is closed.
func (s *Testbed) repeat(pause time.Duration, action func()) {
	go func() {
		for {
			action()
			select {
			case <-s.closed:
				return
			case <-time.After(pause):
			}
		}
	}()
}

// port returns a free port below the range of outgoing connections, so that a killed process can bind it again.
func (s *Testbed) port() int {
	for s.lastPort++; s.lastPort < 32000; s.lastPort++ {
		if listener, err := net.Listen("tcp", address(s.lastPort)); err == nil {
			listener.Close()
			return s.lastPort
		}
	}
	fail("no free port")
	return 0
}

func address(port int) string { return fmt.Sprintf("127.0.0.1:%d", port) }
func url(port int) string     { return "http://" + address(port) }

func (s *Testbed) path(name string) string    { return filepath.Join(s.dir, name) }
func (s *Testbed) program(name string) string { return filepath.Join(s.programs, name) }

// await fails when `done` does not come true in time, or a process ends unexpectedly.
func (s *Testbed) await(what string, limit time.Duration, done func() bool) {
	if !s.within(limit, done) {
		fail("waited %v for %s", limit, what)
	}
}

// within returns whether `done` comes true in time. It fails when a process ends unexpectedly.
func (s *Testbed) within(limit time.Duration, done func() bool) bool {
	for end := time.Now().Add(limit); !done(); time.Sleep(50 * time.Millisecond) {
		for _, p := range s.processes {
			if !p.asked && !p.runs() {
				fail("%s has ended: %v", p.name, p.cmd.ProcessState)
			}
		}
		if time.Now().After(end) {
			return false
		}
	}
	return true
}

// printLogs prints the last log lines of the conductors and op-nodes.
func (s *Testbed) printLogs() {
	const lines, columns = 6, 240
	logs, _ := filepath.Glob(s.path("*-seq-?.log"))
	for _, log := range logs {
		if strings.HasPrefix(filepath.Base(log), "op-geth") {
			continue
		}
		text, _ := os.ReadFile(log)
		all := strings.Split(strings.TrimSpace(string(text)), "\n")
		fmt.Printf("\n== %s\n", filepath.Base(log))
		for _, line := range all[max(0, len(all)-lines):] {
			fmt.Println(line[:min(len(line), columns)])
		}
	}
}
