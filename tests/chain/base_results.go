package main

import (
	"fmt"
	"slices"
	"strings"
)

const baseGapTolerance = comparedBlockTime

var baseExceptions []Exception

// BaseResults holds the results on Base's node. Unlike those of --compare they are not kept, because one run plays them all.
type BaseResults map[BaseCell]*Result

// BaseCell is one event beside one kind of conductor.
type BaseCell struct{ kind, event string }

func (r BaseResults) add(kind string, event Event) *Result {
	result := &Result{}
	r[BaseCell{kind, event.name}] = result
	return result
}

func (r BaseResults) text(kind string, event Event) string {
	result := r[BaseCell{kind, event.name}]
	if result == nil {
		return "not played"
	}
	return fmt.Sprintf("%v / %d", result, result.Stuck)
}

func (r BaseResults) line(event Event) string {
	return fmt.Sprintf("%s %s, %s %s", opConductor, r.text(opConductor, event), conductord, r.text(conductord, event))
}

// faults judges as --compare does, but with its own tolerance and without a second run.
func (r BaseResults) faults(kind string, event Event) []string {
	result, theirs := r[BaseCell{kind, event.name}], r[BaseCell{opConductor, event.name}]
	if result == nil {
		return nil
	}
	faults := result.faults(kind)
	tolerance := toleranceFor(event.name, baseExceptions, baseGapTolerance)
	if theirs != nil && theirs.goesOn() && result.goesOn() && result.Gap > theirs.Gap+tolerance.Seconds() {
		faults = append(faults, fmt.Sprintf("a gap of %.1f s, against op-conductor's %.1f s", result.Gap, theirs.Gap))
	}
	return faults
}

func (r BaseResults) fail(kind string) bool {
	return slices.ContainsFunc(baseEvents(), func(event Event) bool { return len(r.faults(kind, event)) > 0 })
}

// print prints a table as Markdown, and then the faults. It returns whether there are none.
func (r BaseResults) print() bool {
	fmt.Print("\nEach cell: published blocks lost / longest gap in s / lag behind the clock at the end in s / elections / stuck nodes.\n\n",
		"| Event on base-consensus | op-conductor | conductord, op-conductor's variables |\n|---|---|---|\n")
	for _, event := range baseEvents() {
		fmt.Printf("| `%v` | %s | %s |\n", event, r.text(opConductor, event), r.text(conductord, event))
	}
	fmt.Println()
	printExceptions(baseExceptions)
	for _, event := range baseEvents() {
		for _, kind := range comparedOnBase {
			if faults := r.faults(kind, event); len(faults) > 0 {
				fmt.Printf("failed: %v, %s: %s\n", event, kind, strings.Join(faults, "; "))
			}
		}
	}
	return !slices.ContainsFunc(comparedOnBase, r.fail)
}
