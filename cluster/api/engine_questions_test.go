package api_test

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"sync"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/messages"
)

func answerOf(m proto.Message) *messages.Reply {
	payload, err := proto.Marshal(m)
	if err != nil {
		return &messages.Reply{Code: messages.Code_CODE_FAILED, Message: err.Error()}
	}
	return &messages.Reply{Code: messages.Code_CODE_OK, Payload: payload, Index: 7, Term: 2}
}

// answer answers a question to one partition like its master.
func (e *engine) answer(partition uint64, q *messages.Question) *messages.Reply {
	e.mu.Lock()
	defer e.mu.Unlock()
	switch {
	case q.GetList() != nil:
		return answerOf(e.list(partition, q.GetList()))
	case q.GetRead() != nil:
		for id, state := range e.states {
			if id.Kind == q.GetRead().GetKind() && id.Key == q.GetRead().GetKey() && ring.Partition(id.Kind, id.Key, 8) == partition {
				return answerOf(&messages.ActorState{
					State: state, Version: e.versions[id], BehaviorVersion: 1,
					Timers: []*messages.TimerChange{{Name: "t", Timer: &messages.Timer{
						Due: 1700000000e9, Method: "Add", Payload: []byte{8, 5},
						Every: 60e9, Policy: messages.TimerPolicy_TIMER_POLICY_SKIP,
					}}},
					Buckets: []*messages.BucketSize{{Bucket: "b", Entries: 1000, More: true}},
					Sends: &messages.PendingSends{Total: 101, Sends: []*messages.PendingSend{{
						Kind: "register", Key: "a/b", Method: "Write", Since: 1700000000e9, Attempts: 3, Reason: "it panicked",
					}}},
				})
			}
		}
		return &messages.Reply{Code: messages.Code_CODE_NOT_FOUND, Message: "there is no such actor"}
	}
	id := q.GetOutcome().GetRequest()
	number := fmt.Sprintf("%x/%d", id.GetClient(), id.GetSequence())
	s := e.done[number]
	switch {
	case s == nil && q.GetOutcome().GetAgeMs() > 3600e3:
		return answerOf(&messages.OutcomeOf{State: messages.OutcomeState_OUTCOME_STATE_FORGOTTEN})
	case s == nil:
		e.done[number] = &stored{fenced: true}
		return answerOf(&messages.OutcomeOf{State: messages.OutcomeState_OUTCOME_STATE_FENCED})
	case s.fenced:
		return answerOf(&messages.OutcomeOf{State: messages.OutcomeState_OUTCOME_STATE_FENCED})
	case s.reply.GetRejection() != nil:
		return answerOf(&messages.OutcomeOf{
			State: messages.OutcomeState_OUTCOME_STATE_REJECTED, Rejection: s.reply.GetRejection(), Method: s.method,
		})
	}
	return answerOf(&messages.OutcomeOf{
		State: messages.OutcomeState_OUTCOME_STATE_COMMITTED, Reply: s.reply.GetPayload(), Index: s.reply.GetIndex(), Method: s.method,
	})
}

// list returns at most two actors at a time, like a partition with a small budget.
func (e *engine) list(partition uint64, ask *messages.ListActors) *messages.ActorList {
	const budget = 2
	all := &messages.ActorList{}
	for id, state := range e.states {
		if id.Kind == ask.GetKind() && strings.HasPrefix(id.Key, ask.GetPrefix()) &&
			id.Key > ask.GetAfter() && ring.Partition(id.Kind, id.Key, 8) == partition {
			all.Actors = append(all.Actors,
				&messages.ListedActor{Key: id.Key, Version: e.versions[id], StateBytes: uint64(len(state)), BehaviorVersion: 1})
		}
	}
	slices.SortFunc(all.Actors, func(a, b *messages.ListedActor) int { return cmp.Compare(a.GetKey(), b.GetKey()) })
	if len(all.Actors) > budget {
		all.Actors = all.Actors[:budget]
		all.More = true
		all.NextAfter = all.Actors[budget-1].GetKey()
	}
	if ask.GetCount() {
		all.Count, all.Actors = uint64(len(all.Actors)), nil
	}
	return all
}

// feeds has the events of all partitions, and the long polls that wait for events.
type feeds struct {
	mu     sync.Mutex
	events map[uint64][]*messages.Event
	// cut is the index of the newest deleted event.
	cut     map[uint64]uint64
	waiting map[uint64][]func()
	index   uint64
	// polled gets a signal when a long poll begins to wait.
	polled chan struct{}
}

// partition returns the partition of an actor.
func partition(kind, key string) uint64 { return ring.Partition(kind, key, 8) }

func newFeeds() feeds {
	return feeds{
		events: map[uint64][]*messages.Event{}, cut: map[uint64]uint64{}, waiting: map[uint64][]func(){}, polled: make(chan struct{}, 1),
	}
}

// awaitWatch blocks until a long poll waits for events of a partition.
func (f *feeds) awaitWatch(partition uint64) {
	for {
		f.mu.Lock()
		waits := len(f.waiting[partition]) > 0
		f.mu.Unlock()
		if waits {
			return
		}
		<-f.polled
	}
}

// emit commits an event.
func (f *feeds) emit(kind, key, typeName string, payload []byte) {
	f.mu.Lock()
	partition := ring.Partition(kind, key, 8)
	f.index++
	f.events[partition] = append(f.events[partition], &messages.Event{
		Position: &messages.EventPosition{Index: f.index},
		Event:    &messages.EventRow{Kind: kind, Key: key, Type: typeName, Payload: payload, Time: 1700000000e9},
	})
	wake := f.waiting[partition]
	f.waiting[partition] = nil
	f.mu.Unlock()
	for _, w := range wake {
		w()
	}
}

// ask answers a long poll, immediately or at the next event.
func (f *feeds) ask(partition uint64, w *messages.WatchEvents, done func(*messages.EventList)) {
	f.mu.Lock()
	defer f.mu.Unlock()
	list := f.after(partition, w)
	if len(list.GetEvents()) > 0 || list.GetGap() || w.GetFromNow() || w.GetWaitMs() == 0 {
		done(list)
		return
	}
	f.waiting[partition] = append(f.waiting[partition], func() { f.ask(partition, w, done) })
	select {
	case f.polled <- struct{}{}:
	default:
	}
}

func (f *feeds) after(partition uint64, w *messages.WatchEvents) *messages.EventList {
	list := &messages.EventList{Next: &messages.EventPosition{Index: f.index, Number: 1<<32 - 1}}
	if w.GetFromNow() {
		return list
	}
	from := w.GetAfter().GetIndex()
	if cut := f.cut[partition]; cut > from {
		from, list.Gap = cut, true
	}
	for _, e := range f.events[partition] {
		if e.GetPosition().GetIndex() > from && e.GetEvent().GetKind() == w.GetKind() &&
			(w.GetKey() == "" || e.GetEvent().GetKey() == w.GetKey()) {
			list.Events = append(list.Events, e)
		}
	}
	return list
}
