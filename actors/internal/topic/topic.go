// Package topic is the behavior of the actors that run topics. One actor orders a topic's messages, stores them until all
// subscribers have handled them, and knows how far each subscriber is.
//
// Simply sending each message to each subscriber would give order and exactly-once delivery. But the sends to a slow or
// failing subscriber would pile up in a stream that others share. So each subscriber has one batch in flight, and
// acknowledges its last message. For a batch of one message, the topic's outbox does that, for many subscribers at once.
//
//	current  has handled all messages
//	waiting  is behind, without a batch; a sweep over the subscribers finds it, a page per turn
//	busy     has a batch; its acknowledgment starts the next one
//
// Even one slow or failing send blocks its stream eventually. The outbox then takes it back, and the topic sends it again. The
// subscriber ignores the rest of that batch, because each message names its predecessor. It does the same after a
// message that it has rejected, so the topic repeats the rest.
//
// A topic refuses no send for its lag, because acknowledgments would wait behind that send. Publishers ask for room first.
package topic

import (
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/emptypb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/internal/library"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

const kind = protocol.TopicKind

const (
	// pageRows and pageBytes limit what one turn reads, and pageSends and pageBytes what it sends.
	pageRows  = 1000
	pageSends = 1000
	pageBytes = 512 << 10
	// tracedMax is the number of subscribers up to which their turns belong to the publisher's trace.
	tracedMax = 100
	// probeAfter is the age from which a batch may be lost.
	probeAfter = protocol.ProbeInterval
)

var (
	// stored is keyed by the messages' numbers.
	stored = actors.NewBucket[*messages.TopicMessage](protocol.MessagesBucket)

	resume   = command[*emptypb.Empty](protocol.TopicContinue)
	erase    = command[*messages.TopicErasure](protocol.TopicErase)
	probe    = command[*messages.TopicPage]("Probe")
	rejected = command[*emptypb.Empty]("Rejected")
)

// Behavior returns the behavior of topics.
func Behavior() *actors.Behavior {
	return actors.Define(kind, actors.MaxEffects(actors.TurnBytesMax),
		on(command[*messages.Relation](protocol.TopicSubscribe), (*turn).subscribe),
		on(command[*messages.Relation](protocol.TopicUnsubscribe), (*turn).unsubscribe),
		// The subscriber's master calls these two, outside any turn.
		on(actors.NewCommand[*messages.TopicSubscriber, *emptypb.Empty](kind, protocol.TopicReserve), (*turn).reserve),
		on(actors.NewCommand[*messages.TopicSubscriber, *emptypb.Empty](kind, protocol.TopicRelease), (*turn).release),
		on(command[*messages.TopicMessage](protocol.TopicPublish), (*turn).publish),
		on(command[*emptypb.Empty](protocol.TopicAcknowledge), (*turn).takeAnswer),
		on(command[*messages.TopicReceipts](protocol.TopicReceipts), (*turn).takeReceipts),
		on(rejected, (*turn).takeAnswer),
		on(resume, func(t *turn, _ *emptypb.Empty) { t.State.Continues = false }),
		on(erase, (*turn).erase),
		on(probe, (*turn).probe),
		on(command[*messages.TopicPage](protocol.TopicReconcile), (*turn).reconcile),
		actors.Read(actors.NewQuery[*emptypb.Empty, *emptypb.Empty](kind, protocol.TopicRoom), room),
		actors.Read(actors.NewQuery[*messages.TopicPage, *messages.TopicLags](kind, protocol.TopicLags), lags),
	)
}

func command[Req proto.Message](name string) actors.Command[Req, *emptypb.Empty] {
	return actors.NewInternalCommand[Req, *emptypb.Empty](kind, name)
}

func on[Req proto.Message](c actors.Command[Req, *emptypb.Empty], handle func(*turn, Req)) actors.Option {
	return actors.On(c, func(tx *actors.Tx[*messages.TopicState], req Req) (*emptypb.Empty, error) {
		existed := tx.State.GetSubscribers() > 0
		t := &turn{Tx: tx, blocks: map[string]*block{}}
		handle(t, req)
		if t.rejection != nil {
			return nil, t.rejection
		}
		t.saveBlocks()
		switch {
		case tx.State.GetSubscribers() > 0:
			t.advance()
		case existed:
			tx.Delete()
		}
		return &emptypb.Empty{}, nil
	})
}

// turn is a turn of a topic.
type turn struct {
	*actors.Tx[*messages.TopicState]
	// sends and bytes count its messages to subscribers.
	sends, bytes int
	// read has the messages that it has read, by number.
	read map[uint64]*messages.TopicMessage
	// blocks has those that its request has needed, by key.
	blocks map[string]*block
	// rejection ends the turn without effects.
	rejection error
}

// sendToSelf leaves work to a later turn. Command.Send would fail after a full page of sends.
func (t *turn) sendToSelf(method string, request proto.Message) {
	payload, _ := proto.Marshal(request) // only text can fail
	actors.ForLibrary(t).Send(&messages.Send{Kind: kind, Key: t.Actor().Key, Method: method, Payload: payload})
}

func (t *turn) publish(m *messages.TopicMessage) {
	s := t.State
	if s.GetSubscribers() == 0 {
		return // a later subscriber gets only later messages
	}
	m.Publisher = protocol.ActorHash(t.From().Kind, t.From().Key)
	m.Send = actors.ForLibrary(t).SendNumber()
	m.Time = t.Now().UnixNano()
	if s.GetSubscribers() <= tracedMax {
		m.Trace = nextHop(actors.ForLibrary(t).Tracing().Span())
	}
	s.Newest++
	s.Current = 0
	stored.Put(t, actors.OrderedKey(s.GetNewest()), m)
}

// nextHop returns the parent of the turns that a span causes; nil if the trace ends. span may be nil.
func nextHop(span *messages.TraceContext) *messages.TraceContext {
	if span == nil || span.GetHops() >= library.HopsMax {
		return nil
	}
	span.Hops++
	return span
}

// advance does a page of the topic's open work, unless a later turn is already due to.
func (t *turn) advance() {
	s := t.State
	if s.GetContinues() {
		return
	}
	t.sweep()
	t.removeHandled()
	if t.waiting() > 0 || s.GetRemoved() < s.GetHandled() {
		s.Continues = true
		t.sendToSelf(resume.Name(), nil)
	}
	if (s.GetBusy() > 0 || s.GetHasReserved()) && !s.GetTimerSet() {
		s.TimerSet = true
		probe.Schedule(t, nil, actors.In(probeAfter), actors.Named("probe"))
	}
}

// removeHandled deletes messages that all subscribers have handled. Finding the slowest subscriber would need a scan or an
// index. So the topic marks its newest message, and counts the subscribers that have yet to pass the mark.
func (t *turn) removeHandled() {
	s := t.State
	// If all subscribers are current, they have passed the new mark too.
	for s.GetBeforeMark() == 0 && s.GetHandled() < s.GetNewest() {
		s.Handled, s.Mark = s.Mark, s.Newest
		s.BeforeMark = s.GetSubscribers() - s.GetCurrent()
	}
	for range min(s.GetHandled()-s.GetRemoved(), pageRows) {
		s.Removed++
		stored.Delete(t, actors.OrderedKey(s.GetRemoved()))
	}
}

// erase removes a page of an erased publisher's messages.
func (t *turn) erase(e *messages.TopicErasure) {
	var rows, bytes int
	for key, m := range stored.Range(t, actors.OrderedKey(max(e.GetAfter(), t.State.GetRemoved())+1), "") {
		if rows == pageRows || bytes >= pageBytes {
			t.sendToSelf(erase.Name(), e)
			return
		}
		if m.GetPublisher() == e.GetPublisher() && m.GetSend() < e.GetSend() { // later sends are of a new actor with that key
			stored.Delete(t, key)
		}
		e.After = actors.KeyNumber(key)
		rows++
		bytes += len(m.GetPayload())
	}
}

func room(v actors.View[*messages.TopicState], _ *emptypb.Empty) (*emptypb.Empty, error) {
	if lag := v.State.GetNewest() - v.State.GetFastest(); lag >= actors.TopicLagMax {
		return nil, actors.Reject("full", "the topic %s is full: every subscriber lags by %d messages or more; nothing was changed; "+
			"retry later, or see 'ringmaster topics'", v.Actor().Key, lag)
	}
	return &emptypb.Empty{}, nil
}

func lags(v actors.View[*messages.TopicState], page *messages.TopicPage) (*messages.TopicLags, error) {
	reply := &messages.TopicLags{State: v.State}
	if page.GetEmpty() {
		return reply, nil
	}
	ages := map[uint64]int64{v.State.GetNewest(): 0}
	for key, b := range blocks.Range(v, string(page.GetFrom()), "") {
		if len(reply.GetSubscribers()) >= pageRows {
			reply.Next = []byte(key)
			break
		}
		for _, s := range b.GetSubscribers() {
			if _, known := ages[s.GetHandled()]; !known {
				if m, found := stored.Get(v, actors.OrderedKey(s.GetHandled()+1)); found {
					ages[s.GetHandled()] = v.Now().UnixNano() - m.GetTime()
				}
			}
			reply.Subscribers = append(reply.Subscribers, &messages.TopicLags_Subscriber{
				Actor: s.GetKind() + "/" + s.GetKey(), Method: s.GetMethod(),
				Lag: v.State.GetNewest() - s.GetHandled(), Age: ages[s.GetHandled()],
			})
		}
	}
	return reply, nil
}
