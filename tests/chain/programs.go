package main

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
)

const programsVariable = "CONDUCTOR_PROGRAMS"

// Exit codes. Test drivers count 77 as "skipped".
const (
	exitUsage   = 2
	exitSkipped = 77
)

func quit(code int, format string, arguments ...any) {
	fmt.Fprintf(os.Stderr, "chain: "+format+"\n", arguments...)
	os.Exit(code)
}

func isProgram(folder, name string) bool {
	info, err := os.Stat(filepath.Join(folder, name))
	return err == nil && info.Mode().IsRegular() && info.Mode()&0o111 != 0
}

// programsFolder returns the absolute path of the folder that the option or else the variable names. It ends the
// process if neither names one, or if the folder lacks that node or another program.
func programsFolder(option, node string) string {
	origin, folder := "--programs", option
	if folder == "" {
		origin, folder = programsVariable, os.Getenv(programsVariable)
	}
	if folder == "" {
		quit(exitSkipped, "skipped: name a folder with op-node, op-geth, op-batcher and op-conductor, with --programs DIR or %s. "+
			"tests/chain/README.md lists the versions that were tried", programsVariable)
	}
	if info, err := os.Stat(folder); err != nil || !info.IsDir() {
		quit(exitUsage, "%s: %s is not a folder", origin, folder)
	}
	var missing []string
	for _, name := range []string{node, opGeth, opBatcher, opConductor} {
		if !isProgram(folder, name) {
			missing = append(missing, name)
		}
	}
	if len(missing) > 0 {
		quit(exitUsage, "%s: %s has no executable %s", origin, folder, strings.Join(missing, ", "))
	}
	absolute, err := filepath.Abs(folder)
	if err != nil {
		quit(exitUsage, "%s: %v", origin, err)
	}
	return absolute
}

// chooseEngine prefers op-reth, because op-geth is out of support.
func chooseEngine(option, folder string) string {
	switch {
	case option == "" && isProgram(folder, opReth):
		return opReth
	case option == "":
		return opGeth
	case option != opGeth && option != opReth:
		quit(exitUsage, "--engine wants %s or %s", opGeth, opReth)
	case !isProgram(folder, option):
		quit(exitUsage, "--engine: %s has no executable %s", folder, option)
	}
	return option
}
