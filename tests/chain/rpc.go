package main

import (
	"bytes"
	"encoding/json"
	"errors"
	"net/http"
	"time"
)

// transport asks for no compression, which is slow in an unoptimised engine.
var transport = &http.Transport{DisableCompression: true, MaxIdleConnsPerHost: 8, IdleConnTimeout: 20 * time.Second}

// try is one JSON-RPC call.
func try[T any](limit time.Duration, url, method string, params ...any) (T, error) {
	var answer struct {
		Result T
		Error  *struct{ Message string }
	}
	if params == nil {
		params = []any{}
	}
	request, err := json.Marshal(map[string]any{"jsonrpc": "2.0", "id": 1, "method": method, "params": params})
	if err != nil {
		return answer.Result, err
	}
	client := http.Client{Timeout: limit, Transport: transport}
	response, err := client.Post(url, "application/json", bytes.NewReader(request))
	if err != nil {
		return answer.Result, err
	}
	defer response.Body.Close()
	if err := json.NewDecoder(response.Body).Decode(&answer); err != nil {
		return answer.Result, err
	}
	if answer.Error != nil {
		return answer.Result, errors.New(answer.Error.Message)
	}
	return answer.Result, nil
}

// mustCall is a call that has to succeed; adding a member may take 25 s.
func mustCall[T any](url, method string, params ...any) T {
	result, err := try[T](30*time.Second, url, method, params...)
	if err != nil {
		fail("%s at %s: %v", method, url, err)
	}
	return result
}

// returnsTrue is true if the call succeeds and returns true.
func returnsTrue(url, method string) bool {
	yes, err := try[bool](time.Second, url, method)
	return err == nil && yes
}

// answers: whether there is an answer that is no error.
func answers(url, method string) bool {
	_, err := try[any](time.Second, url, method)
	return err == nil
}
