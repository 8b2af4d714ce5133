package conductor

// #include "bridge.h"
import "C"

import (
	"context"
	"fmt"
	"sync"
	"unsafe"

	"conductord.invalid/conductor/internal/double"
)

// host guards the daemon's services, because a goroutine can outlive its instance.
type host struct {
	name     string
	stopping context.Context // ends when Stop begins
	stop     context.CancelFunc
	closing  chan struct{}
	mutex    sync.RWMutex
	raw      *C.conductor_host // nil after close
	double   double.Services   // in place of raw, in a test
}

func (h *host) isDouble() bool { return h != nil && h.double != nil }

func newHost(raw *C.conductor_host) *host {
	h := &host{name: goString(raw.instance), closing: make(chan struct{}), raw: raw}
	h.stopping, h.stop = context.WithCancel(context.Background())
	return h
}

// use runs f and returns true if the instance exists. f must not run the author's code, which could call use again.
func (h *host) use(f func(*C.conductor_host)) bool {
	if h == nil {
		return false
	}
	h.mutex.RLock()
	defer h.mutex.RUnlock()
	if h.raw != nil {
		f(h.raw)
	}
	return h.raw != nil
}

// close cancels the running requests and waits for them.
func (h *host) close() {
	h.stop()
	close(h.closing)
	h.mutex.Lock()
	defer h.mutex.Unlock()
	h.raw = nil
}

// Instance returns the name of this instance in the configuration.
func (p *Plugin) Instance() string {
	if p.host == nil {
		return ""
	}
	return p.host.name
}

// Role is a member's role in Raft.
type Role uint32

// The role is unknown until Raft runs, and after the instance has ended.
const (
	UnknownRole Role = C.CONDUCTOR_UNKNOWN
	Follower    Role = C.CONDUCTOR_FOLLOWER
	Leader      Role = C.CONDUCTOR_LEADER
)

func (r Role) String() string {
	switch r {
	case Follower:
		return "follower"
	case Leader:
		return "leader"
	}
	return "unknown"
}

// Role returns this member's role. It may have changed when the call returns, so it cannot serve as a lock.
func (p *Plugin) Role() (role Role) {
	if p.host.isDouble() {
		return Role(p.host.double.Role())
	}
	p.host.use(func(raw *C.conductor_host) { role = Role(C.bridge_role(raw)) })
	return role
}

// Level is the severity of a log line.
type Level int32

// The levels of the daemon's log.
const (
	LevelDebug Level = C.CONDUCTOR_LOG_DEBUG
	LevelInfo  Level = C.CONDUCTOR_LOG_INFO
	LevelWarn  Level = C.CONDUCTOR_LOG_WARN
	LevelError Level = C.CONDUCTOR_LOG_ERROR
)

// Log writes a line to the daemon's log. Keys and values alternate in pairs, as in log/slog. The daemon takes 50
// lines at once and then 10 a second, and cuts each text at 4 KiB. After the instance has ended, Log does nothing.
func (p *Plugin) Log(level Level, message string, pairs ...any) { p.host.log(level, message, pairs...) }

func (h *host) log(level Level, message string, pairs ...any) {
	if h.isDouble() {
		h.double.Log(fmt.Sprintln(append([]any{message}, pairs...)...))
		return
	}
	// cgo forbids Go pointers inside an array that C reads, so the texts are copies. A last key without a value
	// gets the empty element at the end.
	texts := make([]C.conductor_text, len(pairs)+1)
	for i, part := range pairs {
		s := fmt.Sprint(part)
		texts[i] = C.conductor_text{data: C.CString(s), size: C.size_t(len(s))}
		defer C.free(unsafe.Pointer(texts[i].data))
	}
	h.use(func(raw *C.conductor_host) {
		first := (*C.conductor_pair)(unsafe.Pointer(&texts[0]))
		C.bridge_log(raw, C.int32_t(level), borrow(message), first, C.uint32_t(len(texts)/2))
	})
}

type series struct {
	host  *host
	name  *C.char
	label string
}

// Gauge is a metric whose value can rise and fall. Its tag has the name, the help, and at most one label:
//
//	Age conductor.Gauge `metric:"age_seconds" help:"age of the newest block" label:"chain"`
//
// After the instance has ended, a metric ignores new values.
type Gauge struct{ series series }

// With returns the gauge for one value of the label. The daemon keeps 32 values, and counts the rest as "other".
func (g Gauge) With(labelValue string) Gauge {
	g.series.label = labelValue
	return g
}

// Set replaces the value.
func (g Gauge) Set(value float64) {
	s := g.series
	if s.host.isDouble() {
		s.host.double.Set(C.GoString(s.name), s.label, value)
	}
	s.host.use(func(raw *C.conductor_host) { C.bridge_gauge(raw, s.name, borrow(s.label), C.double(value)) })
}

// Counter is a metric that only rises. Its tag is that of a [Gauge].
type Counter struct{ series series }

// With returns the counter for one value of the label.
func (c Counter) With(labelValue string) Counter {
	c.series.label = labelValue
	return c
}

// Add raises the value.
func (c Counter) Add(delta uint64) {
	s := c.series
	if s.host.isDouble() {
		s.host.double.Add(C.GoString(s.name), s.label, float64(delta))
	}
	s.host.use(func(raw *C.conductor_host) { C.bridge_count(raw, s.name, borrow(s.label), C.uint64_t(delta)) })
}

// borrow lends s to one C call. A Go string has the layout of conductor_text.
func borrow(s string) C.conductor_text {
	if s == "" {
		return C.conductor_text{}
	}
	return *(*C.conductor_text)(unsafe.Pointer(&s))
}

func goString(text C.conductor_text) string { return C.GoStringN(text.data, C.int(text.size)) }

// take returns the content of the buffer and frees it.
func take(buffer *C.bridge_buffer) []byte {
	defer C.free(unsafe.Pointer(buffer.data))
	return C.GoBytes(unsafe.Pointer(buffer.data), C.int(buffer.size))
}
