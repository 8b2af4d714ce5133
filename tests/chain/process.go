package main

import (
	"os"
	"os/exec"
	"runtime"
	"syscall"
	"time"
)

// Process is one run of a program. All runs of one name write to one log.
type Process struct {
	name  string
	cmd   *exec.Cmd
	ended chan struct{}
	asked bool // to end, or allowed to
}

// Children die with the thread that started them (Pdeathsig), so that thread must last as long as the process.
func init() { runtime.LockOSThread() }

func (s *Testbed) start(name, program string, environment []string, arguments ...string) *Process {
	log, err := os.OpenFile(s.path(name+".log"), os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o644)
	if err != nil {
		fail("%v", err)
	}
	defer log.Close()
	p := &Process{name: name, cmd: exec.Command(program, arguments...), ended: make(chan struct{})}
	p.cmd.Env = environment // and none of the caller's, which may be about other nodes
	p.cmd.Dir = s.dir
	p.cmd.Stdout, p.cmd.Stderr = log, log
	p.cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	if err := p.cmd.Start(); err != nil {
		fail("%v", err)
	}
	go func() {
		_ = p.cmd.Wait()
		close(p.ended)
	}()
	s.processes = append(s.processes, p)
	return p
}

func (p *Process) runs() bool {
	if p == nil {
		return false
	}
	select {
	case <-p.ended:
		return false
	default:
		return true
	}
}

func (p *Process) signal(what syscall.Signal) { _ = p.cmd.Process.Signal(what) }

func (p *Process) kill() {
	p.asked = true
	_ = p.cmd.Process.Kill()
	<-p.ended
}

// stop fails unless the process exits cleanly.
func (p *Process) stop() {
	p.asked = true
	p.signal(syscall.SIGTERM)
	select {
	case <-p.ended:
	case <-time.After(20 * time.Second):
		fail("%s does not end", p.name)
	}
	if !p.cmd.ProcessState.Success() {
		fail("%s did not exit cleanly: %v", p.name, p.cmd.ProcessState)
	}
}
