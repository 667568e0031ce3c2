package cluster

import (
	"encoding/binary"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/replica"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/cluster/audit"
	"github.com/ringmaster/ringmaster/cluster/client/wire"
	"github.com/ringmaster/ringmaster/cluster/storage"
	"github.com/ringmaster/ringmaster/examples/bank"
	"github.com/ringmaster/ringmaster/examples/bank/bankpb"
	"github.com/ringmaster/ringmaster/examples/counter"
	"github.com/ringmaster/ringmaster/examples/counter/counterpb"
	"github.com/ringmaster/ringmaster/internal/dev/testkit"
	"github.com/ringmaster/ringmaster/messages"
)

// receiptBook collects the receipts of a run.
type receiptBook struct {
	mu  sync.Mutex
	all []*audit.Receipt
}

func (b *receiptBook) add(r actors.Receipt) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if r.Index > 0 {
		b.all = append(b.all, &audit.Receipt{Receipt: r})
	}
}

func (b *receiptBook) count() int {
	b.mu.Lock()
	defer b.mu.Unlock()
	return len(b.all)
}

// killedCluster runs three nodes under load, kills and restarts one, then kills all of them at
// once. It returns their directories and the receipts.
func killedCluster(t *testing.T, limits replica.Limits, receipts int) ([]string, *receiptBook) {
	t.Helper()
	cfg := vaultConfig(t)
	cfg.Dir = t.TempDir()
	cfg.Partitions, cfg.ReplicaLimits = 2, limits
	l := startLocal(t, 3, cfg)
	book, v := &receiptBook{}, &vault{t: t}
	c := l.Node("n1").Client()
	for i := range 4 {
		if _, err := bank.Open.Call(t.Context(), c, account(i), &bankpb.OpenRequest{Deposit: vaultDeposit}); err != nil {
			t.Fatal(err)
		}
	}
	// Actors without later calls: their rows are in the store when the nodes die.
	for i := range 8 {
		var r actors.Receipt
		if _, err := counter.Add.Call(t.Context(), c, fmt.Sprintf("quiet-%d", i),
			&counterpb.AddRequest{Delta: 7}, actors.Idempotent("once"), actors.WithReceipt(&r)); err != nil {
			t.Fatal(err)
		}
		book.add(r)
		v.until("the rows are written", func() string {
			for _, n := range l.Nodes() {
				if written := appliedRow(t, n, r.Partition).GetIndex(); written < r.Index {
					return fmt.Sprintf("%s has written up to %d", n.Name(), written)
				}
			}
			return ""
		})
	}
	var work sync.WaitGroup
	for w := range 8 {
		work.Go(func() {
			for i := 0; t.Context().Err() == nil; i++ {
				var r actors.Receipt
				var err error
				if i%4 == 0 {
					// A rejection has a receipt too.
					_, err = bank.Transfer.Call(t.Context(), c, account(w%4),
						&bankpb.TransferRequest{To: account(i % 4), Amount: int64(i % 3 * vaultDeposit)}, actors.WithReceipt(&r))
				} else {
					_, err = counter.Add.Call(t.Context(), c, fmt.Sprint(i%16), &counterpb.AddRequest{Delta: 1}, actors.WithReceipt(&r))
				}
				if err != nil && actors.RejectionOf(err) == nil {
					return // the node is gone
				}
				book.add(r)
			}
		})
	}
	v.until("a third of the receipts", func() string { return fewer(book.count(), receipts/3) })
	if err := l.Kill("n2"); err != nil {
		t.Fatal(err)
	}
	v.until("two thirds of them", func() string { return fewer(book.count(), 2*receipts/3) })
	if err := l.Restart(t.Context(), "n2"); err != nil {
		t.Fatal(err)
	}
	if limits.LogBytes > 0 {
		first := book.firstAddition()
		v.until("the logs are cut", func() string { return uncut(t, l, first, limits.KeptLogBytes > 0) })
		receipts = max(receipts, book.count()+100) // their writes sync the cuts
	}
	v.until("all of them", func() string { return fewer(book.count(), receipts) })
	if err := l.Kill("n1", "n2", "n3"); err != nil {
		t.Fatal(err)
	}
	work.Wait()
	var dirs []string
	for _, name := range []string{"n1", "n2", "n3"} {
		dirs = append(dirs, filepath.Join(cfg.Dir, name))
	}
	return dirs, book
}

// firstAddition returns the first receipt of the load that only its actor's version can prove
// once its entry is gone.
func (b *receiptBook) firstAddition() *audit.Receipt {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.all[slices.IndexFunc(b.all, func(r *audit.Receipt) bool { return r.Kind == "counter" && !strings.HasPrefix(r.Key, "quiet-") })]
}

// uncut names a node that has not cut a receipt's entry from its log or, unless the log is kept,
// still has the entry in its store.
func uncut(t *testing.T, l *Local, r *audit.Receipt, kept bool) string {
	t.Helper()
	for _, n := range l.Nodes() {
		cut := &messages.TruncatedRow{}
		value, _, err := n.store.Get(rows.MetaKey(r.Partition, rows.MetaTruncated))
		_, stored, entryErr := n.store.Get(rows.LogKey(r.Partition, r.Index))
		if err := errors.Join(err, entryErr, proto.Unmarshal(value, cut)); err != nil {
			t.Fatal(err)
		}
		if cut.GetIndex() < r.Index || (stored && !kept) {
			return fmt.Sprintf("%s has entry %d of partition %d", n.Name(), r.Index, r.Partition)
		}
	}
	return ""
}

func fewer(n, want int) string {
	if n < want {
		return fmt.Sprintf("%d of %d", n, want)
	}
	return ""
}

// TestAuditOfKilledCluster verifies every receipt after all nodes died at once: by the log
// entries if the log is kept, otherwise by the remaining data.
func TestAuditOfKilledCluster(t *testing.T) {
	testkit.Slow(t)
	for _, kept := range []int{0, 64 << 20} {
		t.Run(fmt.Sprintf("%d MiB kept", kept>>20), func(t *testing.T) {
			dirs, book := killedCluster(t, replica.Limits{LogBytes: 60_000, LogBytesMax: 120_000, FlushTicks: 2, KeptLogBytes: kept}, 3000)
			report, err := Audit(dirs, book.all)
			if err != nil {
				t.Fatal(err)
			}
			t.Logf("%+v", *report)
			if !report.Sound() {
				t.Fatalf("violations %q, open %q", report.Violations, report.Open)
			}
			if got := report.ByEntry + report.BySession + report.ByVersion + report.Covered; got != len(book.all) || report.ByEntry == 0 {
				t.Errorf("%d of %d receipts are in the report", got, len(book.all))
			}
			if kept > 0 && report.ByEntry != len(book.all) {
				t.Errorf("%d of %d receipts are verified by their entries, although the log is kept", report.ByEntry, len(book.all))
			}
			if kept == 0 && report.ByVersion == 0 {
				t.Error("no receipt is verified by its version, although its entry is gone")
			}
		})
	}
}

// disks are the stores of a stopped cluster.
type disks struct {
	t    *testing.T
	dirs []string
}

// corrupt changes a partition's rows in the store of one node.
func (d *disks) corrupt(node int, change func(s *storage.Store) []rows.Op) {
	d.t.Helper()
	s, err := storage.Open(storage.Config{Dir: filepath.Join(d.dirs[node], storeDir)})
	if err != nil {
		d.t.Fatal(err)
	}
	done := make(chan error, 1)
	s.Submit(&rows.Write{Sync: true, Ops: change(s), Done: func(err error) { done <- err }})
	if err := <-done; err != nil {
		d.t.Fatal(err)
	}
	if err := s.Close(); err != nil {
		d.t.Fatal(err)
	}
}

// logRow is the key of an entry; see the layout of actors/replica.
func logRow(partition, index uint64) []byte {
	return binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint64([]byte{0x03}, partition), index)
}

// partitionRows visits the rows of the first generation of a partition.
func partitionRows(t *testing.T, s *storage.Store, partition uint64, sort byte, visit func(key, value []byte) bool) {
	t.Helper()
	from := append(binary.BigEndian.AppendUint64([]byte{0x04}, partition), sort)
	to := slices.Clone(from)
	to[len(to)-1]++
	more := true
	err := s.Scan(from, to, func(key, value []byte) error {
		more = more && visit(slices.Clone(key), slices.Clone(value))
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
}

// TestAuditFindsCorruption removes, duplicates and changes acknowledged writes on disk. The
// audit must find each change.
func TestAuditFindsCorruption(t *testing.T) {
	testkit.Slow(t)
	all, book := killedCluster(t, replica.Limits{FlushTicks: 2}, 600)
	mine := book.all[0] // of a quiet actor
	entry := func(s *storage.Store, index uint64) []byte {
		value, found, err := s.Get(logRow(mine.Partition, index))
		if err != nil || !found {
			t.Fatalf("entry %d: %v, %v", index, found, err)
		}
		return value
	}
	everywhere := func(change func(s *storage.Store) []rows.Op) func(*disks) {
		return func(d *disks) {
			for node := range d.dirs {
				d.corrupt(node, change)
			}
		}
	}
	for _, c := range []struct {
		name, finds string
		do          func(*disks)
	}{
		{"nothing", "", func(*disks) {}},
		{"an entry emptied on every node", "LOST", everywhere(func(s *storage.Store) []rows.Op {
			value := entry(s, mine.Index)
			_, n := binary.Uvarint(value)
			return []rows.Op{{Kind: rows.Put, Key: logRow(mine.Partition, mine.Index), Value: value[:n+1]}}
		})},
		{"an entry doubled on every node", "TWICE", everywhere(func(s *storage.Store) []rows.Op {
			// In place of the one behind it.
			return []rows.Op{{Kind: rows.Put, Key: logRow(mine.Partition, mine.Index+1), Value: entry(s, mine.Index)}}
		})},
		{"an entry removed on one node", fmt.Sprintf("entry %d is missing", mine.Index), func(d *disks) {
			d.corrupt(1, func(*storage.Store) []rows.Op {
				return []rows.Op{{Kind: rows.Delete, Key: logRow(mine.Partition, mine.Index)}}
			})
		}},
		{
			"a state changed on one node", "differ: the actor counter/",
			func(d *disks) { d.corrupt(2, func(s *storage.Store) []rows.Op { return changedState(t, s, mine) }) },
		},
		{
			"a state changed on every node", "differs from the state that entry",
			everywhere(func(s *storage.Store) []rows.Op { return changedState(t, s, mine) }),
		},
		{"a session forgotten on one node", "has the session", func(d *disks) {
			d.corrupt(0, func(s *storage.Store) (ops []rows.Op) {
				partitionRows(t, s, mine.Partition, 'd', func(key, _ []byte) bool {
					ops = append(ops, rows.Op{Kind: rows.Delete, Key: key})
					return true
				})
				return ops
			})
		}},
		{"a node is missing", "", func(d *disks) { d.dirs = d.dirs[:2] }},
		{"two nodes are missing", "are not a majority", func(d *disks) { d.dirs = d.dirs[:1] }},
	} {
		t.Run(c.name, func(t *testing.T) {
			d := &disks{t: t}
			for i, dir := range all {
				copied := filepath.Join(t.TempDir(), fmt.Sprint(i))
				if err := os.CopyFS(copied, os.DirFS(dir)); err != nil {
					t.Fatal(err)
				}
				d.dirs = append(d.dirs, copied)
			}
			c.do(d)
			report, err := Audit(d.dirs, book.all)
			if err != nil {
				t.Fatal(err)
			}
			found := strings.Join(slices.Concat(report.Violations, report.Open), "\n")
			if (c.finds == "" && found != "") || !strings.Contains(found, c.finds) {
				t.Errorf("found:\n%.2000s\nwant: %q", found, c.finds)
			}
		})
	}
}

// changedState changes the value of a receipt's counter, but not its version.
func changedState(t *testing.T, s *storage.Store, of *audit.Receipt) (ops []rows.Op) {
	partitionRows(t, s, of.Partition, 's', func(key, value []byte) bool {
		row := &messages.ActorRow{}
		if !strings.Contains(string(key), "counter\x00quiet-") || proto.Unmarshal(value, row) != nil {
			return true
		}
		row.State = append(row.State, row.GetState()...)
		row.State[len(row.State)-1] ^= 1
		value, err := proto.Marshal(row)
		if err != nil {
			t.Fatal(err)
		}
		ops = append(ops, rows.Op{Kind: rows.Put, Key: key, Value: value})
		return false
	})
	return ops
}

// TestReceipts checks the receipts that a client gets for its commands.
func TestReceipts(t *testing.T) {
	inVirtualTime(t, testReceipts)
}

func testReceipts(t *testing.T) {
	n := startNode(t, testConfig(t))
	ctx := t.Context()
	c := n.Client()
	var first, again, second actors.Receipt
	key := actors.Idempotent("one")
	for _, r := range []*actors.Receipt{&first, &again} {
		if _, err := counter.Add.Call(ctx, c, "a", &counterpb.AddRequest{Delta: 1}, key, actors.WithReceipt(r)); err != nil {
			t.Fatal(err)
		}
	}
	if _, err := counter.Add.Call(ctx, c, "a", &counterpb.AddRequest{Delta: 1}, actors.WithReceipt(&second)); err != nil {
		t.Fatal(err)
	}
	if first.Index == 0 || first.Term == 0 || first.Version != 1 || first.Replayed || len(first.Client) != wire.SessionBytes {
		t.Errorf("the first receipt: %+v", first)
	}
	if again.Index != first.Index || !again.Replayed {
		t.Errorf("the receipt of the repetition: %+v, and the first one was %+v", again, first)
	}
	if second.Index <= first.Index || second.Version != 2 || second.Partition != first.Partition {
		t.Errorf("the second receipt: %+v, and the first one was %+v", second, first)
	}
	lines := fmt.Sprintf(`{"partition":%d,"term":%d,"index":%d,"kind":"counter","key":"a","idempotency_key":"one"}`+
		"\n\n"+`{"partition":%d,"term":%d,"index":%d}`,
		first.Partition, first.Term, first.Index, second.Partition, second.Term, second.Index)
	read, err := ReadReceipts(strings.NewReader(lines))
	if err != nil || len(read) != 2 || string(read[0].Client) != string(first.Client) {
		t.Errorf("receipts written by hand: %+v, %v", read, err)
	}
	if cut, err := ReadReceipts(strings.NewReader(lines + "\n" + `{"partition":1,"te`)); err != nil || len(cut) != 2 {
		t.Errorf("a file whose last line is cut short: %d receipts, %v", len(cut), err)
	}
	for _, bad := range []string{
		`{"partition":1}`, `{"partition":1,"te`, `{"index":1,"term":1,"idempotency_key":"x"}`,
		`{"index":1,"term":1,"what":1}`, `no`, "{\"index\":1,\"term\":1,\"key\":\"gr\xf6n\"}",
	} {
		if _, err := ReadReceipts(strings.NewReader(bad)); err == nil {
			t.Errorf("%s was taken for a receipt", bad)
		}
	}
	if _, err := Audit([]string{t.TempDir()}, nil); err == nil || !strings.Contains(err.Error(), "there is no store") {
		t.Errorf("an empty directory: %v", err)
	}
}
