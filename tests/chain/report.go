package main

import (
	"fmt"
	"time"
)

var began = time.Now()

func report(format string, arguments ...any) {
	fmt.Printf("%6.1f s  %s\n", time.Since(began).Seconds(), fmt.Sprintf(format, arguments...))
}

// failure ends the run at once, because later steps depend on earlier ones.
type failure string

func fail(format string, arguments ...any) { panic(failure(fmt.Sprintf(format, arguments...))) }

// catch returns the failure of `steps`, or an empty string.
func catch(steps func()) (why string) {
	defer func() {
		if thrown := recover(); thrown != nil {
			reason, isFailure := thrown.(failure)
			if !isFailure {
				panic(thrown)
			}
			why = string(reason)
		}
	}()
	steps()
	return ""
}
