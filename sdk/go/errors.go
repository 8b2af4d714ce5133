package conductor

// #include "bridge.h"
import "C"

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
)

// The statuses of the plugin interface. An error of an [Endpoint] wraps one of them; test for it with errors.Is. A
// method chooses its status by wrapping one with %w. Every other error counts as ErrInternal.
var (
	ErrBadConfig   error = status(C.CONDUCTOR_BAD_CONFIG)   // an operator must change something
	ErrUnsupported error = status(C.CONDUCTOR_UNSUPPORTED)  // the plugin, daemon or node cannot do it
	ErrTimedOut    error = status(C.CONDUCTOR_TIMED_OUT)    // also matches context.DeadlineExceeded
	ErrCancelled   error = status(C.CONDUCTOR_CANCELLED)    // also matches context.Canceled
	ErrUnreachable error = status(C.CONDUCTOR_UNREACHABLE)  // there was no response
	ErrRemote      error = status(C.CONDUCTOR_REMOTE_ERROR) // an error or invalid response; a retry may succeed
	ErrInternal    error = status(C.CONDUCTOR_INTERNAL)     // a fault of the plugin or the daemon
	ErrTruncated   error = status(C.CONDUCTOR_TRUNCATED)    // a text did not fit
	ErrRefused     error = status(C.CONDUCTOR_REFUSED)      // rejected; a retry would fail too
	ErrNotFound    error = status(C.CONDUCTOR_NOT_FOUND)    // there is no such value
)

// ErrSkipped tells the daemon that an observer does not select this event. If the event is about a problem, another
// member then posts it. From any other method than Observe it counts as ErrInternal.
var ErrSkipped = errors.New("the event is not selected")

type status int32

var statusTexts = map[status]string{
	C.CONDUCTOR_BAD_CONFIG:   "bad configuration",
	C.CONDUCTOR_UNSUPPORTED:  "unsupported",
	C.CONDUCTOR_TIMED_OUT:    "timed out",
	C.CONDUCTOR_CANCELLED:    "cancelled",
	C.CONDUCTOR_UNREACHABLE:  "unreachable",
	C.CONDUCTOR_REMOTE_ERROR: "remote error",
	C.CONDUCTOR_INTERNAL:     "internal error",
	C.CONDUCTOR_TRUNCATED:    "truncated",
	C.CONDUCTOR_REFUSED:      "refused",
	C.CONDUCTOR_NOT_FOUND:    "not found",
}

func (s status) Error() string {
	if known, ok := statusTexts[s]; ok {
		return known
	}
	return fmt.Sprintf("status %d", int32(s))
}

func (s status) Is(target error) bool {
	return s == C.CONDUCTOR_TIMED_OUT && target == context.DeadlineExceeded ||
		s == C.CONDUCTOR_CANCELLED && target == context.Canceled
}

func statusOf(err error) status {
	var wrapped status
	switch {
	case errors.As(err, &wrapped) && wrapped < 0:
		return wrapped
	case errors.Is(err, context.DeadlineExceeded):
		return C.CONDUCTOR_TIMED_OUT
	case errors.Is(err, context.Canceled):
		return C.CONDUCTOR_CANCELLED
	}
	return C.CONDUCTOR_INTERNAL
}

// RequestError is the error object of a node, or the daemon's report of a request that failed.
type RequestError struct {
	Message string
	Code    int64           // of JSON-RPC, or 0
	Data    json.RawMessage // of JSON-RPC, or nil
	HTTP    int             // the HTTP status, or 0
	status  status
}

func (e *RequestError) Error() string { return e.Message }

// Unwrap returns the status, such as [ErrUnreachable].
func (e *RequestError) Unwrap() error { return e.status }

func requestError(s status, object []byte) error {
	failure := &RequestError{status: s}
	// A malformed object must not hide the status.
	if _ = json.Unmarshal(object, failure); failure.Message == "" {
		failure.Message = s.Error()
	}
	return failure
}
