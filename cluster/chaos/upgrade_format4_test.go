package chaos

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/internal/dev/testkit"
)

// This file has the data that format 4 added: prepared transactions, archives, feeds, maps and parity files.

// transactionsLevel is the feature level of that data.
const transactionsLevel = 4

// format4 is a cluster of the program in testdata/format4.
type format4 struct {
	*operating
	feed counterFeed
	// wideKeys are the actors of the load's wide transactions, and wideDone counts the acknowledged ones.
	wideKeys []string
	wideDone atomic.Int64
}

// upgradeFormat4 lets each program finish the work that the other has begun.
func upgradeFormat4(t *testing.T, release testkit.Release, level uint32) {
	const folder = "cluster/chaos/testdata/format4"
	older := release.Build(t, folder, folder)
	newer := testkit.Build(t, folder)
	u := startFormat4(t, older)
	u.level = level
	u.openMap("upgraded")
	u.openMap("finalized")
	u.underLoad(func() { u.restart(older, "n1") }) // a start writes a table
	before := u.awaitArchive()
	counts := u.added

	u.repairTables(newer, "n1")
	u.underLoad(func() {
		for _, node := range []string{"n2", "n3"} {
			u.awaitMixedTransaction()
			u.restart(newer, node)
		}
	})
	u.finishMap("upgraded")
	u.openMap("rolled-back")
	u.feed.refusing.Store(true)
	u.underLoad(func() {})
	u.handOverTransaction("rolled-back", older)
	u.checkFeed()
	u.finishMap("rolled-back")
	u.checkArchive(u.awaitArchive(), u.added)

	u.feed.refusing.Store(true)
	u.underLoad(func() {})
	u.handOverTransaction("upgraded", newer)
	u.state("n1", "not-finalized")
	u.checkFeed()
	u.underLoad(u.finalize)
	for i, count := range u.added { // level 5 starts a new copy
		u.awaitChange(i, count)
	}
	u.finishMap("finalized")
	u.checkArchive(before, counts)
	u.checkArchive(u.awaitArchive(), u.added)
}

// startFormat4 starts a cluster with an archive and a feed.
func startFormat4(t *testing.T, program string) *format4 {
	cfg := ProcessConfig{Program: program, Nodes: 3, Partitions: upgradePartitions, Flags: []string{"--task-handover", "0"}}
	u := &format4{operating: startOperating(t, cfg)}
	u.open()
	u.writeValues()
	u.wideKeys = u.keysOfWideTransaction("load")
	receiver := httptest.NewServer(&u.feed)
	t.Cleanup(receiver.Close)
	u.run("subscription", "create", "counts", "--kind", "counter", "--changes", "--url", receiver.URL)
	u.startArchive()
	return u
}

func (u *format4) underLoad(step func()) {
	u.t.Helper()
	u.load()
	stopWideLoad := u.startWideLoad()
	defer stopWideLoad()
	step()
	u.stopLoad()
	stopWideLoad()
	u.check()
	u.checkWideLoad()
}

// stall closes a gate, passes its path to start as JSON, and waits until some work has reached it.
func (u *format4) stall(name string, start func(gate string)) {
	u.t.Helper()
	gate := filepath.Join(u.dir, name)
	u.require(os.WriteFile(gate, nil, 0o600))
	start(strconv.Quote(gate))
	u.wait("work to reach the gate "+name, func() bool {
		_, err := os.Stat(gate + ".reached")
		return err == nil
	})
}

// openMap starts a run whose map has finished, running and waiting items.
func (u *format4) openMap(id string) {
	u.t.Helper()
	u.stall("map-"+id, func(gate string) { u.run("workflow", "start", "letters/"+id, gate) })
}

func (u *format4) finishMap(id string) {
	u.t.Helper()
	u.require(os.Remove(filepath.Join(u.dir, "map-"+id)))
	u.wantResult("letters/"+id, "ABCDEF")
}

// repairTables damages the tables of a node, which another program must repair from their parity files.
func (u *format4) repairTables(program, node string) {
	u.t.Helper()
	parityFiles := func() []string {
		files, _ := filepath.Glob(filepath.Join(u.p.cfg.Dir, node, "data", "store", "*.sst.parity"))
		return files
	}
	u.wait("a parity file", func() bool { return len(parityFiles()) > 0 })
	u.require(u.p.Stop(u.ctx, node))
	for _, file := range parityFiles() {
		table := strings.TrimSuffix(file, ".parity")
		data, err := os.ReadFile(table)
		u.require(err)
		data[10] ^= 0xff
		u.require(os.WriteFile(table, data, 0o600))
	}
	u.restart(program, node)
	u.wait("the repair", func() bool {
		log, _ := os.ReadFile(filepath.Join(u.p.cfg.Dir, node, "log"))
		return strings.Contains(string(log), "its parity file")
	})
}

// counterState is the JSON form of a counter.
type counterState struct {
	Value int64 `json:",string"`
}

// checkArchive compares the counters at a point in time with their acknowledged values.
func (u *format4) checkArchive(at time.Time, want [upgradeActors]int64) {
	u.t.Helper()
	file := filepath.Join(u.t.TempDir(), "counters.jsonl")
	u.run("export", "counter", file, "--backup", "archive", "--at", at.Format(time.RFC3339Nano))
	text, err := os.ReadFile(file)
	u.require(err)
	got := map[string]int64{}
	for line := range strings.Lines(string(text)) {
		var row struct {
			Key   string
			State counterState
		}
		u.require(json.Unmarshal([]byte(line), &row))
		got[row.Key] = row.State.Value
	}
	for i, count := range want {
		if got[fmt.Sprint("c", i)] != count {
			u.t.Fatalf("at %v, want the counts %v; the archive has\n%s", at, want, text)
		}
	}
}

// counterFeed receives the changes of counters.
type counterFeed struct {
	// refusing makes the nodes store a backlog.
	refusing atomic.Bool
	// seen has the key "COUNTER VALUE" for each change. versions has the newest version of each partition.
	seen, versions sync.Map
}

func (f *counterFeed) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	var events []struct {
		Subject string
		Data    struct {
			Partition int
			Version   string
			Value     counterState
		}
	}
	if f.refusing.Load() || json.NewDecoder(r.Body).Decode(&events) != nil {
		w.WriteHeader(http.StatusServiceUnavailable)
		return
	}
	for _, e := range events {
		if newest, _ := f.versions.LoadOrStore(e.Data.Partition, ""); e.Data.Version > newest.(string) {
			f.versions.Store(e.Data.Partition, e.Data.Version)
			f.seen.Store(fmt.Sprintf("%s %d", e.Subject, e.Data.Value.Value), true)
		}
	}
}

// checkFeed accepts the backlog, and waits for every value that a counter has had. A new copy would skip some.
func (u *format4) checkFeed() {
	u.t.Helper()
	u.feed.refusing.Store(false)
	for i, count := range u.added {
		for value := range count {
			u.awaitChange(i, value+1)
		}
	}
}

func (u *format4) awaitChange(counter int, value int64) {
	u.t.Helper()
	change := fmt.Sprintf("c%d %d", counter, value)
	u.wait("the change "+change, func() bool {
		_, seen := u.feed.seen.Load(change)
		return seen
	})
}
