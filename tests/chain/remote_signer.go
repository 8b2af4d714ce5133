package main

import (
	"cmp"
	"encoding/hex"
	"encoding/json"
	"math/big"
	"net/http"
	"sync/atomic"

	"github.com/decred/dcrd/dcrec/secp256k1/v4"
	"github.com/decred/dcrd/dcrec/secp256k1/v4/ecdsa"
	"golang.org/x/crypto/sha3"
)

// RemoteSigner signs the gossip of one op-node, with the JSON-RPC methods of op-signer.
type RemoteSigner struct {
	url     string
	expired atomic.Bool // it answers each request for a signature with an error
}

// BlockToSign is the parameter of opsigner_signBlockPayload.
type BlockToSign struct {
	Domain      [32]byte
	ChainID     big.Int
	PayloadHash []byte
}

func (s *Testbed) startSigner() *RemoteSigner {
	remote := &RemoteSigner{}
	remote.url = s.serve(remote)
	return remote
}

// signerArguments returns the flags that tell op-node how to sign its blocks.
func (h *Host) signerArguments() []string {
	if h.signer == nil {
		return []string{"--p2p.sequencer.key=" + cmp.Or(h.key, signerKey)}
	}
	return []string{"--signer.endpoint=" + h.signer.url, "--signer.address=0x" + signer, "--signer.tls.enabled=false"}
}

func (r *RemoteSigner) ServeHTTP(out http.ResponseWriter, in *http.Request) {
	var request struct {
		ID     json.RawMessage
		Method string
		Params []BlockToSign
	}
	if err := json.NewDecoder(in.Body).Decode(&request); err != nil {
		http.Error(out, err.Error(), http.StatusBadRequest)
		return
	}
	response := object{"jsonrpc": "2.0", "id": request.ID}
	switch {
	case request.Method == "health_status":
		response["result"] = "test"
	case request.Method != "opsigner_signBlockPayload" || len(request.Params) != 1:
		response["error"] = object{"code": -32601, "message": "unknown method"}
	case r.expired.Load():
		response["error"] = object{"code": -32000, "message": "the credentials have expired"}
	default:
		response["result"] = request.Params[0].signature()
	}
	out.Header().Set("Content-Type", "application/json")
	_ = json.NewEncoder(out).Encode(response)
}

// signature returns r, s and the recovery id, in hexadecimal.
func (b *BlockToSign) signature() string {
	hash := sha3.NewLegacyKeccak256()
	hash.Write(b.Domain[:])
	hash.Write(b.ChainID.FillBytes(make([]byte, 32)))
	hash.Write(b.PayloadHash)
	secret, _ := hex.DecodeString(signerKey)
	compact := ecdsa.SignCompact(secp256k1.PrivKeyFromBytes(secret), hash.Sum(nil), false) // begins with 27 + the recovery id
	return "0x" + hex.EncodeToString(append(compact[1:], compact[0]-27))
}
