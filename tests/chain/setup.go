package main

import (
	"cmp"
	"net/http/httptest"
	"slices"
	"time"
)

// Setup is what differs between the chains of one run.
type Setup struct {
	blockTime      time.Duration
	l1Period       time.Duration
	window         int                 // the sequencing window, in L1 blocks
	standbyFlags   []string            // further flags of every op-node but the first
	engineFlags    map[string][]string // further flags, by engine
	unpeered       bool                // the engines do not know each other
	sharedPools    bool                // the steps send their own transactions, and op-geth gossips them; op-reth always does
	userBytes      int                 // of each transaction of a User; 0: small ones
	noBatcher      bool
	nodesMayExit   bool
	rewinding      bool             // an engine gives up its later blocks as soon as a fork choice names an ancestor of its head
	engineRPCLinks bool             // each conductor reaches its engine through a link, which accepts connections even if the engine is dead
	nodeRPCLinks   bool             // the same for its op-node
	light          bool             // the op-nodes take their safe head from a fourth one
	outsider       bool             // a fourth node without a conductor stands for the users
	loneSequencer  bool             // one node sequences without a conductor, and the steps begin without a cluster, a batcher or load
	boosted        bool             // rollup-boost stands between each op-node and its engine
	remoteSigners  bool             // each member's op-node has its blocks signed by a server
	banning        bool             // op-node bans peers with a low score, as it does by default
	readsKeyOften  bool             // op-node reads the sequencer key from L1 every 2 s
	translated     bool             // NAT gives the commits and the Raft connections a public address
	blobs          *Blobs           // nil: the batcher posts calldata
	otherNode      string           // the program in place of op-node, or empty
	beacon         *httptest.Server // of L1; only op-node runs without one

	column         string         // of the comparison, which decides the conductors' variables; empty in the story
	network        string         // a built-in one, in place of rollup.config
	founding       func(*Cluster) // nil: as the manual of the column's program says
	unsafeInterval time.Duration
	blockTimeout   time.Duration // 0: the option is not set
	persists       bool          // paused.persist, from the first start on
	snapshots      bool          // the conductors take one after every few blocks
	slowDisks      bool          // a file can slow down the conductors' flushes, and op-node has its default timeout for a commit
	builders       *Builders     // nil: no conductor checks a builder
}

// node names the program that the hosts run above their engines.
func (s Setup) node() string { return cmp.Or(s.otherNode, opNode) }

const opNode = "op-node"

// batched returns whether the chain has a batcher. op-node exits if it derives blocks that op-geth has kept without their state, so
// only the case that is about this exit has both.
func (s *Testbed) batched() bool {
	return !s.noBatcher && (s.nodesMayExit || !slices.Contains(s.engineFlags[s.engine], gethFullMode))
}

const gethFullMode = "--gcmode=full"

// quickSetup has short limits, so that the many faults of the first chain take little time.
var quickSetup = Setup{blockTime: time.Second, l1Period: 2 * time.Second, window: 3600, unsafeInterval: 5 * time.Second,
	blockTimeout: 3 * time.Second}

// packagedSetup has the limits of the packaged conductord.env. With 3 s, an L1 block becomes an origin before the next one comes.
var packagedSetup = Setup{blockTime: time.Second, l1Period: 3 * time.Second, window: 3600, unsafeInterval: 12 * time.Second, persists: true}

// Trait changes a Setup for one case.
type Trait func(*Setup)

func (s Setup) with(traits ...Trait) Setup {
	for _, trait := range traits {
		trait(&s)
	}
	return s
}

func unpeeredEngines(s *Setup)    { s.unpeered = true }
func exitingNodes(s *Setup)       { s.nodesMayExit = true }
func lightNodes(s *Setup)         { s.light = true }
func withEngineRPCLinks(s *Setup) { s.engineRPCLinks = true }
func withNodeRPCLinks(s *Setup)   { s.nodeRPCLinks = true }
func withOutsider(s *Setup)       { s.outsider = true }
func rewindingEngines(s *Setup)   { s.rewinding = true }
func withRollupBoost(s *Setup)    { s.boosted = true }

// builtInNetwork gives conductord the defaults of a profile with 2 s blocks. The nodes have another chain, so bootstrap needs --force.
func builtInNetwork(s *Setup) { s.network = "op-sepolia" }

// distantStandbys do not notice that L1 replaces its newest block.
func distantStandbys(s *Setup) { s.standbyFlags = []string{"--verifier.l1-confs=4"} }

// forgetfulStandbys also ask L1 for the replaced block, which it no longer serves. With a cache of the usual size they rarely do.
func forgetfulStandbys(s *Setup) {
	s.standbyFlags = []string{"--verifier.l1-confs=4", "--l1.cache-size=1"}
}

func expiringWindow(blocks int) Trait {
	return func(s *Setup) { s.window, s.noBatcher = blocks, true }
}

const lazyThreshold = "--engine.persistence-threshold=5"

// lazyEngines replaces the recommended threshold of 0, so that a killed op-reth loses 3 to 5 blocks. The second flag is the
// threshold's lower mark: without it each write leaves no block in memory, and a kill could test nothing.
func lazyEngines(s *Setup) {
	s.engineFlags = map[string][]string{opReth: {lazyThreshold, "--engine.memory-block-buffer-target=3"}}
}

// volatileEngines also makes a killed op-geth lose the state of all blocks since its last clean stop.
func volatileEngines(s *Setup) {
	lazyEngines(s)
	// With snapshots it would go back to the one on its disk, which is that of genesis on so short a chain.
	s.engineFlags[opGeth] = []string{gethFullMode, "--snapshot=false"}
}

// unsavedEngines lets a killed op-geth fall back to genesis. It keeps its snapshots, because it would not start there without them.
func unsavedEngines(s *Setup) { s.engineFlags = map[string][]string{opGeth: {gethFullMode}} }
