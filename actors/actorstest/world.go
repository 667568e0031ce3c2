package actorstest

import (
	"cmp"
	"context"
	"log/slog"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/internal/library"
	"github.com/ringmaster/ringmaster/actors/internal/topic"
	"github.com/ringmaster/ringmaster/internal/protocol"
)

// Start is the time at which every World starts: noon on a Monday in the middle of a year, so
// that the calendar does not influence a test.
var Start = time.Date(2029, time.July, 2, 12, 0, 0, 0, time.UTC)

// World holds actors in memory. Only the goroutine of its test may use it.
type World struct {
	t         testing.TB
	behaviors map[string]*actors.Behavior
	subjects  map[actors.ActorID]*actorRecord
	now       time.Time
	rand      *rand.Rand
	logger    *slog.Logger
	// complete is set if the program has no other behaviors; see Complete.
	complete bool
	// foreign holds the kinds that got sends but have no behavior.
	foreign map[string]bool
	// running is the actor whose handler runs.
	running *actorRecord

	sends  []*Send
	tasks  []*Task
	events []actors.Event
	// lastTask is the ID of the newest task.
	lastTask uint64
	// lastMember numbers the clients that join.
	lastMember int
	// answers are the replies to commands with an idempotency key.
	answers map[answerKey]answer
	// justErased are the actors that were erased since the last such command began.
	justErased []actors.ActorID
	// fakes maps a task's full name to the function given to Fake.
	fakes map[string]func(ctx context.Context, payload []byte) ([]byte, error)
	// callbacks are sorted by time.
	callbacks []callback
	// lastAction is when the test last began to wait, deployed code or ran a callback.
	lastAction time.Time
	// trial is nil unless the World belongs to Explore.
	trial *trial

	failing []*failingWork
	// changes counts the events after which failing work may succeed.
	changes uint64
	// checksAtEnd is set once the end of the test will look for failing work, and judged once that is no longer needed.
	checksAtEnd, judged bool
}

// actorRecord is one actor: its stored data, and its activation while it is in memory.
type actorRecord struct {
	id       actors.ActorID
	behavior *actors.Behavior
	stored   actors.Stored
	// version is the number of turns that changed the state.
	version uint64
	shelf   memoryBuckets
	live    *actors.Activation
	// host has no logger in the copies on which Explore repeats a turn.
	host        library.Host
	failures    failures
	publishedTo []actors.ActorID
	members     []*Member
	// seenStuck is set once the test has read a run that was stuck.
	seenStuck bool
}

// New returns a World with these behaviors and no actors yet. Their declared schedules begin at
// [Start]. It fails the test if two behaviors have the same kind.
//
// Asks and atomic sends run within the call, so New needs the behaviors of the actors that they reach.
func New(t testing.TB, behaviors ...*actors.Behavior) *World {
	t.Helper()
	w := &World{
		t: t, now: Start, behaviors: map[string]*actors.Behavior{protocol.TopicKind: topic.Behavior()},
		subjects: map[actors.ActorID]*actorRecord{}, answers: map[answerKey]answer{}, foreign: map[string]bool{},
		fakes: map[string]func(context.Context, []byte) ([]byte, error){},
	}
	w.logger = newLogger(w)
	w.install("New", behaviors)
	w.Seed(1)
	return w
}

// Complete declares that New was given all behaviors of the program. From then on, a send to
// another kind fails its turn, as on a cluster. Without Complete, such a send waits for Accept, Reply
// or Reject, which allows tests of a single behavior.
func (w *World) Complete() {
	w.complete = true
	for _, s := range w.subjects {
		if s.live != nil {
			s.live.Among(w.behaviors, true)
		}
	}
}

// noteForeign logs the first send to a kind that New was not given.
func (w *World) noteForeign(from actors.ActorID, kind string) {
	if w.behaviors[kind] != nil || w.foreign[kind] {
		return
	}
	w.foreign[kind] = true
	w.t.Logf("actorstest: %s sends to kind %q, which New was not given. "+
		"On a cluster without it, the turn fails; call World.Complete to test that", from, kind)
}

// Seed sets the seed of tx.Rand for the following turns. The default is 1.
func (w *World) Seed(seed uint64) { w.rand = rand.New(rand.NewPCG(seed, 0)) }

// Now is the current time, as tx.Now returns it.
func (w *World) Now() time.Time { return w.now }

// Passivate removes an actor from memory, as a node does with idle actors. Its next request
// activates it again from its stored state.
func (w *World) Passivate(id actors.ActorID) {
	if s := w.subjects[id]; s != nil && s.live != nil {
		s.live.Passivate()
		s.live = nil
	}
}

// Restart removes all actors from memory without running OnPassivate, as after the loss of a
// node.
func (w *World) Restart() {
	for _, s := range w.subjects {
		s.live = nil
	}
}

// Put sets an actor's state, as if a behavior of this version had written it before the test;
// nil means the empty state. It does not change buckets and timers.
func (w *World) Put(id actors.ActorID, state proto.Message, version uint64) {
	w.t.Helper()
	s := w.record(id)
	if s == nil {
		w.t.Fatalf("actorstest: Put %s: no behavior of kind %q was given to New", id, id.Kind)
		return
	}
	data, err := proto.MarshalOptions{Deterministic: true}.Marshal(state)
	if err != nil {
		w.t.Fatalf("actorstest: Put %s: %v", id, err)
	}
	s.stored.State, s.stored.Version, s.live = data, version, nil
	s.version++
	w.changes++
}

// State returns a copy of an actor's state without activating the actor, and the empty message
// if there is none. S is the state message of the actor's kind.
func State[S proto.Message](w *World, id actors.ActorID) S {
	w.t.Helper()
	var none S
	state := none.ProtoReflect().Type().New().Interface()
	w.noteRead(id)
	if s := w.subjects[id]; s != nil {
		if err := proto.Unmarshal(s.stored.State, state); err != nil {
			w.t.Fatalf("actorstest: the state of %s is not a %s: %v", id, state.ProtoReflect().Descriptor().FullName(), err)
		}
	}
	return state.(S)
}

// record returns an actor, which may be new, or nil if its kind is unknown.
func (w *World) record(id actors.ActorID) *actorRecord {
	if s := w.subjects[id]; s != nil {
		return s
	}
	b := w.behaviors[id.Kind]
	if b == nil {
		return nil
	}
	s := &actorRecord{id: id, behavior: b, host: library.Host{Logger: w.logger}}
	w.subjects[id] = s
	return s
}

// sorted returns all actors, sorted by kind and key.
func (w *World) sorted() []*actorRecord {
	return slices.SortedFunc(maps.Values(w.subjects), compareActors)
}

func compareActors(a, b *actorRecord) int {
	return cmp.Or(cmp.Compare(a.id.Kind, b.id.Kind), cmp.Compare(a.id.Key, b.id.Key))
}
