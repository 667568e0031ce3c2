package apply

import (
	"fmt"
	"slices"
	"testing"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/actors/replica/rows/memstore"
	"github.com/ringmaster/ringmaster/messages"
)

func TestDeletionNeedsRangeOnlyForLargeBuckets(t *testing.T) {
	id, neighbor := actors.ActorID{Kind: "room", Key: "a"}, actors.ActorID{Kind: "room", Key: "ab"}
	post := func(key string) *messages.Turn {
		return &messages.Turn{Kind: id.Kind, Key: id.Key, Buckets: []*messages.BucketWrite{{Bucket: "posts", Key: []byte(key)}}}
	}
	deletion := &messages.Turn{
		Kind: id.Kind, Key: id.Key, State: &messages.StateChange{Change: &messages.StateChange_Deleted{Deleted: true}},
	}
	for _, test := range []struct {
		entries, bytes int
		ranges         bool
	}{{0, 0, false}, {listedEntries, 10, false}, {listedEntries + 1, 10, true}, {2, listedBytes / 2, true}} {
		store := memstore.New()
		store.Edit(rows.Op{Key: rows.BucketKey(0, neighbor, "posts", []byte("0"))})
		for i := range test.entries {
			store.Edit(rows.Op{Key: rows.BucketKey(0, id, "posts", fmt.Append(nil, i)), Value: make([]byte, test.bytes)})
		}
		env := shared.NewEnv(shared.NewNode(shared.Config{Store: store}), 0, 1)
		_, ops := Replay(env, &messages.AppliedRow{}, func(yield func(uint64, *messages.Entry) bool) {
			yield(1, &messages.Entry{Turns: []*messages.Turn{post("unwritten"), deletion, post("0"), deletion, post("1")}})
		})
		if got := slices.ContainsFunc(ops, func(o rows.Op) bool { return o.Kind == rows.DeleteRange }); got != test.ranges {
			t.Errorf("%+v: a range is deleted: %v", test, got)
		}
		store.Edit(ops...)
		var got []string
		for key := range store.All() {
			got = append(got, key)
		}
		slices.Sort(got)
		want := []string{string(rows.BucketKey(0, id, "posts", []byte("1"))), string(rows.BucketKey(0, neighbor, "posts", []byte("0")))}
		if !slices.Equal(got, want) {
			t.Errorf("%+v: the rows are %q, want %q", test, got, want)
		}
	}
}

func TestReaderBucketsAddOnlyNewTurns(t *testing.T) {
	f := newFixture(t)
	keys := func(b *rows.Buckets) (list []string) {
		if err := b.Each("posts", func(key, _ []byte) bool { list = append(list, string(key)); return true }); err != nil {
			t.Fatal(err)
		}
		return list
	}
	post := func(key string, gone bool) *turn {
		return &turn{Buckets: []*messages.BucketWrite{{Bucket: "posts", Key: []byte(key), Deleted: gone}}}
	}
	f.commit(post("a", false))
	f.check("the first read", "[a]", keys(f.pt.ReaderBuckets(alice)))
	earlier := f.pt.Buckets(alice)
	f.commit(post("b", false), post("a", true))
	f.check("after further turns", "[b]", keys(f.pt.ReaderBuckets(alice)))
	f.check("an earlier view", "[a]", keys(earlier))
	f.flush()
	f.commit(post("c", false))
	f.check("after a write of rows", "[b c]", keys(f.pt.ReaderBuckets(alice)))
	f.commit(&turn{State: deleted}, post("d", false))
	f.check("after a deletion", "[d]", keys(f.pt.ReaderBuckets(alice)))
	f.check("another actor", "[]", keys(f.pt.ReaderBuckets(bob)))
	if got := testing.AllocsPerRun(3, func() { f.pt.ReaderBuckets(alice) }); got > 1 {
		t.Errorf("a read without new turns makes %v allocations", got)
	}
}
