package archive

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/actors/replica/rows/memstore"
	"github.com/ringmaster/ringmaster/internal/backups"
	"github.com/ringmaster/ringmaster/internal/dev/s3test"
	"github.com/ringmaster/ringmaster/messages"
)

const every = 5 * time.Second

var (
	table  = &messages.Table{ClusterId: "c1", Archive: 7, PartitionCount: 4}
	origin = time.Date(2026, 12, 1, 9, 59, 0, 0, time.UTC)
)

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// rig is a chain of four partitions, which began in one group at entry 10.
type rig struct {
	*Reader
	t        *testing.T
	progress *messages.ArchiveProgress
	now      time.Time
}

func newRig(t *testing.T, s Store) (*rig, *Writer) {
	r := &rig{Reader: &Reader{Store: s, Chain: ChainOf(table)}, t: t, progress: NewProgress(table), now: origin}
	w := newWriter("n1")
	r.round(w, r.master(1, 4, 10))
	return r, w
}

func newWriter(name string) *Writer { return &Writer{Node: name, Store: memstore.New(), Every: every} }

func value(term uint64, e *messages.Entry) []byte {
	return rows.EncodeLogEntry(term, 0, rows.PutMessage(nil, e).Value)
}

// commit puts entries into the logs of some nodes.
func (r *rig) commit(group, from, to uint64, nodes ...*Writer) {
	for index := from; index <= to; index++ {
		e := &messages.Entry{Term: 2, Time: r.now.UnixNano() + int64(index), Turns: []*messages.Turn{{Key: fmt.Sprint(group, "/", index)}}}
		for _, w := range nodes {
			w.Store.(*memstore.Store).Edit(rows.Op{Kind: rows.Put, Key: rows.LogKey(group, index), Value: value(2, e)})
		}
	}
	r.now = r.now.Add(every)
}

func slave(group uint64, count uint32, applied uint64, splits ...*messages.LogSplit) *messages.CommittedLog {
	return &messages.CommittedLog{Group: group, Count: count, Applied: applied, Splits: splits, Epoch: table.GetArchive()}
}

func (r *rig) master(group uint64, count uint32, applied uint64, splits ...*messages.LogSplit) *messages.CommittedLog {
	l := slave(group, count, applied, splits...)
	l.Confirmed = r.now.UnixNano()
	return l
}

// round does what a node does every second, and reports whether it wrote a segment.
func (r *rig) round(w *Writer, logs ...*messages.CommittedLog) bool {
	r.t.Helper()
	w.Review(r.progress, logs, r.now)
	u, err := w.Build(r.progress, logs, r.now)
	check(r.t, err)
	if u != nil {
		r.put(u)
	}
	return u != nil
}

func (r *rig) put(u *Upload) {
	r.t.Helper()
	check(r.t, r.Store.Put(r.t.Context(), u.Key, u.Content))
	Record(r.progress, u.Header)
}

func (r *rig) objects() (all []Object) {
	r.t.Helper()
	for o, err := range r.Segments(r.t.Context(), time.Time{}) {
		check(r.t, err)
		all = append(all, o)
	}
	return all
}

// wantEntries checks what a reader finds of a partition after an index, as GROUP/INDEX.
func (r *rig) wantEntries(partition, after uint64, near time.Time, want string) {
	r.t.Helper()
	since, err := r.Start(r.t.Context(), map[uint64]uint64{0: 1, partition: after}, near)
	check(r.t, err)
	var got []string
	for o, err := range r.Segments(r.t.Context(), since) {
		check(r.t, err)
		s, err := r.Load(r.t.Context(), o)
		check(r.t, err)
		for i, g := range s.Header.GetRanges() {
			for _, e := range s.Entries[i] {
				if e.Index == after+1 && g.GetGroup() <= partition && partition < g.GetGroup()+uint64(g.GetCount()) {
					effects, err := rows.DecodeEffects(e.Data)
					check(r.t, err)
					got = append(got, effects.GetTurns()[0].GetKey())
					after = e.Index
				}
			}
		}
	}
	if strings.Join(got, " ") != want {
		r.t.Errorf("partition %d has the entries %q, want %q", partition, got, want)
	}
}

// wantComplete checks the recovery point in the progress, and in the store.
func (r *rig) wantComplete(want time.Time) {
	r.t.Helper()
	s, err := r.Describe(r.t.Context())
	check(r.t, err)
	if got := Complete(r.progress); !got.Equal(want) || !s.RecoveryPoint.Equal(want) {
		r.t.Errorf("complete up to %v by the progress and %v by the store, want %v", got, s.RecoveryPoint, want)
	}
}

func TestOnlyConfirmedMastersAdvanceIdleGroups(t *testing.T) {
	r, w := newRig(t, NewMemory())
	if r.round(w, r.master(1, 4, 10)) || w.Due(r.progress, r.now) {
		t.Error("a second segment is due within the interval")
	}
	r.now = r.now.Add(every)
	otherChain := r.master(1, 4, 10)
	otherChain.Epoch++
	if r.round(w, slave(1, 4, 10)) || r.round(w, otherChain) {
		t.Error("a slave, or a replica of another chain, wrote a segment")
	}
	r.wantComplete(origin)
	r.round(w, r.master(1, 4, 10))
	r.wantComplete(r.now)
}

func TestBacklogClaimsOnlyWhatItHas(t *testing.T) {
	r, w := newRig(t, NewMemory())
	w.SegmentBytes = 1
	r.commit(1, 11, 12, w)
	r.round(w, r.master(1, 4, 12))
	r.wantComplete(origin.Add(11))
	r.round(w, r.master(1, 4, 12))
	r.wantComplete(r.now)
	r.wantEntries(3, 10, origin, "1/11 1/12")
}

func TestRangesEndAtSplits(t *testing.T) {
	for _, applied := range []uint64{12, 13} {
		r, parent := newRig(t, NewMemory())
		child := newWriter("n2")
		split := &messages.LogSplit{Index: 12, First: 3, Last: 4}
		r.commit(1, 11, applied, parent)
		r.commit(3, 13, 14, child)
		if r.round(child, r.master(3, 2, 14)) {
			t.Error("the new group wrote a segment before the entries up to its split were archived")
		}
		r.round(parent, r.master(1, 2, applied, split))
		r.wantComplete(origin.Add(12))
		r.round(child, r.master(3, 2, 14))
		r.wantComplete(r.now)
		r.wantEntries(2, 10, origin, strings.Join([]string{"1/11", "1/12", "1/13"}[:applied-10], " "))
		r.wantEntries(4, 10, origin, "1/11 1/12 3/13 3/14")
	}
}

func TestSlavesSupplyWhatTheMasterLacks(t *testing.T) {
	r, old := newRig(t, NewMemory())
	master := newWriter("n2")
	r.commit(1, 11, 12, old)
	r.commit(1, 13, 13, old, master)
	for range 10 { // the store is down
		master.Review(r.progress, []*messages.CommittedLog{r.master(1, 4, 13)}, r.now)
		old.Review(r.progress, []*messages.CommittedLog{slave(1, 4, 12)}, r.now)
		r.now = r.now.Add(every)
	}
	r.round(old, slave(1, 4, 12))
	r.wantComplete(origin.Add(12))
	r.round(master, r.master(1, 4, 13))
	r.wantComplete(r.now)
	r.wantEntries(1, 10, origin, "1/11 1/12 1/13")
	if GapCount(r.progress) != 0 || positionOf(r.progress, 1).GetMissing() != 0 {
		t.Errorf("the progress is %v", r.progress)
	}
}

func TestLostEntriesAreAGap(t *testing.T) {
	r, w := newRig(t, NewMemory())
	r.commit(1, 11, 11, w)
	r.round(w, r.master(1, 4, 11))
	before := r.now
	r.commit(1, 13, 13, w)
	for range 2 { // no upload is needed to notice it
		w.Review(r.progress, []*messages.CommittedLog{r.master(1, 4, 13)}, r.now)
		r.now = r.now.Add(lostAfter + 1)
	}
	if got := Gaps(r.progress); Running(r.progress) || !slices.Equal(got, []backups.Gap{{Number: 1, From: before}}) {
		t.Fatalf("the gaps are %v", got)
	}
	r.round(w, r.master(1, 4, 13))
	base := r.now.Add(time.Second)
	r.commit(1, 14, 14, w)
	r.round(w, r.master(1, 4, 14))
	r.wantEntries(1, 10, origin, "1/11")
	r.wantEntries(1, 13, base, "1/14")

	s, err := r.Describe(t.Context())
	check(t, err)
	backup := func(at time.Time, epoch uint64) backups.Entry {
		return backups.Entry{State: backups.Complete, Cluster: "c1", Chain: epoch, Time: at}
	}
	got := s.Periods([]backups.Entry{
		backup(base, 7), backup(before.Add(time.Second), 7), backup(origin.Add(2), 7), backup(origin.Add(1), 7), backup(origin, 6),
	})
	if want := []Period{{origin.Add(1), before}, {base, r.now}}; !slices.Equal(got, want) {
		t.Errorf("the periods are %v, want %v", got, want)
	}
}

// A deposed master finishes its upload late, and its successor's clock is an hour behind.
func TestLateAndSkewedWriters(t *testing.T) {
	r, old := newRig(t, NewMemory())
	next := newWriter("n2")
	r.commit(1, 11, 11, old, next)
	late, err := old.Build(r.progress, []*messages.CommittedLog{r.master(1, 4, 11)}, r.now)
	check(t, err)
	r.now = r.now.Add(-time.Hour)
	for index := uint64(12); index <= 13; index++ {
		r.commit(1, index, index, next)
		r.round(next, r.master(1, 4, index))
	}
	r.put(late)
	if got := Archived(r.progress, 7, 2); got != 13 || Archived(r.progress, 8, 2) != 0 {
		t.Errorf("archived up to %d, want 13, and nothing of another chain", got)
	}
	r.wantEntries(2, 10, origin, "1/11 1/12 1/13")
	r.wantEntries(2, 11, origin.Add(3*time.Hour), "1/12 1/13")
}

func TestSegmentContent(t *testing.T) {
	r := &rig{Reader: &Reader{Store: NewMemory(), Chain: ChainOf(table)}, t: t}
	secret := &messages.Entry{Term: 2, Time: 5, Turns: []*messages.Turn{{Key: "alice", Reply: []byte{0x92, 0x08, 0}}}}
	values := [][]byte{value(2, secret), value(3, secret), rows.EncodeLogEntry(3, 0, nil), rows.EncodeLogEntry(3, 2, []byte("voters"))}
	header := &messages.ArchiveHeader{
		ClusterId: "c1", Epoch: 7, Time: origin.UnixNano(), Ranges: []*messages.ArchiveRange{{Group: 1, Count: 4, After: 10, Last: 14}},
	}
	u, err := Encode(proto.CloneOf(header), values, []string{s3test.Recipient})
	check(t, err)
	r.put(u)
	o := r.objects()[0]
	if o.Erases || !o.Time.Equal(origin) || o.Oldest.UnixNano() != 5 || bytes.Contains(u.Content, []byte("alice")) {
		t.Errorf("the segment is %+v: %q", o, u.Content)
	}
	other, _, err := backups.NewKey()
	check(t, err)
	for want, identities := range map[error][]string{backups.ErrNoIdentity: nil, backups.ErrWrongIdentity: {other}} {
		r.Identities = identities
		if _, err := r.Load(t.Context(), o); !errors.Is(err, want) || errors.Is(err, ErrDamaged) {
			t.Errorf("got %v, want %v", err, want)
		}
	}
	r.Identities = []string{s3test.Identity}
	s, err := r.Load(t.Context(), o)
	check(t, err)
	for i, e := range s.Entries[0] {
		if e.Index != uint64(11+i) || (e.Data != nil) != (i == 0) || (e.Time == 5) != (i == 0) {
			t.Errorf("only the first entry has effects, but entry %d is %+v", i, e)
		}
	}

	secret.Turns = append(secret.Turns, &messages.Turn{Erasure: &messages.Erasure{}})
	values[0] = value(2, secret)
	u, err = Encode(header, values, nil)
	check(t, err)
	if !u.Header.GetErases() || !strings.Contains(u.Key, erasesMark) {
		t.Errorf("%s is not marked as erasing", u.Key)
	}
	want, err := decode(u.Key, u.Content, nil)
	check(t, err)
	for i := range u.Content {
		flipped := bytes.Clone(u.Content)
		flipped[i] ^= 1
		if got, err := decode(u.Key, flipped, nil); err == nil && fmt.Sprint(got.Entries) != fmt.Sprint(want.Entries) {
			t.Errorf("a flipped bit in byte %d went unnoticed", i)
		}
		if _, err := decode(u.Key, u.Content[:i], nil); err == nil {
			t.Errorf("the first %d bytes passed for the segment", i)
		}
	}
	o.Key = strings.Replace(u.Key, "c1-7", "c1-8", 1)
	check(t, r.Store.Put(t.Context(), o.Key, u.Content))
	if _, err := r.Load(t.Context(), o); !errors.Is(err, ErrDamaged) {
		t.Errorf("a segment of another chain: %v", err)
	}
}

// counted counts the reads of a store.
type counted struct {
	Store
	reads int
}

func (c *counted) Read(ctx context.Context, o backups.Object, length int64) ([]byte, error) {
	c.reads++
	return c.Store.Read(ctx, o, length)
}

func TestLongChainsNeedFewReads(t *testing.T) {
	store := &counted{Store: NewMemory()}
	r, w := newRig(t, store)
	for range 2000 {
		r.now = r.now.Add(every)
		r.round(w, r.master(1, 4, 10))
	}
	r.wantComplete(r.now)
	_, err := r.Start(t.Context(), map[uint64]uint64{1: 10, 4: 10}, origin.Add(time.Hour))
	if err != nil || store.reads > 3 {
		t.Errorf("%d reads, %v", store.reads, err)
	}
}

func TestPruneInDirectoryAndStore(t *testing.T) {
	for _, location := range []string{t.TempDir(), s3test.Start(t).Location("shop")} {
		folder, err := Open(location)
		check(t, err)
		defer folder.Close()
		chain := ChainOf(table)
		if err := folder.Put(t.Context(), chain.Name()+"/hour/file", nil); !backups.IsRemote(location) && err == nil {
			t.Error("a node wrote to a directory that the ring owner had not created")
		}
		check(t, folder.Create(chain.Name()))
		r, w := newRig(t, folder)
		var needs, base time.Time
		for index := uint64(11); index <= 30; index++ {
			if index == 29 {
				needs = NeededFrom(r.progress)
				base = r.now
			}
			r.commit(1, index, index, w)
			r.round(w, r.master(1, 4, index))
		}
		notes := chain.hourKey(origin) + "/notes.txt"
		check(t, folder.Put(t.Context(), notes, []byte("not a segment")))
		oldest := r.objects()[0]
		check(t, Prune(t.Context(), folder, chain, needs))
		if _, err := r.Load(t.Context(), oldest); !Skippable(err) {
			t.Errorf("a reader cannot skip a segment that was pruned after it was listed: %v", err)
		}
		r.wantEntries(1, 28, base, "1/29 1/30")
		r.wantComplete(r.now)
		if got := r.objects(); len(got) != 3 {
			t.Errorf("%s has %v", location, got)
		}
		if entries, err := backups.List(t.Context(), location); err != nil || len(entries) > 0 {
			t.Errorf("the archive passes for the backups %v, %v", entries, err)
		}
		if parent, c, ok := SplitURL(chain.URL(location) + "/"); !ok || parent != location || c != chain {
			t.Errorf("%s splits into %q and %v", chain.URL(location), parent, c)
		}
		check(t, Delete(t.Context(), folder, chain))
		left, _, err := folder.List(t.Context(), chain.hourKey(origin))
		check(t, err)
		if all, err := List(t.Context(), folder); err != nil || len(all) > 0 || len(left) != 1 || left[0].Key != notes {
			t.Errorf("after the deletion, %s has %v and %v, %v", location, all, left, err)
		}
	}
}

func TestFileInPlaceOfTheArchive(t *testing.T) {
	location := t.TempDir()
	check(t, os.WriteFile(filepath.Join(location, FolderName), nil, 0o600))
	folder, err := Open(location)
	check(t, err)
	if all, err := List(t.Context(), folder); err != nil || len(all) > 0 {
		t.Errorf("got %v, %v", all, err)
	}
}

// The store returns after an outage in which two groups have lost entries, one later than the other.
func TestOneOutageIsOneGap(t *testing.T) {
	r, w := newRig(t, NewMemory())
	logs := func(applied uint64) []*messages.CommittedLog {
		return []*messages.CommittedLog{r.master(1, 2, applied), r.master(3, 2, applied)}
	}
	r.commit(1, 11, 11, w)
	hanging, err := w.Build(r.progress, logs(11)[:1], r.now)
	check(t, err)
	w.Store = memstore.New()
	w.Review(r.progress, logs(20)[:1], r.now)
	r.now = r.now.Add(lostAfter + 1)
	w.Review(r.progress, logs(20), r.now)

	r.put(hanging)
	for range 3 {
		r.round(w, logs(20)...)
		if Running(r.progress) && (Archived(r.progress, 7, 1) != 20 || Archived(r.progress, 7, 3) != 20) {
			t.Fatalf("a base backup would start too early: %v", r.progress)
		}
		r.now = r.now.Add(lostAfter + 1)
	}
	if !Running(r.progress) || GapCount(r.progress) != 1 {
		t.Errorf("the progress is %v", r.progress)
	}
}
