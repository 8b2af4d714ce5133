package main

import (
	"bytes"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"time"
)

// storeBesideHead gives this host's op-geth the newer blocks of another engine without a fork choice. A kill often leaves it in that state.
func (h *Host) storeBesideHead(from *Host) {
	head := h.height()
	// This drops the blocks whose state was lost, because op-geth executes none on top of them. Without such blocks it fails.
	_, _ = try[any](timeLimit, h.engineURL(), "debug_setHead", fmt.Sprintf("%#x", head))
	for number := head + 1; number <= from.height(); number++ {
		tag := fmt.Sprintf("%#x", number)
		payload := mustCall[map[string]any](from.engineURL(), "eth_getBlockByNumber", tag, false)
		transactions := []string{}
		for _, hash := range payload["transactions"].([]any) {
			transactions = append(transactions, mustCall[string](from.engineURL(), "eth_getRawTransactionByHash", hash))
		}
		payload["transactions"] = transactions
		for name, source := range map[string]string{"feeRecipient": "miner", "prevRandao": "mixHash", "blockNumber": "number", "blockHash": "hash"} {
			payload[name] = payload[source]
		}
		answer := h.callEngineAPI("engine_newPayloadV4", payload, []string{}, payload["parentBeaconBlockRoot"], []string{})
		if !bytes.Contains(answer, []byte(`"VALID"`)) || h.height() != head {
			fail("the engine of %s has not stored block %d beside its head %d: %s", h.id, number, head, answer)
		}
	}
	file := h.testbed.path("beside-head.rlp")
	mustCall[any](from.engineURL(), "admin_exportChain", file, head+1)
	if mustCall[any](h.engineURL(), "admin_importChain", file); h.height() != head {
		fail("a plain import has moved the head, so the step would prove nothing")
	}
	report("  its engine has the blocks up to %d, but its head is block %d", from.height(), head)
}

// callEngineAPI returns the whole response.
func (h *Host) callEngineAPI(method string, params ...any) []byte {
	encode := base64.RawURLEncoding.EncodeToString
	claims := encode([]byte(`{"alg":"HS256","typ":"JWT"}`)) + "." + encode(fmt.Appendf(nil, `{"iat":%d}`, time.Now().Unix()))
	signature := hmac.New(sha256.New, bytes.Repeat([]byte{0x11}, 32))
	signature.Write([]byte(claims))
	body, _ := json.Marshal(map[string]any{"jsonrpc": "2.0", "id": 1, "method": method, "params": params})
	request, _ := http.NewRequest(http.MethodPost, url(h.engineAuth), bytes.NewReader(body))
	request.Header.Set("Content-Type", "application/json")
	request.Header.Set("Authorization", "Bearer "+claims+"."+encode(signature.Sum(nil)))
	response, err := (&http.Client{Timeout: 30 * time.Second, Transport: transport}).Do(request)
	if err != nil {
		fail("%s: %v", method, err)
	}
	defer response.Body.Close()
	answer, _ := io.ReadAll(response.Body)
	return answer
}
