// Package double connects the package conductortest with the package conductor, so that neither exports the other's
// needs.
package double

import "context"

// Services stands in for the daemon.
type Services interface {
	// Options returns the values that the test has set, as texts.
	Options() map[string][]string
	// Request returns a Failure, or else the HTTP status and the body. The body of a Call is its result.
	Request(ctx context.Context, verb Verb, endpoint, target, body string) (int, []byte, error)
	Log(line string)
	Set(metric, label string, value float64)
	Add(metric, label string, delta float64)
	Role() uint32
}

// Verb is the kind of a request.
type Verb int

// The values are those of bridge.h.
const (
	Call Verb = iota
	Get
	Post
)

// Failure is a request that has failed. Status is one of the errors of the package conductor, and Object is the
// error object of JSON-RPC.
type Failure struct {
	Status error
	Object []byte
}

func (f Failure) Error() string { return string(f.Object) }

// Attach gives a new value of a registered type its options and services. end cuts it off from them. The package
// conductor sets this function.
var Attach func(plugin any, services Services) (end func(), err error)
