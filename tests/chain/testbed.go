package main

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"
)

// Testbed owns the folder, the ports and the processes of one chain.
type Testbed struct {
	settings
	Setup
	Ports
	closed    chan struct{} // ends the goroutines that call the processes
	dir       string
	processes []*Process
	locks     *Locks // nil without --locked
	guard     func() // if not nil, it runs during every wait and may fail

	raftPort, metricsPort int // of every conductor, each on its own address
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
	s.Ports = claimPorts()
	s.raftPort, s.metricsPort = s.port(), s.port()
}

// close ends everything; later output is discarded.
func (s *Testbed) close() {
	close(s.closed)
	for _, p := range s.processes {
		p.kill()
	}
	if s.claim != nil {
		s.claim.Close()
	}
}

// removeData leaves only logs, recordings and settings in the folder.
func (s *Testbed) removeData() {
	entries, _ := os.ReadDir(s.dir)
	for _, entry := range entries {
		if entry.IsDir() {
			_ = os.RemoveAll(s.path(entry.Name()))
		}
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
	for end := time.Now().Add(limit); !done(); time.Sleep(100 * time.Millisecond) {
		for _, p := range s.processes {
			if !p.asked && !p.runs() {
				fail("%s has ended: %v", p.name, p.cmd.ProcessState)
			}
		}
		if s.guard != nil {
			s.guard()
		}
		if time.Now().After(end) {
			return false
		}
	}
	return true
}

// watch lets time pass. It fails when a process ends unexpectedly.
func (s *Testbed) watch(span time.Duration) { s.within(span, func() bool { return false }) }

// awaitMoment sleeps until that long after the next or the current block is due.
func (s *Testbed) awaitMoment(moment time.Duration) {
	time.Sleep((moment - time.Duration(time.Now().UnixNano())%s.blockTime + s.blockTime) % s.blockTime)
}

// printLogs prints the last log lines of the conductors and op-nodes.
func (s *Testbed) printLogs() {
	const lines, columns = 6, 240
	logs, _ := filepath.Glob(s.path("*-seq-?.log"))
	for _, log := range logs {
		if strings.HasPrefix(filepath.Base(log), s.engine) {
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
