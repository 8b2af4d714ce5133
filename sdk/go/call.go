package conductor

// #include "bridge.h"
import "C"

import (
	"context"
	"fmt"
	"runtime"
	"strings"
	"time"
)

// A call must return within 50 ms after its cancellation. Asking at this interval needs no further thread, and
// also works for a call without a descriptor.
const cancellationInterval = 5 * time.Millisecond

// The daemon discards a result that comes after the call's deadline. So the context ends earlier, as the requests of an
// endpoint do, and a check can still report that its server does not respond.
const longestMargin = 50 * time.Millisecond

// run runs method in a goroutine, while the daemon's thread watches for the cancellation. Only that thread touches
// call, as the interface demands for its sink.
func (h *host) run(name string, call *C.conductor_call, method func(context.Context) error) C.conductor_status {
	left := time.Duration(C.bridge_time_left(call))
	margin := left / 10
	if margin > longestMargin {
		margin = longestMargin
	}
	ctx, cancel := context.WithTimeout(context.Background(), left-margin)
	defer cancel()

	result, why := status(C.CONDUCTOR_INTERNAL), ""
	done := make(chan struct{})
	go func() {
		defer close(done)
		returned := false // recover alone cannot tell a return from panic(nil) or runtime.Goexit
		defer func() {
			if value := recover(); !returned {
				why = h.logPanic(name, value)
			}
		}()
		if err := method(ctx); err != nil {
			result, why = statusOf(err), err.Error()
		} else {
			result = C.CONDUCTOR_OK
		}
		returned = true
	}()

	ticker := time.NewTicker(cancellationInterval)
	defer ticker.Stop()
	for {
		select {
		case <-done:
			C.bridge_write(&call.error, borrow(why))
			return C.conductor_status(result)
		case <-ticker.C:
			// A late call also counts as cancelled, but its context must report the deadline.
			if C.bridge_cancelled(call) != 0 && C.bridge_time_left(call) > 0 {
				cancel()
			}
		}
	}
}

// logPanic must be called by the deferred function, while the stack still has the frames of the panic. It returns
// the error text. The log takes one line and cuts it at 4 KiB, so the trace is compact and begins at the panic.
func (h *host) logPanic(name string, value any) string {
	var callers [64]uintptr
	const ownFrames = 3 // Callers, logPanic and the deferred function
	frames := runtime.CallersFrames(callers[:runtime.Callers(ownFrames, callers[:])])
	var trace []string
	for more := true; more; {
		var frame runtime.Frame
		if frame, more = frames.Next(); !strings.HasPrefix(frame.Function, "runtime.") {
			trace = append(trace, fmt.Sprintf("%s (%s:%d)", frame.Function, frame.File, frame.Line))
		}
	}
	why := fmt.Sprintf("panic in %s: %.500s", name, fmt.Sprint(value))
	h.log(LevelError, why, "trace", strings.Join(trace, " < "))
	for _, frame := range trace {
		if strings.HasPrefix(frame, "main.") {
			return why + ", at " + frame
		}
	}
	return why
}
