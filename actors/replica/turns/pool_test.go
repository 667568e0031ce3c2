package turns_test

import (
	"slices"
	"strconv"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/emptypb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/replica/turns"
	"github.com/ringmaster/ringmaster/messages"
)

type record struct{ turns.Activation }

func TestPool(t *testing.T) {
	var p turns.Pool[*record]
	b := behavior()
	actor := func(key string) *record {
		a := &record{turns.Activation{ID: actors.ActorID{Kind: "counter", Key: key}, Behavior: b}}
		p.Add(a)
		return a
	}
	x := actor("x")
	y := actor("y")
	z := actor("z")
	if _, ok := p.LeastRecent(); ok {
		t.Error("an actor is idle before it was marked as idle")
	}
	for i, a := range []*record{y, x, z} {
		if !p.Idle(a, int64(i)) || p.Idle(a, int64(i)) {
			t.Errorf("%s became idle never, or twice", a.ID)
		}
	}
	p.Use(y)
	p.Start(y, 7)
	if a, _ := p.LeastRecent(); a != x || y.Started != 7 {
		t.Errorf("least recently used is %v, want x; y started at %d", a, y.Started)
	}
	if got := p.Expired(int64(time.Second)+2, time.Second, 256); !slices.Equal(got, []*record{x}) {
		t.Errorf("%d actors expired, want x", len(got))
	}
	p.Remove(x)
	if p.Idle(x, 9) || p.Get(x.ID) != nil || p.Len() != 2 {
		t.Error("a removed actor is still there")
	}
	p.End(y)
	if len(p.Running()) != 0 || !slices.Equal(p.Sorted(), []*record{y, z}) {
		t.Errorf("%d actors run, %d are active", len(p.Running()), p.Len())
	}
}

func TestActorsExpireBehindOthersThatStayLonger(t *testing.T) {
	var p turns.Pool[*record]
	get := actors.NewQuery[*emptypb.Empty, *emptypb.Empty]("brief", "Get")
	brief := actors.Define("brief", actors.IdleAfter(time.Second),
		actors.Read(get, func(actors.View[*emptypb.Empty], *emptypb.Empty) (*emptypb.Empty, error) { return nil, nil }))
	var all []*record
	for i, b := range []*actors.Behavior{behavior(), behavior(), brief, brief, brief} {
		a := &record{turns.Activation{ID: actors.ActorID{Kind: b.Kind(), Key: strconv.Itoa(i)}, Behavior: b}}
		p.Add(a)
		p.Idle(a, 0)
		all = append(all, a)
	}
	if got := p.Expired(int64(time.Minute), time.Hour, 2); !slices.Equal(got, all[2:4]) {
		t.Errorf("%d actors expired, want the first two brief ones", len(got))
	}
	p.Use(all[0])
	p.Idle(all[0], 0)
	for _, want := range append(all[1:], all[0]) {
		if a, _ := p.LeastRecent(); a != want {
			t.Fatalf("least recently used is %s, want %s", a.ID, want.ID)
		}
		p.Remove(want)
	}
}

func TestBackoffDoubles(t *testing.T) {
	var b turns.Backoff
	now, tick := uint64(100), 50*time.Millisecond
	var pauses []uint64
	for range 10 {
		b.Failed(now, tick, 3)
		pauses = append(pauses, b.Left(now))
		now += b.Left(now)
	}
	if want := []uint64{0, 0, 0, 2, 4, 8, 16, 32, 64, 100}; !slices.Equal(pauses, want) {
		t.Errorf("pauses of %v ticks, want %v", pauses, want)
	}
	now += uint64(2 * time.Minute / tick)
	b.Failed(now, tick, 3)
	if b.Left(now) != 0 {
		t.Error("an old failure still counts")
	}
}

func TestQuarantineEnds(t *testing.T) {
	f := turns.Failures{Tick: time.Second, QuarantineAfter: 2}
	id := actors.ActorID{Kind: "counter", Key: "a"}
	for now := range uint64(2) {
		if f.Quarantined(now, 1) != 0 {
			t.Errorf("quarantined after %d failures", now)
		}
		f.Add(now, id, now == 1, "no")
		f.AddRequest(now, id, 1)
	}
	report := f.Report(5, func(actors.ActorID) uint64 { return 3 })
	if f.Quarantined(5, 1) != 2 || f.Quarantined(5, 2) != 0 || len(report) != 1 {
		t.Fatalf("quarantined %d and %d, report %v", f.Quarantined(5, 1), f.Quarantined(5, 2), report)
	}
	want := &messages.TroubledActor{
		Kind: "counter", Key: "a", Panics: 1, Overstays: 1, Reason: "no", AgoMs: 4000, RestsMs: 3000, Quarantined: 1,
	}
	if got := report[0]; got.String() != want.String() {
		t.Errorf("reported %v, want %v", got, want)
	}
	if later := uint64(2 + turns.QuarantineTime/time.Second); f.Quarantined(later, 1) != 0 || len(f.Report(later, nil)) != 0 {
		t.Error("a failure is remembered for too long")
	}
}
