package main

import (
	"encoding/binary"
	"encoding/hex"
	"encoding/json"
	"net/http"
)

// The two forms in which a node offers a block to its conductor.

func readJSONCommit(e Exchange) (commit Commit, valid bool) {
	var asked struct {
		Params []struct {
			ExecutionPayload struct {
				BlockNumber           quantity
				BlockHash, ParentHash string
				Transactions          []string
			}
		}
	}
	var reply struct{ Error any }
	if json.Unmarshal(e.response, &reply) != nil || json.Unmarshal(e.request, &asked) != nil {
		return Commit{}, false
	}
	block := asked.Params[0].ExecutionPayload
	return Commit{Header: Header{number: uint64(block.BlockNumber), hash: block.BlockHash, parent: block.ParentHash,
		origin: originOf(block.Transactions[0])}, acknowledged: reply.Error == nil}, true
}

const binaryCommitPath = "/commit-unsafe-payload"

// readBinaryCommit reads the root of the parent beacon block and, behind it, a payload of Isthmus in SSZ.
func readBinaryCommit(e Exchange) (commit Commit, valid bool) {
	const hashSize, numberAt, hashAt, transactionsAt, withdrawalsAt, fixedSize = 32, 404, 472, 504, 508, 560 // in bytes
	if len(e.request) < hashSize+fixedSize {
		return Commit{}, false
	}
	payload, offset := e.request[hashSize:], binary.LittleEndian.Uint32
	hash := func(at int) string { return "0x" + hex.EncodeToString(payload[at:][:hashSize]) }

	list := payload[offset(payload[transactionsAt:]):offset(payload[withdrawalsAt:])]
	deposit := list[offset(list):]
	if offset(list) > 4 { // the list begins with an offset of four bytes for each transaction
		deposit = list[offset(list):offset(list[4:])]
	}
	return Commit{Header: Header{number: binary.LittleEndian.Uint64(payload[numberAt:]), hash: hash(hashAt), parent: hash(0),
		origin: originOf(hex.EncodeToString(deposit))}, acknowledged: e.status == http.StatusOK}, true
}
