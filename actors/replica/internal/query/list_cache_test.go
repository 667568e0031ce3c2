package query

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/index"
	"github.com/ringmaster/ringmaster/actors/internal/library"
	"github.com/ringmaster/ringmaster/actors/replica/internal/apply"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// countedReads counts the scans of a store, and its reads of single rows.
type countedReads struct {
	rows.Store
	scans, gets int
}

func (s *countedReads) Scan(from, to []byte, visit func(key, value []byte) error) error {
	s.scans++
	return s.Store.Scan(from, to, visit)
}

func (s *countedReads) ScanBack(from, to []byte, visit func(key, value []byte) error) error {
	s.scans++
	return s.Store.ScanBack(from, to, visit)
}

func (s *countedReads) Get(key []byte) ([]byte, bool, error) {
	s.gets++
	return s.Store.Get(key)
}

// readsOf returns the answer of the whole group, and what it has read from the store.
func (tb *table) readsOf(q actors.ListQuery) (*messages.FoundActors, *countedReads) {
	tb.t.Helper()
	reads := &countedReads{Store: tb.store}
	tb.env.Cfg.Store = reads
	defer func() { tb.env.Cfg.Store = tb.store }()
	return tb.merged(q, 0, groupSize, nil), reads
}

// newFilledGroup returns a group with the actors 0 to count-1. Each has its number as its term.
func newFilledGroup(t *testing.T, count int, limits shared.Limits) *table {
	tb := newGroup(t, 1, limits)
	for i := range count {
		tb.set(fmt.Sprint(i), &[3]int{1, i, 0})
	}
	tb.flush()
	return tb
}

func TestCachedListsReadOnlyTheStatesOfTheirPage(t *testing.T) {
	for name, c := range map[string]struct {
		q             actors.ListQuery
		positionsOnly bool
		actors, gets  int
	}{
		"one match":       {q: rareValue, actors: 1, gets: 1},
		"several values":  {q: actors.ListQuery{Where: "message = a and term in (3, 50, 170, 999)"}, actors: 3, gets: 3},
		"newest":          {q: actors.ListQuery{OrderBy: "message", Descending: true, Limit: 20}, actors: 20, gets: 20},
		"keys":            {q: actors.ListQuery{First: "5", Limit: 20}, actors: 20, gets: 20},
		"many states":     {q: actors.ListQuery{Limit: 100, States: true}, actors: 100, gets: 100},
		"offset":          {q: actors.ListQuery{Where: "message = a", Limit: 300}, positionsOnly: true, actors: 300},
		"offset of keys":  {q: actors.ListQuery{Limit: 300}, positionsOnly: true, actors: 300},
		"count":           {q: actors.ListQuery{Where: "message = a", CountOnly: true}, actors: 400},
		"count of a part": {q: actors.ListQuery{Prefix: "1", CountOnly: true}, actors: 111},
	} {
		tb := newFilledGroup(t, 400, shared.Limits{})
		tb.positionsOnly = c.positionsOnly
		tb.readsOf(c.q)
		tb.set("3", &[3]int{1, 3, 1}) // a change must not cost the cache its ranges
		tb.flush()
		found, reads := tb.readsOf(c.q)
		if n := len(found.GetActors()) + int(found.GetCount()); n != c.actors || reads.scans != 0 || reads.gets != c.gets {
			t.Errorf("%s: %d actors cost %d scans and %d reads, want %d actors and %d reads",
				name, n, reads.scans, reads.gets, c.actors, c.gets)
		}
	}
}

func TestShortListHasItsStatesWithoutASecondQuestion(t *testing.T) {
	tb := newFilledGroup(t, 10, shared.Limits{})
	tb.positionsOnly = true
	for _, where := range []string{"", "message = a"} {
		for limit, wantGets := range map[int]int{9: 0, 10: 10} {
			found, reads := tb.readsOf(actors.ListQuery{Where: where, States: true, Limit: limit})
			if hasState := found.GetActors()[0].GetActor().GetState() != nil; reads.gets != wantGets || hasState != (wantGets > 0) {
				t.Errorf("%q, limit %d: %d reads returned %v", where, limit, reads.gets, found)
			}
		}
	}
}

// The partitions need the whole budget, however many ranges the cache has counted before its gap.
func TestCountThatMeetsAGapLateIsComplete(t *testing.T) {
	tb := newFilledGroup(t, 100, shared.Limits{ScanRows: 4})
	q := actors.ListQuery{Where: "message = a and term in (0, 1, 2, 3, 4, 5, 99)", CountOnly: true}
	for range 10 { // each count fills a little more
		all := &messages.FoundActors{}
		tb.gather(all, q, 0, groupSize-1, nil)
		if all.GetCount() != 7 {
			t.Fatalf("counted %d", all.GetCount())
		}
	}
}

func TestLargePageOfKeysScansThePartitions(t *testing.T) {
	tb := newFilledGroup(t, 400, shared.Limits{})
	found, reads := tb.readsOf(actors.ListQuery{Limit: scannedShare * groupSize})
	if len(found.GetActors()) != scannedShare*groupSize || reads.gets != 0 || tb.env.CachedLists.Load() != 0 {
		t.Errorf("%d actors cost %d reads, and %d bytes of cache", len(found.GetActors()), reads.gets, tb.env.CachedLists.Load())
	}
}

func TestScatteredLookupsCompleteTheList(t *testing.T) {
	const count = 600
	tb := newFilledGroup(t, count, shared.Limits{ScanRows: 400})
	misses := func() (n int) {
		for _, term := range tb.rng.Perm(count) {
			found, reads := tb.readsOf(actors.ListQuery{Where: fmt.Sprint("message = a and term = ", term)})
			if len(found.GetActors()) != 1 {
				t.Fatalf("term %d: got %v", term, found)
			}
			n += min(reads.scans, 1)
		}
		return n
	}
	// A load reads up to 25 entries of each partition, and the actors from 100 to 599 are in five of them.
	if n := misses(); n < 2 || n > 25 {
		t.Errorf("%d of %d lookups read the partitions", n, count)
	}
	tb.lists.memory.Evict()
	if n := misses(); n != 1 {
		t.Errorf("after one eviction, %d lookups read the partitions", n)
	}
}

// The partitions need many questions for many values. If only the first one filled the cache, many such lists would be slow.
func TestOneListWithManyValuesCompletesTheCache(t *testing.T) {
	tb := newFilledGroup(t, 300, shared.Limits{ScanRows: 400})
	var terms []string
	for term := range 300 {
		terms = append(terms, fmt.Sprint(term))
	}
	q := actors.ListQuery{Where: "message = a and term in (" + strings.Join(terms, ",") + ")", Limit: 1000}
	all := &messages.FoundActors{}
	tb.gather(all, q, 0, groupSize-1, nil)
	l := tb.lists.lists[0]
	if gap, found := l.set.FirstGap(l.all.From, l.all.To); found || len(all.GetActors()) != len(terms) {
		t.Errorf("got %d actors, and the cache ends at %q", len(all.GetActors()), gap)
	}
}

func TestFullCacheKeepsTheRangesThatAreRead(t *testing.T) {
	tb := newFilledGroup(t, 600, shared.Limits{ScanRows: 400, ActivationBytes: 12_000})
	newest := actors.ListQuery{OrderBy: "message", Descending: true, Limit: 5}
	tb.readsOf(newest)
	tb.readsOf(newest)
	for term := range 100 {
		tb.readsOf(actors.ListQuery{Where: fmt.Sprint("message = a and term = ", 5*term)})
		if _, reads := tb.readsOf(newest); reads.scans != 0 {
			t.Fatalf("after %d other lookups, the newest actors cost %d scans", term+1, reads.scans)
		}
	}
}

func TestCachedListsAreDropped(t *testing.T) {
	for name, event := range map[string]func(*table){
		"snapshot":     (*table).RowsReplaced,
		"restore":      (*table).RowsRestored,
		"split":        (*table).Shrunk,
		"slave":        func(tb *table) { tb.SetMaster(nil) },
		"unused":       func(tb *table) { tb.env.Tick += cachedTicks + 1 },
		"short memory": func(tb *table) { tb.env.Cfg.Limits.ActivationBytes = 1 },
		"dropped index": func(tb *table) {
			entries := rows.IndexEntryKey("k", index.Prefix(tb.x.ID))
			tb.commitIndexed([]*messages.IndexChange{{Operation: apply.IndexDeletePrefix, Key: entries}})
		},
	} {
		tb := newFilledGroup(t, 10, shared.Limits{})
		tb.env.Tick = 5 * cachedTicks
		tb.readsOf(rareValue)
		tb.lists.ticked()
		before := tb.env.CachedLists.Load()
		event(tb)
		tb.lists.ticked()
		if after := tb.env.CachedLists.Load(); before == 0 || after != 0 {
			t.Errorf("%s: %d bytes before, %d after", name, before, after)
		}
	}
}

// unloadedLog belongs to a replica whose store does not have the rows of its snapshot yet.
type unloadedLog struct{ Log }

func (unloadedLog) RowsLoaded() bool { return false }

func TestNothingIsCachedWhileRowsArriveWithoutTurns(t *testing.T) {
	for name, event := range map[string]func(*table){
		"snapshot": func(tb *table) { tb.lists.log = unloadedLog{} },
		"restore": func(tb *table) {
			tb.env.Cfg.Table = func() *messages.Table { return &messages.Table{Restoring: 1} }
		},
	} {
		tb := newGroup(t, 1, shared.Limits{})
		event(tb)
		tb.readsOf(rareValue)
		if tb.env.CachedLists.Load() != 0 {
			t.Errorf("%s: the cache has %d bytes", name, tb.env.CachedLists.Load())
		}
	}
}

// A master answers a question as soon as its entry is applied.
func TestListSeesAnEntryBeforeTheReaderIsNotified(t *testing.T) {
	tb := newFilledGroup(t, 3, shared.Limits{})
	q := actors.ListQuery{Limit: 10}
	tb.readsOf(q)
	tb.state.Applied++
	data, _ := proto.Marshal(&messages.Entry{Term: tb.env.Term, Turns: []*messages.Turn{created("k", "new", 0)}})
	tb.state.Add(tb.env.Term, data, nil)
	if found, _ := tb.readsOf(q); len(found.GetActors()) != 4 {
		t.Errorf("got %v", found)
	}
}

func created(kind, key string, offset uint32) *messages.Turn {
	return &messages.Turn{Kind: kind, Key: key, Version: 1, Offset: offset, State: rows.StateChange(nil, []byte{8, 1})}
}

func keysOf(found *messages.FoundActors) (keys []string) {
	for _, f := range found.GetActors() {
		keys = append(keys, f.GetActor().GetKey())
	}
	return keys
}

func TestCachedListsIgnoreTheChangesOfOthers(t *testing.T) {
	tb := newFilledGroup(t, 2, shared.Limits{})
	queries := []actors.ListQuery{{Limit: 10}, {OrderBy: "message"}}
	for _, q := range queries {
		tb.readsOf(q)
	}
	entry := index.Entry(tb.x.ID, tb.x.Fields, "foreign", nil)
	tb.commitIndexed([]*messages.IndexChange{
		{Key: rows.IndexEntryKey("other", entry)},
		{Key: entry},
		{Key: rows.IndexEntryKey("k", index.Prefix(tb.x.ID+1)), Operation: apply.IndexDeletePrefix},
		{Key: rows.IndexEntryKey("k", entry), Offset: groupSize}, // a recovery has removed that partition
	}, created("other", "foreign", 0), created("k", "moved", groupSize), &messages.Turn{Kind: "k", Key: "stateless"})
	for _, q := range queries {
		if found, reads := tb.readsOf(q); !slices.Equal(keysOf(found), []string{"0", "1"}) || reads.scans != 0 {
			t.Errorf("%+v: got %v with %d scans", q, keysOf(found), reads.scans)
		}
	}
}

func TestEachKindAndIndexHasItsOwnList(t *testing.T) {
	tb := newGroup(t, 1, shared.Limits{})
	set := func(*actors.Tx[*messages.Reply], *messages.Reply) (*messages.Reply, error) { return nil, nil }
	opened := map[*cachedList]bool{}
	for range 2 {
		for _, kind := range []string{"a", "b"} {
			b := actors.Define(kind, actors.Index("term"), actors.Index("index"),
				actors.On(actors.NewCommand[*messages.Reply, *messages.Reply](kind, "Set"), set))
			for _, x := range append(b.Indexes(), nil) {
				opened[tb.lists.open(tb.state.Partitions(), b, x)] = true
			}
		}
	}
	if len(opened) != 6 || opened[nil] {
		t.Errorf("two kinds with two indexes each have %d lists", len(opened))
	}
}

func TestCacheAnswersOnlyWhileItsIndexIsReady(t *testing.T) {
	tb := newFilledGroup(t, 10, shared.Limits{})
	setRow := func(offset uint32, ready bool) {
		row, _ := proto.Marshal(&messages.IndexRow{Kind: "k", Fields: tb.x.Fields, Ready: ready, Built: 10 + uint64(offset)})
		tb.commitIndexed([]*messages.IndexChange{{Key: rows.IndexKey("k", tb.x.ID), Value: row, Offset: offset}})
	}
	setRow(0, true)
	for _, ready := range []bool{true, false, true} {
		setRow(2, ready)
		found, _ := tb.readsOf(rareValue)
		if whole := found.GetMerged().GetOthers() == groupSize-1; whole != ready || found.GetIndex().GetBuilt() != 10 {
			t.Errorf("ready %t: got %v, want the status of the first partition", ready, found)
		}
	}
}

func TestWritesEvictRangesWithoutAQuestion(t *testing.T) {
	tb := newFilledGroup(t, 1, shared.Limits{ActivationBytes: 2000})
	tb.readsOf(actors.ListQuery{Limit: 10})
	for i := range 300 {
		tb.commit(created("k", fmt.Sprint("key ", i), 0))
		if used := tb.env.CachedLists.Load(); used > tb.lists.memoryLimit() || used != tb.lists.memory.Bytes() {
			t.Fatalf("the node counts %d of %d bytes", used, tb.lists.memory.Bytes())
		}
	}
}

func TestOnlyTheirPrefixListsTheWorkersOfMaps(t *testing.T) {
	for _, isWorkflow := range []bool{true, false} {
		tb := newFilledGroup(t, 1, shared.Limits{})
		if isWorkflow {
			tb.env.Cfg.Behaviors["k"].Hints().Workflow = &library.Workflow{}
		}
		var workers, runs []string
		for i := range uint32(2) { // the cache loads the first worker, and gets the second one from the log
			workers = append(workers, protocol.MapWorkerKey(protocol.PastMaps, i))
			runs = append(runs, fmt.Sprint("a", i))
			tb.commit(created("k", workers[i], 1), created("k", runs[i], 2))
			want := append([]string{"0"}, runs...)
			if !isWorkflow {
				want = append(want, workers...)
			}
			for _, limit := range []int{10, 1000} {
				if found, _ := tb.readsOf(actors.ListQuery{Limit: limit}); !slices.Equal(keysOf(found), want) {
					t.Errorf("workflow %t, limit %d: got %v, want %v", isWorkflow, limit, keysOf(found), want)
				}
			}
			found, _ := tb.readsOf(actors.ListQuery{Prefix: protocol.MapWorkerPrefix, Limit: 10})
			if !slices.Equal(keysOf(found), workers) {
				t.Errorf("workflow %t, with the prefix: got %v, want %v", isWorkflow, keysOf(found), workers)
			}
		}
	}
}

// A range that ended at the damage would lack the later entries.
func TestDamagePausesLoads(t *testing.T) {
	tb := newDamageTable(t)
	tb.set("1b", &[3]int{1, 4, 0})
	tb.flush()
	row := tb.indexEntryOf("1b")
	good, _, _ := tb.store.Get(row)
	tb.damage(row)
	tb.want("a lookup of another value", find(inGroup), "0a 0b 0c 1a")
	tb.want("a lookup across the damage", pageOf(actors.ListQuery{Where: "message = a"}, inGroup), retryAfterRepair)
	tb.put(row, good)
	tb.want("after the repair", pageOf(actors.ListQuery{Where: "message = a"}, inGroup), "0a 0b 0c 1a 1b")
	if used := tb.env.CachedLists.Load(); used != 0 {
		t.Errorf("during the pause, the cache has %d bytes", used)
	}
	tb.env.Tick += loadPauseTicks
	tb.want("after the pause", find(inGroup), "0a 0b 0c 1a")
	tb.damage(row)
	tb.want("a cached entry needs no row", pageOf(actors.ListQuery{Where: "message = a"}, inGroup), "0a 0b 0c 1a 1b")
}

func TestCachedKeysReportDamagedStates(t *testing.T) {
	tb := newDamageTable(t)
	tb.want("before the damage", list(inGroup), "0a 0b 0c 1a")
	tb.damage(tb.stateRow("0b"))
	tb.want("during the repair", list(inGroup), retryAfterRepair)
	tb.lose(tb.stateRow("0b"))
	tb.want("after the loss", list(inGroup), "0a (0b) 0c 1a")
	tb.want("with states", list(inGroup, withStates), failsForGood)
}

// States of this size exhaust a load before it has read all partitions.
func TestLargeStatesAreListedWithoutTheCache(t *testing.T) {
	tb := newFilledGroup(t, 40, shared.Limits{ScanBytes: 60})
	all := &messages.FoundActors{}
	tb.gather(all, actors.ListQuery{Limit: 10}, 0, groupSize-1, nil)
	if len(all.GetActors()) != 40 || tb.env.CachedLists.Load() != 0 {
		t.Errorf("got %d actors, and %d bytes of cache", len(all.GetActors()), tb.env.CachedLists.Load())
	}
}

// The source of a cached entry can't name all partitions of such a group.
func TestVeryLargeGroupListsTheActorsOfItsLastPartition(t *testing.T) {
	const last = math.MaxUint8 + 1
	tb := newGroup(t, 1, shared.Limits{})
	tb.state.Reset(&messages.AppliedRow{Index: 50, Term: 1, Others: make([][]byte, last)})
	tb.commit(created("k", "a", last))
	tb.flush()
	if found := tb.merged(actors.ListQuery{Limit: 10}, 0, last, nil).GetActors(); len(found) != 1 || found[0].GetActor().GetVersion() != 1 {
		t.Errorf("got %v", found)
	}
}

func TestLoadsAreCountedAtOnce(t *testing.T) {
	tb := newFilledGroup(t, 10, shared.Limits{})
	tb.readsOf(rareValue)
	if used := tb.env.CachedLists.Load(); used == 0 || used != tb.lists.memory.Bytes() {
		t.Errorf("the node counts %d of %d bytes", used, tb.lists.memory.Bytes())
	}
}

func TestCachedPageEndsWithItsBudget(t *testing.T) {
	tb := newFilledGroup(t, 30, shared.Limits{})
	tb.positionsOnly = true
	q := actors.ListQuery{Limit: 30}
	tb.readsOf(q)
	tb.env.Cfg.Limits.ScanRows = 5
	if found, reads := tb.readsOf(q); len(found.GetActors()) != 5 || len(found.GetNext()) == 0 || reads.scans != 0 {
		t.Errorf("%d scans found %v", reads.scans, found)
	}
}

// Without room, the cache loads each value on its own. One question must not do that for all of its values.
func TestLoadsEndWithTheirBudget(t *testing.T) {
	var terms []string
	for term := range 100 {
		terms = append(terms, fmt.Sprint(term))
	}
	q := actors.ListQuery{Where: "message = a and term in (" + strings.Join(terms, ",") + ")", OrderBy: "term", Limit: 100}
	for _, limits := range []shared.Limits{{ScanRows: 500}, {ScanBytes: 500}} {
		limits.ActivationBytes = 1
		tb := newFilledGroup(t, 100, limits)
		tb.positionsOnly = true
		found, reads := tb.readsOf(q)
		// The page looks one actor ahead.
		if n := len(found.GetActors()); n == 0 || n > 20 || len(found.GetNext()) == 0 || reads.scans > (n+3)*groupSize {
			t.Errorf("%d rows, %d bytes: %d scans found %d actors", limits.ScanRows, limits.ScanBytes, reads.scans, n)
		}
	}
}
