package main

import (
	"cmp"
	"net"
	"os"
	"os/exec"
	"syscall"
	"unsafe"
)

// base-consensus runs discovery whatever its flags say. So it runs only in a network namespace that has nothing but loopback.
// The cases silent-split and nat need such a namespace for their firewall rules.

const isolatedVariable = "CHAIN_ISOLATED_COPY"

// runIsolatedCopy starts this program again, with the same arguments, in a new network namespace. The copy runs only
// that task. It returns whether the copy succeeds.
func runIsolatedCopy(task string) bool {
	self, err := os.Executable()
	if err != nil {
		quit(exitUsage, "%v", err)
	}
	command := exec.Command(self, os.Args[1:]...)
	command.Env = append(os.Environ(), isolatedVariable+"="+task)
	command.Stdout, command.Stderr = os.Stdout, os.Stderr
	attributes := &syscall.SysProcAttr{Cloneflags: syscall.CLONE_NEWNET, Pdeathsig: syscall.SIGKILL}
	if os.Geteuid() != 0 { // other users may make one only inside a user namespace of their own
		attributes.Cloneflags |= syscall.CLONE_NEWUSER
		attributes.UidMappings = []syscall.SysProcIDMap{{HostID: os.Geteuid(), Size: 1}}
		attributes.GidMappings = []syscall.SysProcIDMap{{HostID: os.Getegid(), Size: 1}}
	}
	command.SysProcAttr = attributes
	if err := command.Start(); err != nil {
		quit(exitUsage, "%s needs a network namespace of its own, which this user cannot make: %v", task, err)
	}
	return command.Wait() == nil
}

func isolatedTask() string { return os.Getenv(isolatedVariable) }

// runIsolatedTask is all that the isolated copy of this program does.
func runIsolatedTask(s settings) bool {
	if failed := catch(func() { demandIsolation(); raiseLoopback() }); failed != "" {
		quit(exitUsage, "%s", failed)
	}
	if task := isolatedTask(); task == silentSplit || task == behindNAT {
		return playAudienceCase(s, task)
	}
	return compareOnBase(s)
}

// demandIsolation asks the kernel, because anybody can set the variable.
func demandIsolation() {
	interfaces, err := net.Interfaces()
	if err != nil {
		fail("%v", err)
	}
	for _, found := range interfaces {
		// Some kernels put unused tunnel devices into every namespace. They are down, and so have no route.
		if found.Flags&net.FlagLoopback == 0 && found.Flags&net.FlagUp != 0 {
			fail("%s must not run beside the network interface %s", cmp.Or(isolatedTask(), baseNode), found.Name)
		}
	}
}

// raiseLoopback is needed once in a new namespace.
func raiseLoopback() {
	socket, err := syscall.Socket(syscall.AF_INET, syscall.SOCK_DGRAM, 0)
	if err != nil {
		fail("%v", err)
	}
	defer syscall.Close(socket)
	request := struct { // struct ifreq
		name  [syscall.IFNAMSIZ]byte
		flags uint16
		_     [22]byte
	}{name: [syscall.IFNAMSIZ]byte{'l', 'o'}, flags: syscall.IFF_UP}
	if _, _, errno := syscall.Syscall(syscall.SYS_IOCTL, uintptr(socket), syscall.SIOCSIFFLAGS, uintptr(unsafe.Pointer(&request))); errno != 0 {
		fail("loopback stays down: %v", errno)
	}
}
