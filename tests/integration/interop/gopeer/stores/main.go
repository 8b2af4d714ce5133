// Stores writes, checks and changes a member's directory with the libraries that op-conductor uses. After any change it checks
// both databases, and prints what the member has stored as JSON.
package main

import (
	"encoding/json"
	"flag"
	"hash/crc32"
	"io"
	"log"
	"os"
	"path/filepath"
	"slices"

	"github.com/hashicorp/raft"
	boltdb "github.com/hashicorp/raft-boltdb/v2"
	"go.etcd.io/bbolt"
)

var (
	directory = flag.String("dir", "", "the member's directory")
	pageSize  = flag.Int("page-size", 4096, "of new databases")
	address   = flag.String("address", "", "found a cluster in which seq-1 has this Raft address, and give a vote in it")
	other     = flag.String("other", "", "the Raft address of a second voter")
	appended  = flag.Int("append", 0, "append so many entries")
	size      = flag.Int("size", 100, "the bytes of each")
	snapshot  = flag.Uint64("snapshot", 0, "take a snapshot at this index")
	payload   = flag.String("payload", "", "the file with the snapshot's block")
	from      = flag.Uint64("delete-from", 0, "the first entry to delete")
	to        = flag.Uint64("delete-to", 0, "the last entry to delete")
)

const term = 3

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func must[T any](value T, err error) T {
	check(err)
	return value
}

func open(name string) *boltdb.BoltStore {
	return must(boltdb.New(boltdb.Options{Path: filepath.Join(*directory, name), BoltOptions: &bbolt.Options{PageSize: *pageSize}, NoSync: true}))
}

func checkPages(name string) {
	db := must(bbolt.Open(filepath.Join(*directory, name), 0o600, nil))
	check(db.View(func(tx *bbolt.Tx) error { return <-tx.Check() }))
	check(db.Close())
}

type member struct {
	logs, stable *boltdb.BoltStore
	snapshots    raft.SnapshotStore
}

func (m member) found() {
	servers := []raft.Server{{ID: "seq-1", Address: raft.ServerAddress(*address)}}
	if *other != "" {
		servers = append(servers, raft.Server{ID: "seq-2", Address: raft.ServerAddress(*other)})
	}
	settings := raft.DefaultConfig()
	settings.LocalID = "seq-1"
	check(raft.BootstrapCluster(settings, m.logs, m.stable, m.snapshots, nil, raft.Configuration{Servers: servers}))
	check(m.stable.SetUint64([]byte("CurrentTerm"), term+1))
	check(m.stable.SetUint64([]byte("LastVoteTerm"), term))
	check(m.stable.Set([]byte("LastVoteCand"), []byte("127.0.0.1:1")))
}

// covered is the newest snapshot, or an empty description.
func (m member) covered() raft.SnapshotMeta {
	if all := must(m.snapshots.List()); len(all) > 0 {
		return *all[0]
	}
	return raft.SnapshotMeta{}
}

func (m member) appendEntries() {
	last := max(must(m.logs.LastIndex()), m.covered().Index)
	var batch []*raft.Log
	for i := 1; i <= *appended; i++ {
		data := make([]byte, *size)
		data[*size-1] = byte(i)
		batch = append(batch, &raft.Log{Index: last + uint64(i), Term: term, Data: data, Extensions: slices.Clone(data[:i%2])})
		if len(batch) == 50 || i == *appended {
			check(m.logs.StoreLogs(batch))
			batch = nil
		}
	}
}

func (m member) takeSnapshot() {
	members := m.covered().Configuration
	if first := new(raft.Log); m.logs.GetLog(1, first) == nil {
		members = raft.DecodeConfiguration(first.Data)
	}
	_, transport := raft.NewInmemTransport("")
	sink := must(m.snapshots.Create(1, *snapshot, term, members, 1, transport))
	must(sink.Write(must(os.ReadFile(*payload))))
	check(sink.Close())
}

func (m member) describe() map[string]any {
	out := map[string]any{}
	for _, key := range []string{"CurrentTerm", "LastVoteTerm", "LastVoteCand"} {
		out[key], _ = m.stable.Get([]byte(key))
	}
	digest, covered := crc32.NewIEEE(), m.covered()
	if covered.ID != "" {
		_, state, err := m.snapshots.Open(covered.ID)
		check(err)
		must(io.Copy(digest, state))
	}
	last := max(must(m.logs.LastIndex()), covered.Index)
	for index := covered.Index + 1; index <= last; index++ {
		var entry raft.Log
		check(m.logs.GetLog(index, &entry))
		must(digest.Write(entry.Data))
		check(json.NewEncoder(digest).Encode([]any{entry.Index, entry.Term, entry.Type, entry.AppendedAt, string(entry.Extensions)}))
	}
	covered.ID, covered.Peers = "", nil
	out["snapshot"], out["last"], out["digest"] = covered, last, digest.Sum32()
	return out
}

func main() {
	flag.Parse()
	check(os.MkdirAll(*directory, 0o755))
	m := member{open("raft-log.db"), open("raft-stable.db"), must(raft.NewFileSnapshotStore(*directory, 1, io.Discard))}
	if *address != "" {
		m.found()
	}
	m.appendEntries()
	if *snapshot > 0 {
		m.takeSnapshot()
	}
	if *to > 0 {
		check(m.logs.DeleteRange(*from, *to))
	}
	description := m.describe()
	check(m.logs.Close())
	check(m.stable.Close())
	checkPages("raft-log.db")
	checkPages("raft-stable.db")
	check(json.NewEncoder(os.Stdout).Encode(description))
}
