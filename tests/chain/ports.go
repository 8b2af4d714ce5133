package main

import (
	"fmt"
	"math/rand/v2"
	"net"
)

// Ports is a range of ports that belongs to one chain. It lies below those of outgoing connections, so that a killed process can
// bind its ports again.
type Ports struct {
	claim       net.Listener // on the first port; it keeps the chains of other processes out of the range
	first, last int
}

const portsOfChain = 100

func claimPorts() Ports {
	const lowest, ranges = 10000, 200
	for _, index := range rand.Perm(ranges) {
		first := lowest + index*portsOfChain
		if claim, err := net.Listen("tcp", address(first)); err == nil {
			return Ports{claim: claim, first: first, last: first}
		}
	}
	fail("no free range of ports")
	return Ports{}
}

// port returns the next free one.
func (p *Ports) port() int {
	for p.last++; p.last < p.first+portsOfChain; p.last++ {
		if listener, err := net.Listen("tcp", address(p.last)); err == nil {
			listener.Close()
			return p.last
		}
	}
	fail("no free port")
	return 0
}

func address(port int) string { return fmt.Sprintf("127.0.0.1:%d", port) }
func url(port int) string     { return "http://" + address(port) }
