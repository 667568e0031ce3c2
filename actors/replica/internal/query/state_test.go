package query

import (
	"cmp"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	gocmp "github.com/google/go-cmp/cmp"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/testing/protocmp"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/replica/internal/apply"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/messages"
)

// model is a simple model of what a partition holds.
type model struct {
	f      *fixture
	rng    *rand.Rand
	actors map[string]*trueActor
	events []*messages.Event
}

type trueActor struct {
	row     *messages.ActorRow
	timers  map[string]*messages.TimerChange
	buckets map[string]map[string]string
}

func (m *model) actor(key string) *trueActor {
	a := m.actors[key]
	if a == nil {
		a = &trueActor{timers: map[string]*messages.TimerChange{}, buckets: map[string]map[string]string{}}
		m.actors[key] = a
	}
	return a
}

// turn draws a turn and notes what it does.
func (m *model) turn() *messages.Turn {
	key := fmt.Sprintf("%c%d", 'a'+rune(m.rng.IntN(3)), m.rng.IntN(12))
	t := &messages.Turn{Kind: "k", Key: key, BehaviorVersion: uint64(m.rng.IntN(3))}
	a := m.actor(key)
	if m.rng.IntN(9) == 0 {
		t.State = &messages.StateChange{Change: &messages.StateChange_Deleted{Deleted: true}}
		for _, name := range slices.Sorted(maps.Keys(a.timers)) {
			t.Timers = append(t.Timers, &messages.TimerChange{Name: name, WasDue: a.timers[name].GetTimer().GetDue()})
		}
		delete(m.actors, key)
		return t
	}
	if m.rng.IntN(3) > 0 {
		m.state(a, t)
	}
	if m.rng.IntN(4) == 0 {
		w := &messages.BucketWrite{
			Bucket: fmt.Sprintf("b%d", m.rng.IntN(2)), Key: []byte{byte(m.rng.IntN(4))}, Value: []byte("v"),
			Deleted: m.rng.IntN(3) == 0,
		}
		t.Buckets = append(t.Buckets, w)
		if a.buckets[w.GetBucket()] == nil {
			a.buckets[w.GetBucket()] = map[string]string{}
		}
		a.buckets[w.GetBucket()][string(w.GetKey())] = string(w.GetValue())
		if w.GetDeleted() {
			delete(a.buckets[w.GetBucket()], string(w.GetKey()))
		}
	}
	if m.rng.IntN(4) == 0 {
		name := fmt.Sprintf("t%d", m.rng.IntN(2))
		c := &messages.TimerChange{Name: name, WasDue: a.timers[name].GetTimer().GetDue()}
		delete(a.timers, name)
		if m.rng.IntN(3) > 0 {
			c.Timer = &messages.Timer{Due: m.f.now + int64(m.rng.IntN(9)), Method: "Wake"}
			a.timers[name] = c
		}
		t.Timers = append(t.Timers, c)
	}
	return t
}

func (m *model) state(a *trueActor, t *messages.Turn) {
	before := a.row.GetState()
	after := slices.Clone(before)
	if len(after) < 3000 {
		after = append(after, strings.Repeat(string(rune('a'+m.rng.IntN(26))), 1500)...)
	}
	after[m.rng.IntN(len(after))] = byte(m.rng.IntN(256))
	t.Version = a.row.GetVersion() + 1
	t.State = rows.StateChange(before, after)
	a.row = &messages.ActorRow{State: after, Version: t.GetVersion(), BehaviorVersion: t.GetBehaviorVersion()}
}

func (m *model) commit() { m.f.commit(m.entry()...) }

// entry draws the turns of the next entry.
func (m *model) entry() []*messages.Turn {
	turns := make([]*messages.Turn, 0, 4)
	index, number := m.f.state.Applied+1, uint32(0)
	for range 1 + m.rng.IntN(4) {
		t := m.turn()
		for range m.rng.IntN(3) {
			e := &messages.Emitted{Type: "x", Payload: fmt.Appendf(nil, "%d.%d", index, number)}
			t.Events = append(t.Events, e)
			m.events = append(m.events, &messages.Event{
				Position: apply.Position{Index: index, Number: number}.Message(),
				Event:    &messages.EventRow{Kind: "k", Key: t.GetKey(), Type: "x", Payload: e.GetPayload(), Time: m.f.now},
			})
			number++
		}
		turns = append(turns, t)
	}
	return turns
}

func (m *model) listed(prefix string) []*messages.ListedActor {
	var want []*messages.ListedActor
	for _, key := range slices.Sorted(maps.Keys(m.actors)) {
		if row := m.actors[key].row; row != nil && strings.HasPrefix(key, prefix) {
			want = append(want, &messages.ListedActor{
				Key: key, Version: row.GetVersion(), StateBytes: uint64(len(row.GetState())),
				BehaviorVersion: row.GetBehaviorVersion(),
			})
		}
	}
	return want
}

func difference(want, got proto.Message) string {
	if proto.Equal(want, got) {
		return "" // at a hundredth of the cost
	}
	return gocmp.Diff(want, got, protocmp.Transform())
}

// checkList lists in pages and counts.
func (m *model) checkList() {
	f := m.f
	f.t.Helper()
	prefix := []string{"", "a", "b1", "c"}[m.rng.IntN(4)]
	ask := &messages.ListActors{Kind: "k", Prefix: prefix, Limit: uint32(1 + m.rng.IntN(5))}
	var got []*messages.ListedActor
	for {
		page, err := ListActors(f.state.Partitions()[0], ask, f.env.Budget())
		if err != nil {
			f.t.Fatal(err)
		}
		if len(page.GetActors()) > int(ask.GetLimit()) {
			f.t.Fatalf("a page of %d, want at most %d", len(page.GetActors()), ask.GetLimit())
		}
		got = append(got, page.GetActors()...)
		if !page.GetMore() {
			break
		}
		if page.GetNextAfter() <= ask.GetAfter() {
			f.t.Fatalf("no progress after %q: %v", ask.GetAfter(), page)
		}
		ask.After = page.GetNextAfter()
	}
	want := m.listed(prefix)
	if diff := difference(&messages.ActorList{Actors: want}, &messages.ActorList{Actors: got}); diff != "" {
		f.t.Fatalf("list of %q (-want +got):\n%s", prefix, diff)
	}
	ask = &messages.ListActors{Kind: "k", Prefix: prefix, Count: true}
	count := uint64(0)
	for more := true; more; {
		page, err := ListActors(f.state.Partitions()[0], ask, f.env.Budget())
		if err != nil {
			f.t.Fatal(err)
		}
		count += page.GetCount()
		ask.After = page.GetNextAfter()
		more = page.GetMore()
	}
	if count != uint64(len(want)) {
		f.t.Fatalf("count of %q is %d, want %d", prefix, count, len(want))
	}
}

func (m *model) checkRead() {
	f := m.f
	f.t.Helper()
	key := fmt.Sprintf("%c%d", 'a'+rune(m.rng.IntN(3)), m.rng.IntN(12))
	got, err := readActor(f.state.Partitions()[0], actors.ActorID{Kind: "k", Key: key}, f.env.Budget())
	want := &messages.ActorState{}
	a := m.actors[key]
	if a != nil {
		want.State = a.row.GetState()
		want.Version = a.row.GetVersion()
		want.BehaviorVersion = a.row.GetBehaviorVersion()
		for _, name := range slices.Sorted(maps.Keys(a.timers)) {
			want.Timers = append(want.Timers, a.timers[name])
		}
		for _, name := range slices.Sorted(maps.Keys(a.buckets)) {
			if n := len(a.buckets[name]); n > 0 {
				want.Buckets = append(want.Buckets, &messages.BucketSize{Bucket: name, Entries: uint64(n)})
			}
		}
	}
	if a == nil || (a.row == nil && len(want.GetTimers()) == 0 && len(want.GetBuckets()) == 0) {
		if err == nil {
			f.t.Fatalf("read of %s: %v, want no actor", key, got)
		}
		return
	}
	if diff := difference(want, got); err != nil || diff != "" {
		f.t.Fatalf("read of %s, %v (-want +got):\n%s", key, err, diff)
	}
}

// checkEvents reads all events from some position on, of one actor or of all.
func (m *model) checkEvents() {
	f := m.f
	f.t.Helper()
	ask := &messages.WatchEvents{Kind: "k", Limit: uint32(1 + m.rng.IntN(9)), After: &messages.EventPosition{}}
	if n := m.rng.IntN(len(m.events) + 1); n > 0 {
		ask.After = m.events[n-1].GetPosition()
	}
	if m.rng.IntN(2) == 0 {
		ask.Key = "a1"
	}
	cut := apply.EventsCut(f.state.Base)
	from := apply.PositionOf(ask.GetAfter())
	gap := cut.After(from)
	if gap {
		from = cut
	}
	var want, got []*messages.Event
	for _, e := range m.events {
		if apply.PositionOf(e.GetPosition()).After(from) && (ask.GetKey() == "" || ask.GetKey() == e.GetEvent().GetKey()) {
			want = append(want, e)
		}
	}
	for first := true; first || !f.events.atEnd(ask.GetAfter()); first = false {
		list, err := f.events.read(f.state.Partitions()[0], ask, false)
		if err != nil {
			f.t.Fatal(err)
		}
		if list.GetGap() != (gap && first) {
			f.t.Fatalf("after %v: gap is %v, and events up to %v have expired", ask.GetAfter(), list.GetGap(), cut)
		}
		if !apply.PositionOf(list.GetNext()).After(apply.PositionOf(ask.GetAfter())) && !f.events.atEnd(ask.GetAfter()) {
			f.t.Fatalf("no progress after %v: %v", ask.GetAfter(), list)
		}
		got = append(got, list.GetEvents()...)
		ask.After = list.GetNext()
	}
	if diff := difference(&messages.EventList{Events: want}, &messages.EventList{Events: got}); diff != "" {
		f.t.Fatalf("events (-want +got):\n%s", diff)
	}
}

// checkKept compares the count of events with the rows, when all are written.
func (m *model) checkKept() {
	f := m.f
	f.t.Helper()
	stored := f.countEvents()
	if kept := f.state.Base.GetEvents(); f.notified && f.state.Base.GetIndex() == f.state.Applied && kept != stored {
		f.t.Fatalf("the applied row counts %d events, and the store has %d", kept, stored)
	}
}

// countEvents counts the events in the store.
func (f *fixture) countEvents() (n uint64) {
	if err := f.state.Partitions()[0].ScanEvents(apply.Position{}, func(apply.Position, []byte) error { n++; return nil }); err != nil {
		f.t.Fatal(err)
	}
	return n
}

// TestCommittedState compares the answers to questions with a simple model, at every moment between
// the commit of an entry and the end of the write of its rows.
func TestCommittedState(t *testing.T) {
	for seed := range uint64(60) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			f := newFixture(t, shared.Limits{EventsKept: 60, EventTTL: int64(600e9), ScanRows: 7})
			m := &model{f: f, rng: rand.New(rand.NewPCG(seed, 0)), actors: map[string]*trueActor{}}
			for range 150 {
				f.now += int64(m.rng.IntN(30)) * 1e9
				switch m.rng.IntN(5) {
				case 0, 1:
					f.step()
				default:
					m.commit()
				}
				m.checkList()
				m.checkRead()
				m.checkEvents()
				m.checkKept()
			}
		})
	}
}

// TestEventsKept checks both bounds: events expire by their number and by their age.
func TestEventsKept(t *testing.T) {
	f := newFixture(t, shared.Limits{EventsKept: 100, EventTTL: int64(3600e9)})
	m := &model{f: f, rng: rand.New(rand.NewPCG(1, 1)), actors: map[string]*trueActor{}}
	for len(m.events) < 1000 {
		m.commit()
		f.flush()
	}
	if kept := f.state.Base.GetEvents(); kept != 100 {
		t.Errorf("%d events are kept, want 100", kept)
	}
	f.now += int64(3661e9)
	f.commit(&messages.Turn{Kind: "k", Key: "a", Events: []*messages.Emitted{{Type: "x"}}})
	f.flush()
	if kept := f.state.Base.GetEvents(); kept != 1 {
		t.Errorf("%d events are kept when all but one are too old", kept)
	}
	list, err := f.events.read(f.state.Partitions()[0], &messages.WatchEvents{Kind: "k"}, false)
	if err != nil || !list.GetGap() || len(list.GetEvents()) != 1 {
		t.Errorf("from the beginning: %v, %v", list, err)
	}
	if last := m.events[len(m.events)-1]; cmp.Compare(f.state.Base.GetEventsCutIndex(), last.GetPosition().GetIndex()) != 0 {
		t.Errorf("the cut is at %d, and the newest expired event at %v", f.state.Base.GetEventsCutIndex(), last.GetPosition())
	}
}
