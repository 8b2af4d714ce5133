// Package conductortest runs a health check or an observer in go test, without a daemon.
//
// Give a [Host] the options and the answers of the endpoints, call [Start], and then call the plugin's methods.
package conductortest

import (
	"context"
	"encoding/json"
	"net/http"
	"strings"
	"sync"
	"testing"

	"conductord.invalid/conductor"
	"conductord.invalid/conductor/internal/double"
)

// Host stands in for the daemon. Any goroutine may call its methods, also after [Start].
type Host struct {
	t       testing.TB
	mutex   sync.Mutex
	options map[string][]string
	scripts map[script]reply
	urls    map[string]string
	metrics map[[2]string]float64
	log     []string
	role    conductor.Role
}

type script struct {
	rpc              bool
	endpoint, target string
}

type reply struct {
	status int
	body   []byte
}

// NewHost returns a host whose endpoints are unreachable.
func NewHost(t testing.TB) *Host {
	return &Host{t: t, options: map[string][]string{}, scripts: map[script]reply{}, urls: map[string]string{},
		metrics: map[[2]string]float64{}, role: conductor.Follower}
}

// Start makes the registered plugin T, and calls its Start. It fails the test if an option is unknown, missing or
// invalid. The plugin is stopped when the test ends.
func Start[T any, P interface {
	*T
	Start(context.Context) error
	Stop(context.Context) error
}](h *Host) P {
	h.t.Helper()
	plugin := P(new(T))
	end, err := double.Attach(plugin, services{h})
	if err != nil {
		h.t.Fatal(err)
	}
	h.t.Cleanup(end)
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	if err := plugin.Start(ctx); err != nil {
		h.t.Fatalf("Start: %v", err)
	}
	h.t.Cleanup(func() {
		if err := plugin.Stop(context.Background()); err != nil {
			h.t.Errorf("Stop: %v", err)
		}
	})
	return plugin
}

func (h *Host) locked(f func()) {
	h.mutex.Lock()
	defer h.mutex.Unlock()
	f()
}

// Option sets an option before [Start]. Write each value as a default in a tag, and a secret as itself.
func (h *Host) Option(key string, values ...string) { h.locked(func() { h.options[key] = values }) }

// Answer makes the endpoint respond to a JSON-RPC method with this result, until the next Answer or Fail.
func (h *Host) Answer(endpoint, method string, result any) {
	h.t.Helper()
	h.answer(endpoint, method, map[string]any{"result": result})
}

// Fail makes the endpoint respond to a JSON-RPC method with an error object.
func (h *Host) Fail(endpoint, method string, code int64, message string) {
	h.t.Helper()
	h.answer(endpoint, method, map[string]any{"error": map[string]any{"code": code, "message": message}})
}

func (h *Host) answer(endpoint, method string, response any) {
	h.t.Helper()
	body, err := json.Marshal(response)
	if err != nil {
		h.t.Fatal(err)
	}
	h.locked(func() { h.scripts[script{true, endpoint, method}] = reply{http.StatusOK, body} })
}

// Respond makes the endpoint respond to a GET or a POST of this path.
func (h *Host) Respond(endpoint, path string, status int, body string) {
	h.locked(func() { h.scripts[script{false, endpoint, path}] = reply{status, []byte(body)} })
}

// Endpoint sends the requests that have no scripted answer to a server, such as one of net/http/httptest.
func (h *Host) Endpoint(name, url string) { h.locked(func() { h.urls[name] = url }) }

// SetRole changes the member's role, which is that of a follower at first.
func (h *Host) SetRole(role conductor.Role) { h.locked(func() { h.role = role }) }

// Metric returns the value of a gauge or a counter, or 0. labelValue is empty if the metric has no label.
func (h *Host) Metric(name, labelValue string) (value float64) {
	h.locked(func() { value = h.metrics[[2]string{name, labelValue}] })
	return value
}

// Log returns the plugin's lines. Each has its message, keys and values, with spaces between them.
func (h *Host) Log() (lines string) {
	h.locked(func() { lines = strings.Join(h.log, "") })
	return lines
}
