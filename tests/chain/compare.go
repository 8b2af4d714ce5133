package main

import (
	"path/filepath"
	"slices"
	"strings"
)

// compare plays the selected cells that have not passed yet, prints the table, and returns whether all of them pass.
func compare(s settings) bool {
	folder := filepath.Join(s.comparison.folder, s.engine)
	var events []Event
	var cells []Cell
	for _, event := range allEvents(s.comparison.seeds) {
		if !slices.ContainsFunc(s.comparison.patterns, event.matches) || event.onlyGeth && s.engine != opGeth {
			continue
		}
		if packagedSetup.with(event.traits...).boosted && !isProgram(s.programs, rollupBoost) {
			report("skipped: %s has no executable %s", s.programs, rollupBoost)
			continue
		}
		events = append(events, event)
		for _, column := range s.comparison.columns {
			if cell := (Cell{folder, column, event}); cell.playable() {
				cells = append(cells, cell)
			}
		}
	}
	if len(cells) == 0 {
		quit(exitSkipped, "skipped: no selected event can be played with these programs and columns")
	}
	if !s.comparison.onlyTable {
		// The second pass waits for the cells that other processes play, and sees the results of op-conductor that came late.
		for _, wait := range []bool{false, true} {
			for _, cell := range cells {
				cell.exclusively(wait, func() { complete(s, cell) })
			}
		}
	}
	printTable(folder, events)
	return printFaults(cells)
}

// complete plays a cell as often as its verdict needs.
func complete(s settings, cell Cell) {
	playAfter := func(earlier []Result) {
		report("== %v", cell)
		result := play(s, cell)
		cell.save(append(earlier, result))
		report("== %v: %s", cell, strings.Join(slices.Concat([]string{result.String()}, cell.verdict().faults, []string{result.Logs}), "; "))
	}
	if verdict := cell.verdict(); !cell.fresh() && (s.comparison.again || len(verdict.faults) > 0 && !verdict.repeat) {
		playAfter(nil)
	}
	if cell.verdict().repeat {
		playAfter(cell.results())
	}
}
