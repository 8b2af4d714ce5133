package conductor

// #include "bridge.h"
import "C"

import (
	"context"
	"encoding/json"
	"fmt"
	"reflect"
	"time"
)

// Check is the embedded field that makes a struct a health check.
type Check struct{ Plugin }

// Observer is the embedded field that makes a struct an observer.
type Observer struct{ Plugin }

func (*Check) isCheck()       {}
func (*Observer) isObserver() {}

// Plugin has the methods that checks and observers share. Any goroutine may call them.
type Plugin struct{ host *host }

// Start does nothing. A plugin declares its own Start to check its options or to start goroutines.
//
// Start must succeed without a network and must change nothing, because the tools that try a plugin run it beside
// the daemon. Its error counts as an error in the configuration only if it wraps [ErrBadConfig]. Its context ends
// when it returns, so a goroutine needs a context of its own.
func (*Plugin) Start(context.Context) error { return nil }

// Stop does nothing. A plugin declares its own Stop to end its goroutines. Stop runs once, and only if Start has
// succeeded. Its error is logged.
func (*Plugin) Stop(context.Context) error { return nil }

func (p *Plugin) attach(h *host) { p.host = h }

// Start and Stop are no optional interfaces, so that a method with a wrong signature does not compile.
type lifecycle interface {
	Start(context.Context) error
	Stop(context.Context) error
	attach(*host)
}

type checker interface {
	lifecycle
	isCheck()
	Judge(context.Context) (Finding, error)
}

type observer interface {
	lifecycle
	isObserver()
	Observe(context.Context, Event) error
}

// RegisterCheck adds the health check T to the library. Call it from an init function. If a tag of T is wrong, it
// panics with the name of the field. T embeds [Check] and has this method:
//
//	func (*T) Judge(ctx context.Context) (conductor.Finding, error)
//
// An error means that the check has no result, and the daemon keeps the last one for hold_for. Return [Unhealthy]
// only for a known fault.
func RegisterCheck[T any, P interface {
	*T
	checker
}]() {
	register(reflect.TypeOf(P(nil)).Elem(), checkKind)
}

// RegisterObserver adds the observer T to the library, as [RegisterCheck] adds a check. T embeds [Observer] and
// has this method:
//
//	func (*T) Observe(ctx context.Context, event conductor.Event) error
//
// If the error wraps [ErrUnreachable], [ErrRemote], [ErrTimedOut] or context.DeadlineExceeded, the observer gets
// the same event again. For an event that it does not select, it returns [ErrSkipped]. After another error or a
// panic the event is lost.
func RegisterObserver[T any, P interface {
	*T
	observer
}]() {
	register(reflect.TypeOf(P(nil)).Elem(), observerKind)
}

// Finding is the result of a check. The zero value says that the state is unknown.
type Finding struct {
	verdict        C.uint32_t
	reason, detail string

	// Class tells the daemon what kind of fault an unhealthy check has found.
	Class FaultClass
	// Since is the start of this state, for display only. If it is zero, the daemon tracks it.
	Since time.Time
}

// Verdict is what a check has found.
type Verdict uint32

// The verdicts of [Healthy], [Unhealthy] and [Degraded], and that of the zero [Finding].
const (
	VerdictUnknown   Verdict = C.CONDUCTOR_UNKNOWN
	VerdictHealthy   Verdict = C.CONDUCTOR_HEALTHY
	VerdictUnhealthy Verdict = C.CONDUCTOR_UNHEALTHY
	VerdictDegraded  Verdict = C.CONDUCTOR_DEGRADED
)

func (v Verdict) String() string {
	if names := [...]string{"unknown", "healthy", "unhealthy", "degraded"}; int(v) < len(names) {
		return names[v]
	}
	return "unknown"
}

// Verdict returns what the check has found.
func (f Finding) Verdict() Verdict { return Verdict(f.verdict) }

// Reason returns the slug of an unhealthy or degraded finding.
func (f Finding) Reason() string { return f.reason }

// Detail returns its text for people.
func (f Finding) Detail() string { return f.detail }

// FaultClass selects the error text of an unhealthy member, and how the daemon reacts.
type FaultClass uint32

// The classes of faults. Most checks need only the default, Hard.
const (
	Hard               FaultClass = C.CONDUCTOR_HARD
	Stale              FaultClass = C.CONDUCTOR_STALE     // only the head is too old
	NodeDown           FaultClass = C.CONDUCTOR_NODE_DOWN // the consensus node does not answer
	SupervisorDown     FaultClass = C.CONDUCTOR_SUPERVISOR_DOWN
	BuilderUnreachable FaultClass = C.CONDUCTOR_BUILDER_UNREACHABLE
	BuilderPartial     FaultClass = C.CONDUCTOR_BUILDER_PARTIAL // only the builder is missing
	BuilderDown        FaultClass = C.CONDUCTOR_BUILDER_DOWN
)

// Healthy reports that the check has found no fault.
func Healthy() Finding { return Finding{verdict: C.CONDUCTOR_HEALTHY} }

// Unhealthy reports a known fault. The formatted text is for people. The reason is the label of a metric, so the
// daemon replaces it with "other" unless the tag reasons lists it.
func Unhealthy(reason, format string, args ...any) Finding {
	return Finding{verdict: C.CONDUCTOR_UNHEALTHY, reason: reason, detail: fmt.Sprintf(format, args...)}
}

// Degraded is shown as a warning. From a gate, it makes a leader hand over to a fully healthy member.
// The arguments are those of [Unhealthy].
func Degraded(reason, format string, args ...any) Finding {
	return Finding{verdict: C.CONDUCTOR_DEGRADED, reason: reason, detail: fmt.Sprintf(format, args...)}
}

// Event is one entry of the member's history. Operators and nodes choose parts of its texts.
type Event struct {
	Kind    string // such as "elected"; later daemons may add kinds
	Member  string // the id of the member that the event is about
	Reason  string // may be empty
	By      string // the operator; may be empty
	Planned bool   // a transfer without a fault, or the election that follows it
	Time    time.Time
	Term    uint64
	Line    string          // all of it for a person
	JSON    json.RawMessage // all of it as an object
}
