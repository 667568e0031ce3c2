package actordata

import (
	"context"
	"fmt"
	"iter"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/examples/room"
	"github.com/ringmaster/ringmaster/examples/room/roompb"
	"github.com/ringmaster/ringmaster/internal/dev/testkit"
	"github.com/ringmaster/ringmaster/messages"
)

// oneActor is a client of a single actor, which it activates for each call.
type oneActor struct {
	behavior *actors.Behavior
	stored   actors.Stored
	// entries are by position.
	entries map[string]string
	// before is called with the number of each call, and may fail it.
	before func(call int) error
	calls  int
}

func newActor() *oneActor { return &oneActor{behavior: room.Behavior(), entries: map[string]string{}} }

func (o *oneActor) Invoke(_ context.Context, inv actors.Invocation) ([]byte, error) {
	o.calls++
	if o.before != nil {
		if err := o.before(o.calls); err != nil {
			return nil, err
		}
	}
	stored := o.stored
	if stored.Version > o.behavior.Version() {
		stored = actors.Stored{Withheld: true}
	}
	a, err := o.behavior.Activate(inv.Actor, stored, o)
	if err != nil {
		return nil, err
	}
	method, _ := o.behavior.Builtin(inv.Method)
	run := a.Command
	if inv.Query {
		run = a.Query
	}
	effects, err := run(actors.Input{Method: method, Payload: inv.Payload})
	if effects.Rejection != nil {
		return nil, &actors.Error{Code: actors.CodeRejected, Rejection: effects.Rejection}
	}
	if effects.Deleted {
		o.stored, o.entries = actors.Stored{}, map[string]string{}
	}
	if effects.Changed {
		o.stored = actors.Stored{State: effects.State, Version: 1}
	}
	for _, w := range effects.Buckets {
		position := messages.EntryPosition(w.GetBucket(), w.GetKey())
		o.entries[position] = string(w.GetValue())
		if w.GetDeleted() {
			delete(o.entries, position)
		}
	}
	return effects.Reply, err
}

func (o *oneActor) ReadActor(context.Context, actors.ActorID) (*messages.ActorState, error) {
	if o.stored.Version == 0 {
		return nil, &actors.Error{Code: actors.CodeNotFound}
	}
	return &messages.ActorState{State: o.stored.State, BehaviorVersion: o.stored.Version}, nil
}

func (o *oneActor) Get(bucket string, key []byte) ([]byte, bool, error) {
	value, found := o.entries[messages.EntryPosition(bucket, key)]
	return []byte(value), found, nil
}

func (o *oneActor) Scan(bucket string, from, _ []byte, _ bool, visit func(key, value []byte) bool) error {
	for e := range sorted(o.entries) {
		if e.GetBucket() == bucket && string(e.GetKey()) >= string(from) && !visit(e.GetKey(), e.GetValue()) {
			break
		}
	}
	return nil
}

func (*oneActor) Names(int) ([]string, error) { return bucketNames, nil }

// The second name starts with the first.
var bucketNames = []string{"a", "a-b", "posts"}

func sorted(entries map[string]string) iter.Seq2[*Entry, error] {
	return func(yield func(*Entry, error) bool) {
		for _, position := range slices.Sorted(maps.Keys(entries)) {
			bucket, key, _ := strings.Cut(position, "\x00")
			if !yield(&Entry{Bucket: bucket, Key: []byte(key), Value: []byte(entries[position])}, nil) {
				return
			}
		}
	}
}

func someEntries(r *rand.Rand, count, bytes int) map[string]string {
	entries := map[string]string{}
	values := []string{strings.Repeat("x", bytes), strings.Repeat("y", bytes)}
	for range count {
		key := fmt.Sprint(r.IntN(count)) + strings.Repeat("\x00", r.IntN(2))
		entries[messages.EntryPosition(bucketNames[r.IntN(3)], []byte(key))] = values[r.IntN(2)]
	}
	return entries
}

func lobby(posts uint64, entries map[string]string) Actor {
	state, _ := proto.Marshal(&roompb.Room{Posts: posts})
	return Actor{Kind: "room", Key: "lobby", State: state, Entries: len(entries)}
}

func TestPutMakesBucketsEqual(t *testing.T) {
	testkit.Slow(t)
	r := rand.New(rand.NewPCG(1, 2))
	o := newActor()
	// The sizes reach the limits of the client's steps and of the engine's turns.
	for i, size := range []struct{ count, bytes int }{
		{0, 0}, {5, 0}, {6, 1}, {5000, 1}, {3, 1}, {30, 200_000}, {4, 1}, {9, 700_000}, {0, 0},
	} {
		entries := someEntries(r, size.count, size.bytes)
		a := lobby(uint64(i/2), entries)
		before := maps.Clone(o.entries)
		want := Result{Outcome: Replaced, StateChanged: i%2 == 0}
		if i == 0 {
			want.Outcome = Created
		}
		for position, value := range entries {
			if old, ok := before[position]; !ok || old != value {
				want.Written++
			}
		}
		for position := range before {
			if _, ok := entries[position]; !ok {
				want.Removed++
			}
		}
		check := func(options Options, want Result, stored map[string]string) {
			t.Helper()
			if got, err := Put(t.Context(), o, a, sorted(entries), options); err != nil || got != want || !maps.Equal(o.entries, stored) {
				t.Fatalf("round %d, %+v: got %+v, %v and %d entries, want %+v and %d",
					i, options, got, err, len(o.entries), want, len(stored))
			}
		}
		if i > 0 {
			check(Options{}, Result{Outcome: Exists}, before)
		}
		check(Options{Replace: true, DryRun: true}, want, before)
		check(Options{Replace: true}, want, entries)
		check(Options{}, Result{}, entries)
	}
}

func TestInterruptedPutIsCompleted(t *testing.T) {
	o := newActor()
	entries := someEntries(rand.New(rand.NewPCG(1, 2)), 8, 200_000)
	o.before = func(call int) error { return map[int]error{3: context.Canceled}[call] }
	if _, err := Put(t.Context(), o, lobby(1, entries), sorted(entries), Options{}); err == nil || len(o.entries) != 4 {
		t.Fatalf("got %v with %d entries", err, len(o.entries))
	}
	if got, err := Put(t.Context(), o, lobby(1, entries), sorted(entries), Options{}); err != nil ||
		got.Outcome != Replaced || !maps.Equal(o.entries, entries) {
		t.Fatalf("got %+v, %v", got, err)
	}
}

func TestPutNoticesCommandsBetweenSteps(t *testing.T) {
	o := newActor()
	entries := someEntries(rand.New(rand.NewPCG(1, 2)), 8, 200_000)
	o.before = func(call int) error {
		if call == 2 {
			o.stored.State = lobby(2, nil).State
		}
		return nil
	}
	_, err := Put(t.Context(), o, lobby(1, entries), sorted(entries), Options{Replace: true})
	if err == nil || !strings.Contains(err.Error(), "changed while") {
		t.Fatalf("got %v", err)
	}
}

func TestPutKeepsBucketsIfAsked(t *testing.T) {
	o := newActor()
	entries := map[string]string{"a\x00k": "v"}
	o.stored.Version = 1
	o.entries = maps.Clone(entries)
	a := lobby(1, nil)
	a.KeepBuckets = true
	got, err := Put(t.Context(), o, a, nil, Options{Replace: true})
	if err != nil || got.Outcome != Replaced || !maps.Equal(o.entries, entries) {
		t.Fatalf("got %+v, %v", got, err)
	}
}

func TestPutRefusesBadData(t *testing.T) {
	entry := func(bucket, key string, bytes int) *Entry {
		return &Entry{Bucket: bucket, Key: []byte(key), Value: make([]byte, bytes)}
	}
	for want, c := range map[string]struct {
		actor   Actor
		entries []*Entry
	}{
		"is not a room.Room":    {Actor{State: []byte{0xff}}, nil},
		"actors.MaxState":       {Actor{State: []byte(strings.Repeat("\x0a\x7f"+strings.Repeat("x", 127), 9000))}, nil},
		"without a command":     {Actor{State: make([]byte, messageBytesMax+1)}, nil},
		"version 2 or later":    {Actor{Version: 2}, nil},
		"is the file complete?": {Actor{Entries: 2}, []*Entry{entry("a", "1", 0)}},
		"entry lines is 1":      {Actor{}, []*Entry{entry("a", "1", 0)}},
		"out of order":          {Actor{Entries: 2}, []*Entry{entry("a", "1", 0), entry("a", "1", 0)}},
		"name of a bucket":      {Actor{Entries: 1}, []*Entry{entry("a\x00", "1", 0)}},
		"a key has 1 to 512":    {Actor{Entries: 1}, []*Entry{entry("a", "", 0)}},
		"actors.MaxValue":       {Actor{Entries: 1}, []*Entry{entry("a", "1", actors.ValueBytesMax+1)}},
	} {
		o := newActor()
		c.actor.Kind, c.actor.Key = "room", "lobby"
		_, err := Put(t.Context(), o, c.actor, func(yield func(*Entry, error) bool) {
			_ = slices.ContainsFunc(c.entries, func(e *Entry) bool { return !yield(e, nil) })
		}, Options{})
		if actors.CodeOf(err) != actors.CodeInvalid || !strings.Contains(err.Error(), want) || o.stored.Version != 0 {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}
