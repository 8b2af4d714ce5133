package main

import (
	"bytes"
	"encoding/hex"
	"math/big"

	"github.com/decred/dcrd/dcrec/secp256k1/v4"
	"github.com/decred/dcrd/dcrec/secp256k1/v4/ecdsa"
	"golang.org/x/crypto/sha3"
)

// transaction is one of the signer's to itself, with so many bytes in it, signed for L2: as a node takes it.
func transaction(nonce uint64, size int) string {
	const gas, gasOfByte = 21_000, 40 // more than they can come to
	return signed(l2ChainID, nonce, gas+gasOfByte*uint64(size), "0x"+signer, bytes.Repeat([]byte{0xda}, size))
}

func signed(chainID, nonce, gas uint64, to string, data []byte) string {
	const price = 100_000_000_000
	account, _ := hex.DecodeString(to[len("0x"):])
	content := [][]byte{number(nonce), number(price), number(gas), account, nil, data}

	hash := sha3.NewLegacyKeccak256()
	hash.Write(list(append(content, number(chainID), nil, nil)...)) // EIP-155
	secret, _ := hex.DecodeString(signerKey)
	signature := ecdsa.SignCompact(secp256k1.PrivKeyFromBytes(secret), hash.Sum(nil), false)
	v := uint64(signature[0]) - 27 + 35 + 2*chainID
	r, s := new(big.Int).SetBytes(signature[1:33]), new(big.Int).SetBytes(signature[33:])
	return "0x" + hex.EncodeToString(list(append(content[:6], number(v), r.Bytes(), s.Bytes())...))
}

func transactionHash(text string) string {
	raw, _ := hex.DecodeString(text[len("0x"):])
	hash := sha3.NewLegacyKeccak256()
	hash.Write(raw)
	return "0x" + hex.EncodeToString(hash.Sum(nil))
}

func number(value uint64) []byte { return new(big.Int).SetUint64(value).Bytes() }

// list is the RLP of strings.
func list(items ...[]byte) []byte {
	body := []byte{}
	for _, item := range items {
		if len(item) != 1 || item[0] >= 0x80 {
			body = append(body, header(0x80, len(item))...)
		}
		body = append(body, item...)
	}
	return append(header(0xc0, len(body)), body...)
}

func header(kind byte, length int) []byte {
	if length < 56 {
		return []byte{kind + byte(length)}
	}
	size := number(uint64(length))
	return append([]byte{kind + 55 + byte(len(size))}, size...)
}
