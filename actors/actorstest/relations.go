package actorstest

import (
	"math"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/internal/library"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// failures counts the recent failures of an actor, for its watchers.
type failures struct {
	count int
	last  time.Time
}

// turnFailed tells the watchers of an actor that has started to fail. As on a node, an error that a client gets counts only
// if it is a panic.
func (w *World) turnFailed(s *actorRecord, in actors.Input, reply *messages.Reply, panicked bool) {
	ofClient := in.From.Kind == "" && in.Fired == nil && in.Task == nil
	if (ofClient && !panicked) || reply.GetCode() == actors.CodeOverloaded {
		return
	}
	if w.now.Sub(s.failures.last) >= protocol.FailuresCountFor {
		s.failures.count = 0
	}
	s.failures.count++
	s.failures.last = w.now
	if s.failures.count < protocol.FailingAfter || len(s.shelf.buckets[protocol.WatchersBucket]) == 0 {
		return
	}
	m, _ := s.behavior.Method(protocol.FailingMethod)
	notice := encode(&actors.Notice{Change: actors.Failing, Cause: reply.GetMessage()})
	if effects, err := w.handle(s, actors.Input{Method: m, Payload: notice, Now: w.now}); err == nil {
		w.apply(s, effects)
	}
}

// commandFor returns the command that takes a send. As on a node, a relation's current command replaces a missing or failing one.
func (w *World) commandFor(s *Send) string {
	b := w.behaviors[s.To.Kind]
	if _, known := b.Method(s.Method); known && s.Failures == 0 {
		return s.Method
	}
	d := &messages.Delivery{FromKind: s.From.Kind, FromKey: s.From.Key, CorrelationId: s.CorrelationID}
	return library.CurrentCommand(s.Method, d, &w.record(s.To).shelf, b.Hints())
}

func (w *World) hasTasks(id actors.ActorID) bool {
	return slices.ContainsFunc(w.tasks, func(t *Task) bool { return t.Actor == id })
}

// payloadOf returns the request of a timer that is due. That of a failing actor is the verdict on it.
func (w *World) payloadOf(s *actorRecord, c *messages.TimerChange) []byte {
	if c.GetName() != protocol.FailingTimer || w.now.Sub(s.failures.last) < protocol.RecoveredAfter {
		return c.GetTimer().GetPayload()
	}
	s.failures = failures{}
	return encode(&actors.Notice{Change: actors.Recovered})
}

// lastSends returns the sends that end the relations of an actor which the test deletes.
func (w *World) lastSends(s *actorRecord, erase bool) []*messages.Send {
	if len(s.shelf.buckets[protocol.CountsBucket]) == 0 {
		return nil
	}
	a, err := s.behavior.Activate(s.id, actors.Stored{Withheld: true}, &s.shelf)
	if err != nil {
		w.t.Fatalf("actorstest: delete %s: %v", s.id, err)
	}
	remove := a.Delete
	if erase {
		remove = a.Erase
	}
	return slices.DeleteFunc(remove().Sends, func(m *messages.Send) bool { return protocol.IsPastMaps(m.GetKey()) })
}

// eraseFromTopics removes the messages of an erased actor from the topics that it has published to.
func (w *World) eraseFromTopics(s *actorRecord) {
	request := encode(&messages.TopicErasure{Publisher: protocol.ActorHash(s.id.Kind, s.id.Key), Send: math.MaxUint64})
	for _, topic := range s.publishedTo {
		w.sends = append(w.sends, &Send{From: s.id, To: topic, Method: protocol.TopicErase, Payload: request, world: w})
	}
	s.publishedTo = nil
}

// notePublished remembers the topic of a send, if it publishes.
func (a *actorRecord) notePublished(m *messages.Send) {
	to := actors.ActorID{Kind: m.GetKind(), Key: m.GetKey()}
	if to.Kind == protocol.TopicKind && m.GetMethod() == protocol.TopicPublish && !slices.Contains(a.publishedTo, to) {
		a.publishedTo = append(a.publishedTo, to)
	}
}

func encode(m proto.Message) []byte {
	data, err := proto.Marshal(m)
	if err != nil {
		panic(err) // only invalid UTF-8 fails, which no reply has
	}
	return data
}
