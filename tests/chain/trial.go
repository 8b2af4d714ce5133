package main

import (
	"fmt"
	"slices"
	"strings"
	"time"
)

// Trial is one event of the comparison, played on a chain of its own.
type Trial struct {
	*Cluster
	*Result
	audience *Audience
	seed     uint64
	patience time.Duration // a chain without a block for this long has stopped
	begin    time.Time     // gaps count from then on
	repaired time.Time     // until then the test itself has kept blocks from coming
	caused   int           // resets of the log while the protocol dropped blocks
}

// play runs the event of a cell, and measures what the chain's users see.
func play(s settings, cell Cell) (result Result) {
	kind := cell.kind()
	s.members = []string{kind, kind, kind}
	s.become = s.members
	setup := packagedSetup.with(cell.event.traits...)
	setup.blockTime, setup.column = comparedBlockTime, cell.column
	testbed := &Testbed{settings: s, Setup: setup}
	result.Error = testbed.run(func(c *Cluster) {
		t := &Trial{Cluster: c, Result: &result, audience: c.watchEngines(), seed: cell.event.seed, patience: 30 * time.Second}
		if testbed.batched() && c.safeHead() == 0 && !c.batchesArrive() {
			fail("no first batch has arrived")
		}
		if setup.engineFlags != nil { // an engine that falls back to genesis is no ordinary case
			testbed.await("the engines to save a block", timeLimit, func() bool { return t.audience.head().number > 6 })
		}
		t.measure(cell.event.play)
	})
	if !s.keep {
		testbed.removeData()
	}
	result.Logs = testbed.dir
	return result
}

func (t *Trial) measure(event func(*Trial)) {
	t.testbed.guard = func() {
		if min(time.Since(t.audience.head().seen), time.Since(t.repaired)) > t.patience {
			t.stop()
		}
	}
	t.afterBlock()
	report("the event begins at block %d", t.audience.head().number)
	t.begin = time.Now()
	elections := t.elections()
	failed := catch(func() { event(t) })

	t.Gap = slices.Max(append(t.audience.gaps(t.begin), time.Since(t.audience.head().seen))).Seconds()
	t.Lag = t.lag().Seconds()
	t.Elections = t.elections() - elections
	t.FalseResets = t.resets() - t.caused
	t.Lost = len(t.audit(t.audience.history()).lost)
	if failed != "" && !t.has(opConductor) {
		report("conductorctl status:\n%s", t.status())
	}
	if failed != "" && !t.Stopped {
		fail("%s", failed)
	}
}

// stop ends the event with the result that the chain has stopped.
func (t *Trial) stop() {
	t.Stopped = true
	fail("the chain has stopped")
}

// demand notes a miss, and the event continues. Only conductord fails by it.
func (t *Trial) demand(met bool, format string, arguments ...any) {
	if !met {
		t.Missed = append(t.Missed, fmt.Sprintf(format, arguments...))
		report("  missed: "+format, arguments...)
	}
}

// withCause runs steps during which the protocol drops blocks. Any other reset of the log is a false one.
func (t *Trial) withCause(steps func()) {
	before := t.resets()
	defer func() { t.caused += t.resets() - before }()
	steps()
}

// lag is the time by which the next block is overdue.
func (t *Trial) lag() time.Duration {
	return max(0, time.Since(t.audience.head().due)-t.testbed.blockTime)
}

// afterBlock waits for the same moment of a block's time in all columns, because the gap after a fault depends on it.
func (t *Trial) afterBlock() { t.testbed.awaitMoment(500 * time.Millisecond) }

func (t *Trial) awaitBlocks(count int) {
	begin := time.Now()
	t.testbed.await("new blocks", time.Duration(count+1)*t.patience, func() bool { return len(t.audience.gaps(begin)) >= count })
}

// recovers demands new blocks that are in step with the clock, on a branch that L1 has.
func (t *Trial) recovers() {
	t.awaitBlocks(2)
	t.demand(t.testbed.within(timeLimit, func() bool { return t.lag() == 0 && t.l1.has(t.audience.head().origin) }),
		"the chain is not in step after %v", timeLimit)
}

// settles also demands that every running member has caught up and is healthy.
func (t *Trial) settles() {
	t.recovers()
	height := t.audience.head().number
	t.demand(t.testbed.within(t.patience, func() bool { return t.follows(height) }), "a member stays behind")
}

func (t *Trial) lose(loss Loss, hosts ...*Host) {
	loss.strike(hosts...)
	for _, h := range hosts {
		report("SIGKILL: %s of %s", loss.what, h.id)
	}
}

// stopsUntil is for a stop that no conductor can end safely. conductorctl must name the cause, and the remedy must work.
func (t *Trial) stopsUntil(cause string, remedy func()) {
	const named = 25 * time.Second // conductord first tries what it can do itself
	t.repaired = time.Now().Add(named)
	begin := time.Now()
	if t.testbed.within(t.testbed.unsafeInterval, func() bool { return len(t.audience.gaps(begin)) >= 2 }) {
		t.recovers()
		return
	}
	if !t.has(opConductor) {
		var status string
		t.demand(t.testbed.within(named, func() bool {
			time.Sleep(time.Second)
			status = t.status()
			return strings.Contains(status, cause)
		}), "conductorctl status does not say %q", cause)
		report("conductorctl status:\n%s", status)
	}
	report("the chain has stopped, and the operator applies the remedy")
	t.Remedied, t.repaired = true, time.Now()
	remedy()
	t.repaired = time.Now()
	t.recovers()
}
