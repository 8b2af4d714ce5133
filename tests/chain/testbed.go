package main

import (
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"
	"time"
)

// Testbed owns the folder, the ports and the processes of one run.
type Testbed struct {
	settings
	dir       string
	processes []*Process
	lastPort  int
	locks     *Locks // nil without --locked
}

func (s *Testbed) open() {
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
	for _, p := range s.processes {
		p.kill()
	}
	if !keep {
		_ = os.RemoveAll(s.dir)
	}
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
	for end := time.Now().Add(limit); !done(); time.Sleep(50 * time.Millisecond) {
		for _, p := range s.processes {
			if !p.asked && !p.runs() {
				fail("%s has ended: %v", p.name, p.cmd.ProcessState)
			}
		}
		if time.Now().After(end) {
			fail("waited %v for %s", limit, what)
		}
	}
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
