package main

import (
	"fmt"
	"slices"
	"time"
)

const (
	comparedBlockTime = 2 * time.Second // the packaged limits are meant for it
	gapTolerance      = 2 * comparedBlockTime
)

// Exception allows conductord a longer gap than op-conductor's. README.md must give the same reason.
type Exception struct {
	events []string
	longer time.Duration // in place of the usual tolerance
	reason string
}

var exceptions []Exception

func toleranceFor(event string, exceptions []Exception, usual time.Duration) time.Duration {
	for _, exception := range exceptions {
		if slices.Contains(exception.events, event) {
			return exception.longer
		}
	}
	return usual
}

// faults are those that need no comparison. That kind of conductor has had the result.
func (r Result) faults(kind string) (faults []string) {
	if r.Error != "" {
		faults = append(faults, r.Error)
	}
	if kind == opConductor {
		return faults
	}
	if r.Lost > 0 {
		faults = append(faults, fmt.Sprintf("%d published blocks lost", r.Lost))
	}
	if r.FalseResets > 0 {
		faults = append(faults, fmt.Sprintf("%d resets of the log without a cause", r.FalseResets))
	}
	if r.Stopped { // also if op-conductor stops: every event leaves a way to continue
		faults = append(faults, "the chain has stopped")
	}
	return append(faults, r.Missed...)
}

// Verdict is the state of a cell. It is never stored, because op-conductor's result may come later or change.
type Verdict struct {
	faults     []string
	repeat     bool // the only fault is a longer gap, which a busy machine can cause once
	uncompared bool // op-conductor's result is missing
}

func (c Cell) verdict() (v Verdict) {
	results := c.results()
	if len(results) == 0 {
		return Verdict{faults: []string{"not played"}}
	}
	result := results[len(results)-1]
	faultIf := func(is bool, format string, arguments ...any) {
		if is {
			v.faults = append(v.faults, fmt.Sprintf(format, arguments...))
		}
	}
	v.faults = result.faults(c.kind())
	if c.column == columnBaseline {
		return v
	}

	baseline := Cell{c.folder, columnBaseline, c.event}
	theirs := baseline.results()
	v.uncompared = baseline.playable() && len(baseline.verdict().faults) > 0
	if len(v.faults) > 0 || len(theirs) == 0 || !theirs[0].goesOn() {
		return v
	}
	faultIf(result.Remedied, "the chain needs the operator, but not with op-conductor")
	longer := result.goesOn() && result.Gap > theirs[0].Gap+toleranceFor(c.event.name, exceptions, gapTolerance).Seconds()
	faultIf(longer, "a gap of %.1f s in run %d, against op-conductor's %.1f s", result.Gap, len(results), theirs[0].Gap)
	v.repeat = longer && len(results) == 1
	return v
}
