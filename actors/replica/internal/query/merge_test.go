package query

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"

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
	tb.lists.log = loadedLog{}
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
	page, err := q.Question()
	if err != nil {
		tb.t.Fatal(err)
	}
	page.PositionsOnly, page.StateBytes = tb.positionsOnly, 1000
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
	if !q.UsesIndex() {
		found = &messages.FoundActors{
			Count: list.GetCount(), Next: []byte(list.GetNextAfter()), Merged: list.GetMerged(), Positions: list.GetPositions(),
		}
	}
	for _, position := range found.GetPositions() {
		a := &messages.ListedActor{Key: index.Key(position)}
		found.Actors = append(found.Actors, &messages.FoundActor{Position: position, Actor: a})
	}
	for _, a := range list.GetActors() {
		found.Actors = append(found.Actors, &messages.FoundActor{Position: []byte(a.GetKey()), Actor: a})
	}
	return found
}

// gather adds all matches of some partitions after a position.
func (tb *table) gather(all *messages.FoundActors, q actors.ListQuery, offset, others uint32, after []byte) {
	found := tb.merged(q, offset, others, after)
	if len(found.GetActors()) > q.Limit {
		tb.t.Fatalf("%+v: an answer has %d actors", q, len(found.GetActors()))
	}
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

// drawQuery returns a query of any form, and the keys that it selects, in ascending order.
func (tb *table) drawQuery() (q actors.ListQuery, want []string) {
	q = actors.ListQuery{Limit: 1 + tb.rng.IntN(30), Descending: tb.rng.IntN(2) == 0, CountOnly: tb.rng.IntN(4) == 0}
	q.States = !q.CountOnly && tb.rng.IntN(2) == 0
	switch tb.rng.IntN(6) {
	case 0:
		q.OrderBy = "message, term"
		return q, tb.want(modelFilter{})
	case 1, 2:
		q.Prefix = []string{"", "", "1", "23"}[tb.rng.IntN(4)]
		q.First = []string{"", "", "15", "3"}[tb.rng.IntN(4)]
		q.Last = []string{"", "", "3", "55"}[tb.rng.IntN(4)]
		return q, slices.DeleteFunc(slices.Sorted(maps.Keys(tb.records)), func(key string) bool {
			return !strings.HasPrefix(key, q.Prefix) || key < q.First || (q.Last != "" && key > q.Last)
		})
	}
	filter := tb.drawFilter()
	q.Where = strings.Join(filter.conditions, " and ")
	if first := tb.rng.IntN(2 * len(indexedFields)); first < filter.fixed { // fields after "in" count for the order too
		q.OrderBy = strings.Join(indexedFields[first:], ",")
		filter.fixed = first
	}
	return q, tb.want(filter)
}

// checkMerged compares all answers to a random query with the model.
func (tb *table) checkMerged() {
	tb.t.Helper()
	q, want := tb.drawQuery()
	tb.positionsOnly = !q.States && tb.rng.IntN(3) == 0
	all := &messages.FoundActors{}
	tb.gather(all, q, 0, groupSize-1, nil)
	slices.SortFunc(all.Actors, func(a, b *messages.FoundActor) int { return slices.Compare(a.GetPosition(), b.GetPosition()) })
	right := slices.EqualFunc(all.Actors, want, func(f *messages.FoundActor, key string) bool {
		a := f.GetActor()
		row := tb.records[key].row
		hasState := !q.States || string(a.GetState()) == string(row.GetState())
		return a.GetKey() == key && hasState && (tb.positionsOnly || a.GetVersion() == row.GetVersion())
	})
	if q.CountOnly {
		right = all.GetCount() == uint64(len(want))
	}
	if !right {
		tb.t.Fatalf("%+v: got %v, want %v", q, all, want)
	}
}

// Small budgets end answers and loads anywhere, and little memory evicts ranges between the questions.
func TestMergedAnswersMatchTheModel(t *testing.T) {
	for seed := range uint64(24) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			limits := shared.Limits{ScanRows: 4 << (seed % 8), ActivationBytes: []int{0, 3000, 12_000}[seed%3]}
			if seed%5 == 0 {
				limits.AnswerBytes = 200
			}
			tb := newGroup(t, seed, limits)
			for range 200 {
				values := &[3]int{tb.rng.IntN(5), tb.rng.IntN(5), tb.rng.IntN(5)}
				if tb.rng.IntN(8) == 0 {
					values = nil
				}
				tb.set(fmt.Sprint(tb.rng.IntN(80)), values)
				if tb.rng.IntN(5) == 0 {
					tb.step()
				}
				if tb.rng.IntN(40) == 0 {
					tb.lists.dropAll()
				}
				tb.checkMerged()
				if used := tb.env.CachedLists.Load(); used > tb.lists.memoryLimit() {
					t.Fatalf("the cache has %d bytes", used)
				}
			}
			tb.Stop()
			if left := tb.env.CachedLists.Load(); left != 0 {
				t.Errorf("%d bytes are still counted", left)
			}
		})
	}
}

var rareValue = actors.ListQuery{Where: "message = a and term = 3"}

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
