package query

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/index"
	"github.com/ringmaster/ringmaster/actors/internal/call"
	"github.com/ringmaster/ringmaster/actors/replica/internal/apply"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/messages"
)

const groupSize = 8

// newGroup returns a table whose actors are in several partitions. The last one stays empty, and has no IndexRow.
func newGroup(t *testing.T, seed uint64, limits shared.Limits) *table {
	tb := newTable(t, seed, limits)
	tb.summaries.log = loadedLog{}
	tb.state.Reset(&messages.AppliedRow{Index: 20, Term: 1, Others: make([][]byte, groupSize-1)})
	tb.others = groupSize - 2
	ready, _ := proto.Marshal(&messages.IndexRow{Kind: "k", Fields: tb.x.Fields, Ready: true})
	for offset := range tb.others + 1 {
		tb.commitIndexed([]*messages.IndexChange{{Key: rows.IndexKey("k", tb.x.ID), Value: ready, Offset: offset}})
	}
	return tb
}

// merged returns one answer for the partitions from an offset on, in the form of a lookup's.
func (tb *table) merged(q actors.ListQuery, offset, others uint32, after []byte) *messages.FoundActors {
	tb.t.Helper()
	q.Kind = "k"
	page, _ := q.Question()
	merge := &messages.MergePartitions{Others: others, Limit: uint32(q.Limit)}
	found, list := &messages.FoundActors{}, &messages.ActorList{}
	var answer proto.Message = found
	if find := page.GetFind(); find != nil {
		find.Merge, find.After = merge, after
	} else {
		ask := page.GetList()
		ask.Merge, ask.After, answer = merge, string(after), list
	}
	question := &messages.Question{Question: &messages.Question_Page{Page: page}}
	reply := tb.Answer(&call.Request{Partition: 7 + uint64(offset), Call: &messages.Call{Question: question}})
	if reply.GetCode() != actors.CodeOK || proto.Unmarshal(reply.GetPayload(), answer) != nil {
		tb.t.Fatalf("%v: %v", page, reply)
	}
	if q.Where == "" {
		found = &messages.FoundActors{Count: list.GetCount(), Next: []byte(list.GetNextAfter()), Merged: list.GetMerged()}
	}
	for _, a := range list.GetActors() {
		found.Actors = append(found.Actors, &messages.FoundActor{Position: []byte(a.GetKey()), Actor: a})
	}
	return found
}

// gather adds all matches of some partitions after a position.
func (tb *table) gather(all *messages.FoundActors, q actors.ListQuery, offset, others uint32, after []byte) {
	found := tb.merged(q, offset, others, after)
	all.Count += found.GetCount()
	all.Actors = append(all.Actors, found.GetActors()...)
	covered := found.GetMerged().GetOthers()
	if len(found.GetNext()) > 0 {
		tb.gather(all, q, offset, covered, found.GetNext())
	}
	if covered < others {
		tb.gather(all, q, offset+covered+1, others-covered-1, after)
	}
}

func TestMergedAnswersMatchTheModel(t *testing.T) {
	for seed := range uint64(12) {
		tb := newGroup(t, seed, shared.Limits{ScanRows: 4 << (seed % 8)})
		for range 200 {
			values := &[3]int{tb.rng.IntN(5), tb.rng.IntN(5), tb.rng.IntN(5)}
			if tb.rng.IntN(8) == 0 {
				values = nil
			}
			tb.set(fmt.Sprint(tb.rng.IntN(80)), values)
			if tb.rng.IntN(5) == 0 {
				tb.step()
			}
			q := actors.ListQuery{Limit: 1 + tb.rng.IntN(20), Descending: tb.rng.IntN(2) == 0, CountOnly: tb.rng.IntN(4) == 0}
			want := slices.Sorted(maps.Keys(tb.records))
			if tb.rng.IntN(5) > 0 {
				filter := tb.drawFilter()
				q.Where = strings.Join(filter.conditions, " and ")
				want = tb.want(filter)
			}
			all := &messages.FoundActors{}
			tb.gather(all, q, 0, groupSize-1, nil)
			slices.SortFunc(all.Actors, func(a, b *messages.FoundActor) int { return slices.Compare(a.GetPosition(), b.GetPosition()) })
			right := slices.EqualFunc(all.Actors, want, func(f *messages.FoundActor, key string) bool { return f.Actor.Key == key })
			if q.CountOnly {
				right = all.GetCount() == uint64(len(want))
			}
			if !right {
				t.Fatalf("seed %d, %+v: got %v, want %v", seed, q, all, want)
			}
		}
		tb.Stop()
		if left := tb.env.Summaries.Load(); left != 0 {
			t.Errorf("seed %d: %d bytes are still counted", seed, left)
		}
	}
}

// countedScans counts the scans of a store.
type countedScans struct {
	rows.Store
	count int
}

func (s *countedScans) Scan(from, to []byte, visit func(key, value []byte) error) error {
	s.count++
	return s.Store.Scan(from, to, visit)
}

var rareValue = actors.ListQuery{Where: "message = a and term = 3"}

func TestLookupReadsOnlyPartitionsWithItsValue(t *testing.T) {
	tb := newGroup(t, 1, shared.Limits{})
	for i := range 400 { // filters fill up meanwhile
		tb.set(fmt.Sprint(i), &[3]int{1, i, 0})
		tb.merged(rareValue, 0, groupSize, nil)
	}
	store := &countedScans{Store: tb.store}
	tb.env.Cfg.Store = store
	if found := tb.merged(rareValue, 0, groupSize, nil); len(found.GetActors()) != 1 || store.count != 1 {
		t.Errorf("%d scans found %v", store.count, found)
	}
}

func TestSummariesAreDropped(t *testing.T) {
	for name, event := range map[string]func(*table){
		"snapshot":     (*table).RowsReplaced,
		"restore":      (*table).RowsRestored,
		"split":        (*table).Shrunk,
		"slave":        func(tb *table) { tb.SetMaster(nil) },
		"unused":       func(tb *table) { tb.env.Tick += summaryTicks + 1 },
		"short memory": func(tb *table) { tb.env.Cfg.Limits.ActivationBytes = 1 },
	} {
		tb := newGroup(t, 1, shared.Limits{})
		tb.merged(rareValue, 0, groupSize, nil)
		tb.summaries.ticked()
		before := tb.env.Summaries.Load()
		event(tb)
		tb.summaries.ticked()
		if after := tb.env.Summaries.Load(); before == 0 || after != 0 {
			t.Errorf("%s: %d bytes before, %d after", name, before, after)
		}
	}
}

func TestAnswerEndsBeforeAnIndexThatIsNotReady(t *testing.T) {
	tb := newGroup(t, 1, shared.Limits{})
	tb.set("1", &[3]int{})
	wantOthers := func(want uint32) {
		t.Helper()
		if got := tb.merged(rareValue, 0, groupSize, nil).GetMerged(); got.GetOthers() != want || got.GetGroupEnd() != 6+groupSize {
			t.Errorf("got %v, want %d others", got, want)
		}
	}
	wantOthers(groupSize - 1)
	tb.commit(&messages.Turn{Kind: "k", Key: "unindexed", Version: 1, Offset: groupSize - 1, State: rows.StateChange(nil, []byte{8, 1})})
	wantOthers(groupSize - 2)
	tb.commitIndexed([]*messages.IndexChange{{Operation: apply.IndexDelete, Key: rows.IndexKey("k", tb.x.ID), Offset: tb.offsetOf("1")}})
	wantOthers(tb.offsetOf("1") - 1)
}

func TestLeadingValuesFollowTheEncodingOfEntries(t *testing.T) {
	for kind := protoreflect.DoubleKind; kind <= protoreflect.Sint64Kind; kind++ {
		fields := []*messages.IndexField{{Path: []int32{1}, Type: int32(kind)}, {Path: []int32{2}, Type: int32(kind), HasPresence: true}}
		entry := index.Entry(1, fields, "key", []byte{10, 2, 0, 1})[index.IDBytes:]
		if count, length := leadingValues(fields, entry); count != 2 || string(entry[length:]) != "\x00key" {
			t.Errorf("%v: %d values in %d bytes of %q", kind, count, length, entry)
		}
	}
}
