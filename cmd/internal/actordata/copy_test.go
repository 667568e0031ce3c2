package actordata

import (
	"fmt"
	"os"
	"slices"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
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
	if got, want := c.Totals(), (CopyTotals{Actors: 4, Entries: 5, Timers: 1, Sends: 1}); got != want {
		t.Errorf("got %+v, want %+v", got, want)
	}
	c.Close()
	if left, _ := os.ReadDir(dir); len(left) > 0 {
		t.Errorf("files are left: %v", left)
	}
}
