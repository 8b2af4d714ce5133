package conductor

// #include "bridge.h"
import "C"

import (
	"context"
	"encoding/json"
	"fmt"
	"math"
	"reflect"
	"time"
)

// Endpoint is an option that names a server of the daemon's configuration, such as "node", "execution" or a table
// below "endpoints". The daemon keeps the address, the credentials and the connections.
//
// Any goroutine may send requests. A request ends with its context, or at the endpoint's timeout. If the context
// has no deadline, the request also ends when Stop begins. After the instance has ended, it gives [ErrCancelled].
type Endpoint struct {
	host *host
	name string
}

// Name returns the name of the endpoint, or "" if the option has no value.
func (e Endpoint) Name() string { return e.name }

// Call calls a JSON-RPC method, and decodes its result with encoding/json into the value that result points to. A
// nil result discards it. If the node answers with an error object, the error wraps a [RequestError].
//
// The result null gives [ErrNotFound], so that a missing block is not read as a block of zeros. To accept null,
// pass the address of a pointer, a slice, a map or an interface.
func (e Endpoint) Call(ctx context.Context, result any, method string, params ...any) error {
	encoded, err := json.Marshal(append([]any{}, params...))
	if err != nil {
		return fmt.Errorf("%s: %w", method, err)
	}
	answer, err := e.send(ctx, C.BRIDGE_JSON, method, string(encoded))
	if err != nil {
		return fmt.Errorf("%s: %w", method, err)
	}
	if result == nil {
		return nil
	}
	target := reflect.ValueOf(result)
	if target.Kind() != reflect.Pointer || target.IsNil() {
		return fmt.Errorf("%s: the result needs the address of a variable, not this %T", method, result)
	}
	if string(answer.Body) == "null" && !acceptsNull(target.Elem().Kind()) {
		return fmt.Errorf("%s: %w: the result is null", method, ErrNotFound)
	}
	if err := json.Unmarshal(answer.Body, result); err != nil {
		return fmt.Errorf("%s: %w: %v", method, ErrRemote, err)
	}
	return nil
}

func acceptsNull(kind reflect.Kind) bool {
	return kind == reflect.Pointer || kind == reflect.Slice || kind == reflect.Map || kind == reflect.Interface
}

// Response is the answer to an HTTP request.
type Response struct {
	StatusCode int
	Body       []byte
}

// Get appends path to the endpoint's URL and sends a GET. As in net/http, no HTTP status is an error.
func (e Endpoint) Get(ctx context.Context, path string) (Response, error) {
	return e.send(ctx, C.BRIDGE_GET, path, "")
}

// Post is like [Endpoint.Get], but sends body as JSON in a POST. Pass encoded JSON as a json.RawMessage.
func (e Endpoint) Post(ctx context.Context, path string, body any) (Response, error) {
	encoded, err := json.Marshal(body)
	if err != nil {
		return Response{}, err
	}
	return e.send(ctx, C.BRIDGE_POST, path, string(encoded))
}

// send gives each request a conductor_call of its own. A derived context can thus end it early, and a goroutine
// never holds the daemon's call, which is freed when the method returns.
func (e Endpoint) send(ctx context.Context, verb C.int, target, body string) (Response, error) {
	if e.name == "" {
		return Response{}, fmt.Errorf("%w: the option names no endpoint", ErrBadConfig)
	}
	if err := ctx.Err(); err != nil {
		return Response{}, statusOf(err)
	}
	if e.host.isDouble() {
		return e.sendToDouble(ctx, verb, target, body)
	}
	left, stopping := time.Duration(math.MaxInt64), e.host.stopping.Done()
	if deadline, ok := ctx.Deadline(); ok {
		left, stopping = time.Until(deadline), nil
	}
	cancel, err := C.eventfd(0, C.EFD_CLOEXEC|C.EFD_NONBLOCK)
	if cancel < 0 {
		return Response{}, fmt.Errorf("%w: eventfd: %v", ErrUnreachable, err)
	}
	answered := make(chan struct{})
	watched := make(chan struct{})
	go func() {
		defer close(watched)
		select {
		case <-answered:
		case <-ctx.Done():
		case <-stopping:
		case <-e.host.closing:
		}
		C.eventfd_write(cancel, 1)
	}()
	defer func() {
		close(answered)
		<-watched
		C.close(cancel)
	}()

	var reply C.bridge_reply
	if !e.host.use(func(raw *C.conductor_host) {
		reply = C.bridge_request(raw, verb, cancel, C.int64_t(left), borrow(e.name), borrow(target), borrow(body))
	}) {
		return Response{}, fmt.Errorf("%w: the instance has ended", ErrCancelled)
	}
	answer := take(&reply.body)
	switch {
	case reply.status >= 0:
		return Response{int(reply.http_status), answer}, nil
	case ctx.Err() != nil:
		// The daemon sees only the descriptor, so it cannot tell a deadline from a cancellation.
		return Response{}, statusOf(ctx.Err())
	}
	return Response{}, requestError(status(reply.status), answer)
}
