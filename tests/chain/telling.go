package main

import (
	"fmt"
	"time"
)

var began = time.Now()

func say(format string, arguments ...any) {
	fmt.Printf("%6.1f s  %s\n", time.Since(began).Seconds(), fmt.Sprintf(format, arguments...))
}

// failure ends the run at once, because later steps depend on earlier ones.
type failure string

func fail(format string, arguments ...any) { panic(failure(fmt.Sprintf(format, arguments...))) }

// catch returns why `story` did not come to its end, or nothing.
func catch(story func()) (why string) {
	defer func() {
		if thrown := recover(); thrown != nil {
			reason, ours := thrown.(failure)
			if !ours {
				panic(thrown)
			}
			why = string(reason)
		}
	}()
	story()
	return ""
}
