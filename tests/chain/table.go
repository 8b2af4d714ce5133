package main

import (
	"fmt"
	"strings"
)

// printTable prints the kept results of all columns as Markdown.
func printTable(folder string, events []Event) {
	fmt.Print("\nEach cell: published blocks lost / longest gap in s / lag behind the clock at the end in s / elections.\n\n",
		"| Event | op-conductor | conductord, op-conductor's variables | conductord, as in the README |\n|---|---|---|---|\n")
	for _, event := range events {
		fmt.Printf("| `%v` |", event)
		for _, column := range allColumns {
			fmt.Printf(" %s |", Cell{folder, column, event}.text())
		}
		fmt.Println()
	}
	fmt.Println()
	printExceptions(exceptions)
}

func printExceptions(exceptions []Exception) {
	for _, exception := range exceptions {
		fmt.Printf("The gap of `%s` may be longer by %.0f s. %s\n", strings.Join(exception.events, "`, `"), exception.longer.Seconds(),
			exception.reason)
	}
}

func (c Cell) text() string {
	var runs []string
	for _, result := range c.results() {
		runs = append(runs, result.String())
	}
	text := strings.Join(runs, ", then ")
	switch {
	case !c.playable():
		return "lacks the feature"
	case text == "":
		return "not played"
	case len(c.verdict().faults) > 0:
		return text + " **fails**"
	}
	return text
}

// printFaults returns whether there are none.
func printFaults(cells []Cell) bool {
	fmt.Println()
	failed, uncompared := 0, 0
	for _, cell := range cells {
		verdict := cell.verdict()
		if len(verdict.faults) > 0 {
			failed++
			fmt.Printf("failed: %v: %s\n", cell, strings.Join(verdict.faults, "; "))
		} else if verdict.uncompared {
			uncompared++
		}
	}
	fmt.Printf("%d of %d cells pass.\n", len(cells)-failed, len(cells))
	if uncompared > 0 {
		fmt.Printf("The gaps of %d of them are not judged, because op-conductor's results are missing.\n", uncompared)
	}
	return failed == 0
}
