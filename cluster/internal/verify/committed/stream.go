package committed

import (
	"bytes"
	"fmt"
	"maps"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/consistency"
	"github.com/ringmaster/ringmaster/cluster/coverage"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/internal/runlist"
	"github.com/ringmaster/ringmaster/messages"
	"github.com/ringmaster/ringmaster/messages/runpb"
)

// Stream is a Log for runs of any length. It replays each turn when it commits, and forgets old turns.
// It keeps the newest state of every actor.
type Stream struct {
	*Log
	// recent maps each actor to its turns that are not forgotten. The first may be a stub with only a state.
	recent map[actors.ActorID][]TurnState
	// kept lists the same turns in commit order; bytes is the sum of their estimated sizes.
	kept  []TurnState
	bytes int
	// uncounted receives the coverage of queries, which count only once their answers are checked.
	uncounted *coverage.Report
	// oldSend and noEffects are shared placeholders for forgotten sends and turns.
	oldSend   *sendRecord
	noEffects *messages.Turn
}

// NewStream returns an empty stream; see [New]. It needs no history, because the world's time orders all events.
func NewStream(world World, partitions int, behaviors []*actors.Behavior) *Stream {
	s := &Stream{
		Log:    New(world, partitions, behaviors, &consistency.History{}, Options{}),
		recent: map[actors.ActorID][]TurnState{}, uncounted: coverage.New(), noEffects: &messages.Turn{},
	}
	old := &Turn{Entry: &Entry{}, Message: s.noEffects}
	s.oldSend = &sendRecord{by: old, taken: old}
	for _, b := range behaviors {
		s.markUnsearchable(b.Kind()) // streams never run the linearizability search
	}
	return s
}

// Executed records a run of a handler that neither failed nor panicked. It assumes that the input has the right caller.
func (s *Stream) Executed(b *actors.Behavior, x *actors.Execution) {
	in := x.Input
	s.Sent(&messages.Call{
		Kind: x.Actor.Kind, Key: x.Actor.Key, Method: in.Method.Name, Payload: in.Payload, Caller: in.Caller, Claims: in.Claims,
	})
	s.Coverage, s.uncounted = s.uncounted, s.Coverage
	s.noteAsks(x, s.World.Now)
	s.addExecution(b, x)
	s.Coverage, s.uncounted, s.callers = s.uncounted, s.Coverage, nil
}

// Applied is [Log.Applied]. It also replays the new turns of behaviors, and visits each with the state before it.
func (s *Stream) Applied(node int, partition, index, term uint64, data []byte, visit func(t TurnState, before *consistency.ActorState)) {
	if b := s.partitions[partition]; b != nil && index < b.first {
		return // a replica catches up with entries that are forgotten
	}
	s.Log.Applied(node, partition, index, term, data)
	turns := s.ordered
	s.ordered, *s.History = nil, consistency.History{}
	delete(s.events, partition)
	for _, r := range turns {
		delete(s.turns, r.Actor)
		r.before = r.At
		before := s.State(r.Actor)
		t := TurnState{r, before.Clone()}
		if s.behavior(r.Actor.Kind) != nil {
			s.findPayload(r)
			s.replayTurn(t.State, r)
			s.dropExecutions(r, before)
			s.recent[r.Actor] = append(s.recent[r.Actor], t)
			visit(t, before)
		}
		s.kept = append(s.kept, t)
		s.bytes += t.size()
	}
}

// size estimates the memory of a turn.
func (t TurnState) size() int {
	const overhead, perEffect = 1500, 400
	m := t.Message
	n := overhead + len(t.State.State) + len(t.payload) + len(m.GetReply()) +
		perEffect*(len(m.GetSends())+len(m.GetTimers())+len(m.GetWorks()))
	for _, w := range m.GetBuckets() {
		n += perEffect + len(w.GetValue())
	}
	return n
}

// findPayload adds the request of a client to its turn, which has only a digest.
func (s *Stream) findPayload(r *Turn) {
	if r.known || r.Message.GetCause() != nil {
		return
	}
	for _, x := range s.executions[executionKey{r.Actor, r.Method}] {
		if op := (consistency.Op{Actor: r.Actor, Method: x.input.Method, Payload: x.input.Payload}); op.Digest() == r.Message.GetDigest() {
			r.payload = bytes.Clone(op.Payload)
			r.known = true
			return
		}
	}
}

// dropExecutions forgets the first execution that may have produced a turn, and those before it: later
// turns were executed later.
func (s *Stream) dropExecutions(r *Turn, before *consistency.ActorState) {
	if r.discarded() {
		return // its rejection is that of another actor's execution
	}
	var first *execution
	for x := range s.executionsOf(r, r.whole(before)) {
		first = x
	}
	if first != nil {
		s.deleteExecutions(executionKey{r.Actor, r.Method}, func(x *execution) bool { return x.at <= first.at && !x.ofClientQuery() })
	}
}

func (x *execution) ofClientQuery() bool { return x.input.Method.Query && x.input.From.Kind == "" }

func (s *Stream) deleteExecutions(key executionKey, del func(*execution) bool) {
	s.executions[key] = slices.DeleteFunc(s.executions[key], del)
	if len(s.executions[key]) == 0 {
		delete(s.executions, key)
	}
}

// Recent returns an actor's turns that are not forgotten. If others are, the first one is only the state
// that they left, and reports that it is Restored.
func (s *Stream) Recent(id actors.ActorID) []TurnState { return s.recent[id] }

// Kept returns the turns that are not forgotten in commit order, including those of the engine's actors.
func (s *Stream) Kept() (turns []*Turn) {
	for _, t := range s.kept {
		turns = append(turns, t.Turn)
	}
	return turns
}

// State returns the newest state of an actor. The caller must not change it.
func (s *Stream) State(id actors.ActorID) *consistency.ActorState {
	if path := s.recent[id]; len(path) > 0 {
		return path[len(path)-1].State
	}
	return &consistency.ActorState{}
}

// Actors returns all actors of the behaviors that had a turn, sorted.
func (s *Stream) Actors() []actors.ActorID { return sortedActors(s.recent) }

// ForgetExecutions forgets the queries of clients from before one moment, and the executions that never
// committed from before another.
func (s *Stream) ForgetExecutions(queries, others int64) {
	maps.DeleteFunc(s.askWaits, func(_ askingTurn, w askWait) bool { return w.at < queries })
	maps.DeleteFunc(s.newestRuns, func(_ sameRuns, r *newestRuns) bool { return max(r.succeeded, r.failed) < queries })
	s.failures = nil
	for key := range s.executions {
		s.deleteExecutions(key, func(x *execution) bool { return x.at < others || (x.at < queries && x.ofClientQuery()) })
	}
}

// Forget forgets the turns from before a moment, except for the newest ones that fit into so many bytes. It
// visits each actor whose last turn it forgets.
func (s *Stream) Forget(before int64, bytes int, idle func(actors.ActorID)) {
	for len(s.kept) > 0 && s.bytes > bytes && s.kept[0].At < before {
		t := s.kept[0]
		s.bytes -= t.size()
		s.kept[0], s.kept = TurnState{}, s.kept[1:]
		s.forget(t)
		if len(s.recent[t.Actor]) == 1 && s.recent[t.Actor][0].restored {
			s.recent[t.Actor] = slices.Clone(s.recent[t.Actor]) // drops the rest of a long list
			idle(t.Actor)
		}
	}
	ended := func(t *taskRecord) bool { return t.done != nil && t.done.At < before }
	maps.DeleteFunc(s.tasks, func(_ taskID, t *taskRecord) bool { return ended(t) })
	maps.DeleteFunc(s.tasksByUID, func(_ string, t *taskRecord) bool { return ended(t) })
	for len(s.attempts) > 0 && s.attempts[0].Began < before && (len(s.kept) == 0 || s.attempts[0].Began < s.kept[0].At) {
		s.attempts[0], s.attempts = nil, s.attempts[1:]
	}
	for _, st := range s.streams {
		maps.DeleteFunc(st.queues, func(_ [2]actors.ActorID, queue []*sendRecord) bool { return len(queue) == 0 })
	}
	for _, b := range s.partitions {
		for len(b.entries) > 1 && b.entries[0].At < before {
			b.entries[0], b.entries, b.first = nil, b.entries[1:], b.first+1
		}
	}
}

// forget removes the oldest turn from everything but the timers and open work that it has started.
func (s *Stream) forget(t TurnState) {
	id := t.Message.GetRequest()
	delete(s.asked, requestKey{t.Partition, string(id.GetClient()), id.GetSequence()})
	if d := t.Message.GetCause().GetDelivery(); d != nil && t.request != nil {
		st := s.streams[streamID{d.GetSource(), t.Partition}]
		if i, found := st.find(d.GetSequence()); found {
			st.sends[i] = s.oldSend
		}
	}
	// Otherwise a periodic timer keeps all its turns reachable.
	t.Origin, t.request = nil, nil
	t.task, t.lock = nil, nil
	if len(s.timers[t.Actor]) == 0 {
		delete(s.timers, t.Actor)
	}
	if len(s.labels[t.Actor]) == 0 {
		delete(s.labels, t.Actor)
	}
	path := s.recent[t.Actor]
	if len(path) == 0 {
		return
	}
	if path[0].restored {
		path[0], path = TurnState{}, path[1:]
	}
	path[0].Turn = &Turn{Entry: t.Entry, Actor: t.Actor, Message: s.noEffects, restored: true, forgotten: true}
	s.recent[t.Actor] = path
}

// Window calls read with a Log of the actors that have no forgotten turns.
func (s *Stream) Window(read func(*Log)) {
	for _, t := range s.kept {
		if path := s.recent[t.Actor]; len(path) > 0 && !path[0].restored {
			s.ordered = append(s.ordered, t.Turn)
			s.turns[t.Actor] = append(s.turns[t.Actor], t.Turn)
		}
	}
	read(s.Log)
	s.ordered, s.turns = nil, map[actors.ActorID][]*Turn{}
}

// Open describes the transactions, sends, tasks and timers that are due by the world's latest clock and have not ended.
// It also returns when one-time timers and retries of tasks are due later, in no order, except for timers that delete
// their actors, and those of topics and presence.
func (s *Stream) Open() (busy []string, later []int64) {
	now := s.World.LatestClock()
	busy = []string{s.openLocks(), s.openSends(), s.openTasks(), s.openTimers(0), s.openTopics()}
	busy = slices.DeleteFunc(busy, func(text string) bool { return text == "" })
	s.retries(func(at int64) { later = append(later, at) })
	for id, timers := range s.timers {
		for name, set := range timers {
			hidden := protocol.IsHiddenKind(id.Kind) || name == protocol.PresenceTimer
			if !repeats(set.change.GetTimer()) && !protocol.IsExpiry(set.change) && !s.hasEnded(id) && !hidden {
				later = append(later, set.due())
			}
		}
	}
	return busy, slices.DeleteFunc(later, func(at int64) bool { return at <= now })
}

// hasEnded reports whether an actor is a run that has ended.
func (s *Stream) hasEnded(id actors.ActorID) bool {
	b := s.behavior(id.Kind)
	run := &runpb.Run{}
	return b != nil && runlist.IsWorkflow(b) && proto.Unmarshal(s.State(id).State, run) == nil && run.GetInfo().GetEnded()
}

// Overdue describes a lock from before a moment, a send from before it that is not delivered, or a timer from
// before it that is due by the world's latest clock; "" if there is none. excused is set if handlers that fail,
// or timers that make up for many missed times, may explain that.
func (s *Stream) Overdue(before int64) (actor actors.ActorID, text string, excused bool) {
	for id, k := range s.locks {
		if k.by.At < before {
			return id, k.String(), false
		}
	}
	now := s.World.LatestClock()
	for _, m := range s.Coverage.Methods {
		excused = excused || m.Error != ""
	}
	for id, timers := range s.timers {
		for name, set := range timers {
			excused = excused || set.behind(now)
			if set.by.At < before && set.due() <= now {
				actor = id
				text = fmt.Sprintf("the timer %q of %s, set by %s, did not fire", name, id, set.by.Place())
			}
		}
	}
	for _, st := range s.streams {
		for pair, queue := range st.queues {
			if len(queue) > 0 && queue[0].by.At < before {
				actor = pair[1]
				text = fmt.Sprintf("%s for %s, sent by %s, was not delivered",
					queue[0].send.GetMethod(), pair[1], queue[0].by.Place())
			}
		}
	}
	return actor, text, excused
}
