package query

import (
	"errors"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/internal/call"
	"github.com/ringmaster/ringmaster/actors/replica/internal/apply"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/actors/replica/turns"
	"github.com/ringmaster/ringmaster/messages"
)

// asked is a question and its reply, once there is one.
type asked struct {
	call.Request
	reply *messages.Reply
}

func (f *fixture) watch(ask *messages.WatchEvents) *asked {
	ask.Kind = "k"
	a := &asked{}
	a.Call = &messages.Call{Question: &messages.Question{Question: &messages.Question_Watch{Watch: ask}}}
	a.Done = func(r *messages.Reply) { a.reply = r }
	if reply := f.answer(&a.Request, true); reply != nil {
		a.Answer(reply)
	}
	return a
}

func (a *asked) list(t *testing.T) *messages.EventList {
	t.Helper()
	list := &messages.EventList{}
	if a.reply.GetCode() != messages.Code_CODE_OK {
		t.Fatalf("the answer is %v", a.reply)
	}
	if err := proto.Unmarshal(a.reply.GetPayload(), list); err != nil {
		t.Fatal(err)
	}
	return list
}

func emitting(key string, n int) *messages.Turn {
	t := &messages.Turn{Kind: "k", Key: key}
	for range n {
		t.Events = append(t.Events, &messages.Emitted{Type: "x"})
	}
	return t
}

// TestWatchAnswersInPieces commits more events than fit into one answer: the rest follows after the
// position that the answer names.
func TestWatchAnswersInPieces(t *testing.T) {
	f := newFixture(t, shared.Limits{})
	a := f.watch(&messages.WatchEvents{Key: "a", Limit: 3, WaitMs: 1000})
	b := f.watch(&messages.WatchEvents{Key: "b", WaitMs: 1000})
	f.commit(emitting("a", 2), emitting("c", 1), emitting("a", 2))
	if b.reply != nil {
		t.Errorf("a watch of another actor was answered %v", b.reply)
	}
	first := a.list(t)
	rest := f.watch(&messages.WatchEvents{Key: "a", After: first.GetNext(), WaitMs: 1000}).list(t)
	var numbers []uint32
	for _, e := range append(first.GetEvents(), rest.GetEvents()...) {
		numbers = append(numbers, e.GetPosition().GetNumber())
	}
	if len(first.GetEvents()) != 3 || len(numbers) != 4 || numbers[0] != 0 || numbers[1] != 1 || numbers[2] != 3 ||
		numbers[3] != 4 {
		t.Errorf("numbers %v, %d of them at first", numbers, len(first.GetEvents()))
	}
	// A watch that is ahead of this replica gets no event twice.
	ahead := f.watch(&messages.WatchEvents{After: &messages.EventPosition{Index: f.state.Applied + 1}, WaitMs: 1000})
	f.commit(emitting("a", 2))
	if list := ahead.list(t); len(list.GetEvents()) != 1 || list.GetEvents()[0].GetPosition().GetNumber() != 1 {
		t.Errorf("a watch from a position ahead of this replica: %v", list)
	}
	f.now += 2e9
	f.events.ticked()
	if list := b.list(t); len(list.GetEvents()) != 0 || !f.events.atEnd(list.GetNext()) {
		t.Errorf("at its timeout: %v", list)
	}
}

// TestWatchAcrossSnapshot lets a snapshot bring what a waiting watch has not seen.
func TestWatchAcrossSnapshot(t *testing.T) {
	f := newFixture(t, shared.Limits{})
	f.commit(emitting("a", 1))
	f.flush()
	a := f.watch(&messages.WatchEvents{FromNow: true, WaitMs: 1000})
	from := f.events.lastPosition()

	base := proto.CloneOf(f.state.Base)
	base.Index += 10
	base.Events++
	f.store.Edit(rows.PutMessage(rows.EventKey(f.state.Partitions()[0].Space, base.GetIndex(), 0),
		&messages.EventRow{Kind: "k", Key: "a", Type: "y"}))
	f.state.Reset(base)
	f.RowsReplaced()
	if next := a.list(t).GetNext(); apply.PositionOf(next) != from {
		t.Fatalf("the watch continues after %v, want %v", next, from)
	}
	list := f.watch(&messages.WatchEvents{After: from.Message(), WaitMs: 1000}).list(t)
	if len(list.GetEvents()) != 1 || list.GetEvents()[0].GetEvent().GetType() != "y" {
		t.Errorf("after the snapshot: got %v", list)
	}
}

// TestGuardedBuckets closes the buckets while a handler reads: the handler sees no newer entry.
func TestGuardedBuckets(t *testing.T) {
	f := newFixture(t, shared.Limits{})
	id := actors.ActorID{Kind: "k", Key: "a"}
	write := func(value string) {
		f.commit(&messages.Turn{
			Kind: "k", Key: "a",
			Buckets: []*messages.BucketWrite{{Bucket: "b", Key: []byte("x"), Value: []byte(value)}},
		})
	}
	write("old")
	p := turns.Guard(f.state.Partitions()[0].Buckets(id))
	f.flush()
	if v, found, err := p.Get("b", []byte("x")); string(v) != "old" || !found || err != nil || p.Stale() {
		t.Errorf("Get: %q, %v, %v", v, found, err)
	}
	err := p.Scan("b", nil, nil, false, func(_, _ []byte) bool {
		write("new")
		p.Close()
		f.flush()
		return true
	})
	if !errors.Is(err, turns.ErrActorChanged) || !p.Stale() {
		t.Errorf("a scan while the actor changed: %v", err)
	}
	if v, _, err := p.Get("b", []byte("x")); !errors.Is(err, turns.ErrActorChanged) {
		t.Errorf("Get afterwards: %q, %v", v, err)
	}
}
