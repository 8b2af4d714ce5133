package conductortest

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"net/http"
	"strings"

	"conductord.invalid/conductor"
	"conductord.invalid/conductor/internal/double"
)

// services is the side of a Host that the plugin sees.
type services struct{ h *Host }

func (s services) Options() map[string][]string {
	options := map[string][]string{}
	s.h.locked(func() {
		maps.Copy(options, s.h.options)
	})
	return options
}

func (s services) Log(line string) { s.h.locked(func() { s.h.log = append(s.h.log, line) }) }

func (s services) Set(metric, label string, value float64) {
	s.h.locked(func() { s.h.metrics[[2]string{metric, label}] = value })
}

func (s services) Add(metric, label string, delta float64) {
	s.h.locked(func() { s.h.metrics[[2]string{metric, label}] += delta })
}

func (s services) Role() (role uint32) {
	s.h.locked(func() { role = uint32(s.h.role) })
	return role
}

func (s services) Request(ctx context.Context, verb double.Verb, endpoint, target, body string) (int, []byte, error) {
	var answer reply
	var scripted bool
	var url string
	s.h.locked(func() {
		answer, scripted = s.h.scripts[script{verb == double.Call, endpoint, target}]
		url = s.h.urls[endpoint]
	})
	var err error
	switch {
	case scripted:
	case url == "":
		err = fmt.Errorf("the test has no answer of %s for %q", endpoint, target)
	case verb == double.Get:
		answer, err = send(ctx, http.MethodGet, url+target, "")
	case verb == double.Post:
		answer, err = send(ctx, http.MethodPost, url+target, body)
	default:
		method, _ := json.Marshal(target)
		answer, err = send(ctx, http.MethodPost, url, fmt.Sprintf(`{"jsonrpc":"2.0","id":1,"method":%s,"params":%s}`, method, body))
	}
	if err != nil {
		return 0, nil, failure(conductor.ErrUnreachable, err.Error(), 0)
	}
	if verb != double.Call {
		return answer.status, answer.body, nil
	}
	result, err := resultOf(answer)
	return 0, result, err
}

func send(ctx context.Context, method, url, body string) (reply, error) {
	request, err := http.NewRequestWithContext(ctx, method, url, strings.NewReader(body))
	if err != nil {
		return reply{}, err
	}
	request.Header.Set("Content-Type", "application/json")
	response, err := http.DefaultTransport.RoundTrip(request) // the daemon follows no redirect
	if err != nil {
		return reply{}, err
	}
	defer response.Body.Close()
	content, err := io.ReadAll(response.Body)
	return reply{response.StatusCode, content}, err
}

// resultOf gives the statuses that the daemon gives.
func resultOf(answer reply) ([]byte, error) {
	if answer.status/100 != 2 {
		return nil, failure(conductor.ErrRemote, fmt.Sprintf("HTTP status %d", answer.status), answer.status)
	}
	var response struct{ Result, Error json.RawMessage }
	_ = json.Unmarshal(answer.body, &response) // an invalid body has neither member
	if len(response.Error) > 0 && string(response.Error) != "null" {
		return nil, double.Failure{Status: conductor.ErrRemote, Object: response.Error}
	}
	if len(response.Result) == 0 {
		return nil, failure(conductor.ErrRemote, "the response is not JSON-RPC", answer.status)
	}
	return response.Result, nil
}

func failure(status error, message string, httpStatus int) error {
	object, _ := json.Marshal(map[string]any{"message": message, "http": httpStatus})
	return double.Failure{Status: status, Object: object}
}
