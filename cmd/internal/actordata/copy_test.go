package actordata

import (
	"fmt"
	"os"
	"slices"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

func rowOf(key []byte, m proto.Message) *messages.Row {
	value, _ := proto.Marshal(m)
	return &messages.Row{Key: rows.RelativeKey(key), Value: value}
}

func TestPartitionsAreMergedByKey(t *testing.T) {
	id := func(key string) actors.ActorID { return actors.ActorID{Kind: "cart", Key: key} }
	state := func(id actors.ActorID) *messages.Row {
		return rowOf(rows.ActorKey(0, id), &messages.ActorRow{State: []byte(id.Key), BehaviorVersion: 2})
	}
	entry := func(key, name string) *messages.Row {
		return &messages.Row{Key: rows.RelativeKey(rows.BucketKey(0, id(key), "lines", []byte(name))), Value: []byte(key)}
	}
	partitions := [][]*messages.Row{
		{
			entry("a", "\x00\x01"), entry("a", "2"), entry("c", "1"), entry("d", "1"),
			state(id("a")), state(id("d")), state(actors.ActorID{Kind: "carts", Key: "a"}),
		},
		{
			entry("b", "1"), rowOf(rows.TimerKey(0, id("b"), "t"), &messages.TimerChange{Name: "t", Timer: &messages.Timer{}}),
			rowOf(rows.SendKey(0, 1, 1),
				&messages.Send{Partition: 1, Sequence: 1, Kind: "other", Key: "x", FromKind: "cart", FromKey: "b"}),
			state(id("aa")), state(id("b")),
		},
	}
	dir := t.TempDir()
	c, err := NewKindCopy("cart", "", dir)
	if err != nil {
		t.Fatal(err)
	}
	// The first attempt is discarded. Chunks have one row each, and those of the partitions alternate.
	for range 2 {
		if err := c.Reset(); err != nil {
			t.Fatal(err)
		}
		for i := range len(partitions[0]) {
			for p, list := range partitions {
				if i >= len(list) {
					continue
				}
				if err := c.Add(&messages.BackupChunk{Partition: uint64(p), Rows: list[i : i+1], Last: i == len(list)-1}); err != nil {
					t.Fatal(err)
				}
			}
		}
	}
	var got []string
	for a, err := range c.Actors() {
		if err != nil {
			t.Fatal(err)
		}
		text := fmt.Sprintf("%s v%d %q %d", a.Key, a.Version, a.State, a.Entries)
		for e, err := range a.Buckets {
			if err != nil {
				t.Fatal(err)
			}
			text += fmt.Sprintf(" %s/%q=%s", e.GetBucket(), e.GetKey(), e.GetValue())
		}
		got = append(got, text)
	}
	want := []string{
		`a v2 "a" 2 lines/"\x00\x01"=a lines/"2"=a`, `aa v2 "aa" 0`,
		`b v2 "b" 1 lines/"1"=b`, `c v0 "" 1 lines/"1"=c`, `d v2 "d" 1 lines/"1"=d`,
	}
	if !slices.Equal(got, want) {
		t.Errorf("got  %q\nwant %q", got, want)
	}
	wantTotals := CopyTotals{Actors: 4, Entries: 5, Timers: 1, Sends: 1}
	if got := c.Totals(); got != wantTotals {
		t.Errorf("got %+v, want %+v", got, wantTotals)
	}
	c.Close()
	if left, _ := os.ReadDir(dir); len(left) > 0 {
		t.Errorf("files are left: %v", left)
	}
}

func TestCommittedTransactionsAreAdded(t *testing.T) {
	c, err := NewKindCopy("cart", "", t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	session := protocol.AtomicSession(1, 1, 0)
	answers := &messages.SessionRow{}
	var entries, prepared, states []*messages.Row
	for i, a := range []struct {
		key               string
		stored, committed bool
		turn              *messages.Turn
	}{
		{"a", false, true, &messages.Turn{State: wholeState("created"), Sends: []*messages.Send{{}}}},
		{"b", true, true, &messages.Turn{State: wholeState("changed"), Buckets: []*Entry{
			{Bucket: "lines", Key: []byte("1"), Deleted: true}, {Bucket: "lines", Key: []byte("3")},
		}}},
		{"c", true, false, &messages.Turn{State: wholeState("not committed")}},
		{"d", true, true, &messages.Turn{State: &messages.StateChange{Change: &messages.StateChange_Deleted{Deleted: true}}}},
		{"e", true, true, &messages.Turn{Timers: []*messages.TimerChange{
			{Name: "new", Timer: &messages.Timer{}}, {Name: "moved", Timer: &messages.Timer{}, WasDue: 1},
		}}},
		{"f", false, true, &messages.Turn{}},
		{"g", false, true, &messages.Turn{Buckets: []*Entry{{Bucket: "lines", Key: []byte("4")}}}},
	} {
		id, number := actors.ActorID{Kind: "cart", Key: a.key}, uint64(i+1)
		a.turn.Kind, a.turn.Key, a.turn.BehaviorVersion = id.Kind, id.Key, 2
		prepared = append(prepared, rowOf(rows.Key(0, protocol.PreparedKey(id.Kind, id.Key)), &messages.PreparedTurn{
			Turn: a.turn, Sends: []*messages.Send{{}}, Request: &messages.RequestID{Client: session, Sequence: number},
		}))
		if a.committed {
			answers.Answers = append(answers.Answers, &messages.Answer{Sequence: number})
		}
		if a.stored {
			for _, line := range []string{"1", "2"} {
				entries = append(entries, rowOf(rows.BucketKey(0, id, "lines", []byte(line)), nil))
			}
			states = append(states, rowOf(rows.ActorKey(0, id), &messages.ActorRow{State: []byte("stored"), BehaviorVersion: 1}))
		}
	}
	decided := rowOf(rows.SessionKey(0, string(session)), answers)
	for p, list := range [][]*messages.Row{slices.Concat(entries, prepared, states), {decided}} {
		if err := c.Add(&messages.BackupChunk{Partition: uint64(p), Rows: list, Last: true}); err != nil {
			t.Fatal(err)
		}
	}
	c.FinishTransactions()
	var got []string
	for a, err := range c.Actors() {
		if err != nil {
			t.Fatal(err)
		}
		text := fmt.Sprintf("%s v%d %s %d:", a.ID(), a.Version, a.State, a.Entries)
		for e := range a.Buckets {
			text += string(e.GetKey())
		}
		got = append(got, text)
	}
	want := []string{"cart/a v2 created 0:", "cart/b v2 changed 2:23", "cart/c v1 stored 2:12", "cart/e v1 stored 2:12", "cart/g v2  1:4"}
	if !slices.Equal(got, want) || c.Totals().Sends != 1 || c.Totals().Timers != 1 {
		t.Errorf("got  %q with %+v\nwant %q with one send and one timer", got, c.Totals(), want)
	}
}

func wholeState(state string) *messages.StateChange {
	return &messages.StateChange{Change: &messages.StateChange_Whole{Whole: []byte(state)}}
}
