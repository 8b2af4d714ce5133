package main

import (
	"encoding/json"
	"os"
	"strconv"
	"strings"
	"time"
)

// The least that op-node needs to be a sequencer: every fork from the first block on, no deposits, and one
// contract on L1, which holds the signer of the blocks that nodes send to each other.

type object = map[string]any

const (
	// The first account of the mnemonic "test test … junk", a public test key. It signs blocks, batches and the load.
	signer    = "f39fd6e51aad88f6f4ce6ab8827279cfffb92266"
	signerKey = "ac0974bec39a17e36ba4a6b4d238ff944bacb478cbed5efcae784d7bf4f2ff80"

	systemConfig = "0x0000000000000000000000000000000000000903"
	signerSlot   = "0x65a7ed542fb37fe237fdfbdd70b31598523fe5b32879e307bae27a0bd9581c08"
	withdrawals  = "0x4200000000000000000000000000000000000016" // its storage root is in each block

	gasLimit  = 60_000_000 // 14 large transactions: 1.4 MB, twice that as JSON, of which op-conductor takes 5 MB
	l1ChainID = 900
	l2ChainID = 901
)

func word(digits string) string { return "0x" + strings.Repeat("0", 64-len(digits)) + digits }

func forks(more object) object {
	for _, name := range strings.Fields(`homestead eip150 eip155 eip158 byzantium constantinople petersburg istanbul
		muirGlacier berlin london arrowGlacier grayGlacier mergeNetsplit`) {
		more[name+"Block"] = 0
	}
	more["terminalTotalDifficulty"] = 0
	return more
}

func genesisOf(config object, begin int64, extraData string, accounts object) object {
	accounts["0x"+signer] = object{"balance": "0x200000000000000000000000"}
	return object{"config": config, "timestamp": begin, "gasLimit": gasLimit, "difficulty": 0,
		"baseFeePerGas": "0x3b9aca00", "extraData": extraData, "alloc": accounts}
}

func l1Config() object {
	return forks(object{"chainId": l1ChainID, "shanghaiTime": 0, "cancunTime": 0,
		"blobSchedule": object{"cancun": object{"target": 3, "max": 6, "baseFeeUpdateFraction": 3338477}}})
}

func l1Genesis(begin int64) object {
	storeSigner := "0x600035" + "7f" + signerSlot[len("0x"):] + "55" // SSTORE(signerSlot, CALLDATALOAD(0))
	return genesisOf(l1Config(), begin, "0x", object{
		systemConfig: object{"balance": "0x1", "code": storeSigner, "storage": object{signerSlot: word(signer)}}})
}

func eip1559() object {
	return object{"eip1559Elasticity": 6, "eip1559Denominator": 50, "eip1559DenominatorCanyon": 250}
}

func l2Genesis(begin int64) object {
	config := forks(object{"chainId": l2ChainID, "bedrockBlock": 0, "optimism": eip1559()})
	for _, name := range strings.Fields("regolith canyon shanghai ecotone cancun fjord granite holocene isthmus prague") {
		config[name+"Time"] = 0
	}
	return genesisOf(config, begin, "0x00000000fa00000006", object{ // since Holocene: version, EIP-1559 denominator, elasticity
		withdrawals: object{"balance": "0x1", "code": "0x00", "storage": object{word("0"): word("1")}}})
}

func (s Setup) rollupConfig(l1, l2 Block) object {
	config := object{
		"genesis": object{
			"l1":      object{"hash": l1.Hash, "number": 0},
			"l2":      object{"hash": l2.Hash, "number": 0},
			"l2_time": l2.time().Unix(),
			"system_config": object{"batcherAddr": "0x" + signer, "overhead": word("0"),
				"scalar": "0x010000000000000000000000000000000000000000000000000c5fc500000558", "gasLimit": gasLimit,
				"eip1559Params": "0x000000fa00000006", "operatorFeeParams": word("0"), "minBaseFee": 0, "daFootprintGasScalar": 0},
		},
		"block_time": s.blockTime.Seconds(), "max_sequencer_drift": 600, "seq_window_size": s.window, "channel_timeout": 300,
		"l1_chain_id": l1ChainID, "l2_chain_id": l2ChainID, "chain_op_config": eip1559(),
		"batch_inbox_address":       "0xff00000000000000000000000000000000000901",
		"deposit_contract_address":  "0x0000000000000000000000000000000000000902",
		"l1_system_config_address":  systemConfig,
		"protocol_versions_address": "0x0000000000000000000000000000000000000000",
	}
	for _, name := range strings.Fields("regolith canyon delta ecotone fjord granite holocene isthmus") {
		config[name+"_time"] = 0
	}
	return config
}

func (s *Testbed) write(name string, content any) string {
	text, err := json.Marshal(content)
	if err != nil {
		fail("%v", err)
	}
	return s.writeText(name, string(text))
}

func (s *Testbed) writeText(name, text string) string {
	if err := os.WriteFile(s.path(name), []byte(text), 0o644); err != nil {
		fail("%v", err)
	}
	return s.path(name)
}

// Block is a block as an execution engine reports it.
type Block struct {
	Number, Timestamp, Size quantity
	Hash, ParentHash        string
	Transactions            []string
}

func (b Block) time() time.Time { return time.Unix(int64(b.Timestamp), 0) }

// quantity is written as "0x…".
type quantity uint64

func (q *quantity) UnmarshalText(text []byte) error {
	value, err := strconv.ParseUint(string(text), 0, 64)
	*q = quantity(value)
	return err
}
