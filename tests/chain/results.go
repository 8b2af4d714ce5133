package main

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"syscall"
)

// Result is the outcome of one trial.
type Result struct {
	Lost        int     // published blocks that were replaced, although the protocol has not dropped them
	Gap, Lag    float64 // in seconds
	Elections   int
	FalseResets int
	Stuck       int // nodes that kept offering a refused block; only counted on Base's node
	Stopped     bool
	Remedied    bool     // the chain stood until the operator acted
	Missed      []string // demands of the event
	Error       string   // why the event could not be played to its end
	Logs        string   // the run's folder
}

func (r Result) goesOn() bool { return r.Error == "" && !r.Stopped && !r.Remedied }

func (r Result) String() string {
	gap := fmt.Sprintf("%.1f", r.Gap)
	switch {
	case r.Error != "":
		return "not completed"
	case r.Stopped:
		gap = "stops"
	case r.Remedied:
		gap = "stops until the remedy"
	}
	return fmt.Sprintf("%d / %s / %.0f / %d", r.Lost, gap, r.Lag, r.Elections)
}

// Cell is one event in one column. Its file has one result, or two if the first had too long a gap.
type Cell struct {
	folder, column string
	event          Event
}

func (c Cell) String() string { return fmt.Sprintf("%v, %s", c.event, c.column) }

// kind names the conductors of the cell's column.
func (c Cell) kind() string {
	if c.column == columnBaseline {
		return opConductor
	}
	return conductord
}

func (c Cell) path() string { return filepath.Join(c.folder, c.column, c.event.String()+".json") }

func (c Cell) playable() bool { return c.column != columnBaseline || !c.event.onlyOurs }

// results takes a damaged file for a missing one, so that the event is played again.
func (c Cell) results() (results []Result) {
	text, err := os.ReadFile(c.path())
	if err != nil || json.Unmarshal(text, &results) != nil {
		return nil
	}
	return results
}

// save replaces the file in one step, because other processes read it.
func (c Cell) save(results []Result) {
	text, _ := json.MarshalIndent(results, "", "  ")
	err := os.WriteFile(c.path()+".new", text, 0o644)
	if err == nil {
		err = os.Rename(c.path()+".new", c.path())
	}
	if err != nil {
		quit(exitUsage, "--results: %v", err)
	}
}

// fresh returns whether any process has played the cell since this one began.
func (c Cell) fresh() bool {
	info, err := os.Stat(c.path())
	return err == nil && info.ModTime().After(began)
}

// exclusively runs the action while no other process plays the cell. If one does, it either waits or does nothing.
func (c Cell) exclusively(wait bool, action func()) {
	_ = os.MkdirAll(filepath.Dir(c.path()), 0o755) // the next call reports a failure
	lock, err := os.Create(c.path() + ".lock")
	if err != nil {
		quit(exitUsage, "--results: %v", err)
	}
	defer lock.Close()
	how := syscall.LOCK_EX
	if !wait {
		how |= syscall.LOCK_NB
	}
	if syscall.Flock(int(lock.Fd()), how) == nil {
		action()
	}
}
