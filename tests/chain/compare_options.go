package main

import (
	"flag"
	"fmt"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
)

// The columns of the comparison.
const (
	columnBaseline = opConductor
	columnDropIn   = "drop-in" // conductord with only op-conductor's variables
	columnReadme   = "readme"  // conductord with what the README tells a user to set
)

var allColumns = []string{columnBaseline, columnDropIn, columnReadme}

// Comparison holds --compare and its options.
type Comparison struct {
	wanted, again, onlyTable bool
	folder                   string
	columns, patterns        []string
	seeds                    []uint64
}

func (c *Comparison) declareOptions() {
	c.columns, c.patterns, c.seeds = allColumns, []string{"*"}, []uint64{1, 2, 3}
	flag.BoolVar(&c.wanted, "compare", false, "play the same events on op-conductor and conductord, and print a table")
	flag.BoolVar(&c.again, "again", false, "with --compare: also repeat the events that have passed")
	flag.BoolVar(&c.onlyTable, "table", false, "with --compare: play nothing, and judge the kept results")
	flag.StringVar(&c.folder, "results", "build/chain/results", "with --compare: the folder of the kept results")
	listOption("column", "with --compare: some of "+strings.Join(allColumns, ","), &c.columns, func(name string) (string, bool) {
		return name, slices.Contains(allColumns, name)
	})
	events := allEvents([]uint64{0})
	listOption("event", fmt.Sprint("with --compare: names or patterns such as 'reorg-*', from ", events), &c.patterns,
		func(pattern string) (string, bool) {
			return pattern, slices.ContainsFunc(events, func(e Event) bool { return e.matches(pattern) })
		})
	listOption("seed", "with --compare: the seeds of the storm, from 1 on; default 1,2,3", &c.seeds, func(digits string) (uint64, bool) {
		seed, err := strconv.ParseUint(digits, 10, 64)
		return seed, err == nil && seed > 0
	})
}

// listOption declares an option whose values have commas between them.
func listOption[T any](name, usage string, list *[]T, parse func(string) (T, bool)) {
	flag.Func(name, usage, func(text string) error {
		*list = nil
		for item := range strings.SplitSeq(text, ",") {
			value, valid := parse(item)
			if !valid {
				return fmt.Errorf("%q names no %s", item, name)
			}
			*list = append(*list, value)
		}
		return nil
	})
}

func (c *Comparison) checkOptions() {
	if c.wanted {
		exclude("--compare", "only", "only-restarts", "only-overrides", "members", "become", "restarts", "locked")
	} else {
		exclude("a run without --compare", "again", "table", "results", "column", "event", "seed")
	}
}

func (e Event) matches(pattern string) bool {
	matches, _ := filepath.Match(pattern, e.name)
	return matches
}
