package actorstest

import (
	"context"
	"slices"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// handledTurn is a turn whose handler has returned, and whose effects are not applied yet.
type handledTurn struct {
	actor   *actorRecord
	in      actors.Input
	effects actors.Effects
	// origin is messages.Turn.reply_origin, if the turn has forwarded.
	origin uint32
}

// transact runs the atomic sends of a turn, if it has any. It returns the turns to apply, in the order of
// a cluster's commits, so the given turn is the last one. Otherwise it returns the reply to a failed transaction.
func (w *World) transact(start handledTurn) ([]handledTurn, *messages.Reply) {
	var prepared []handledTurn
	last := start
	for len(last.effects.Atomic) > 0 {
		prepared = append(prepared, last)
		var failure *messages.Reply
		last, failure = w.handleAtomic(prepared)
		if failure != nil {
			discard(prepared, nil)
			if failure.GetCode() != messages.Code_CODE_INVALID {
				failure.Code = messages.Code_CODE_FAILED
			}
			return nil, refusal(failure.GetCode(), "the transaction of %s at %s had no effect: %s",
				start.in.Method.Name, start.actor.id, failure.GetMessage())
		}
	}
	if why := last.effects.Rejection; why != nil {
		discard(prepared, why)
	}
	turns := append(prepared, last)
	slices.Reverse(turns)
	if last.effects.Rejection == nil {
		passReplies(turns)
	}
	return turns, nil
}

// passReplies gives the turns that have forwarded their replies, and sends the replies that senders have asked for. turns start
// with the last actor's.
func passReplies(turns []handledTurn) {
	var forwarded []byte
	var origin uint32
	for i := range turns {
		t := &turns[i]
		if id := t.actor.id; protocol.Forwards(id.Kind, id.Key, t.effects.Atomic) {
			t.effects.Reply, t.origin = forwarded, origin
		}
		send := t.in.Atomic
		if send.GetForward() {
			forwarded, origin = t.effects.Reply, t.origin
			if origin == 0 && len(forwarded) > 0 { // an empty reply has no data to erase
				origin = protocol.ActorTag(t.actor.id.Kind, t.actor.id.Key)
			}
		}
		if method := send.GetReplyTo(); method != "" {
			t.effects.Sends = append(t.effects.Sends, &messages.Send{
				Kind: send.GetFromKind(), Key: send.GetFromKey(), Method: method, Payload: t.effects.Reply,
				CorrelationId: send.GetCorrelationId(),
			})
		}
	}
}

// handleAtomic runs the handler of the atomic send that follows some prepared turns.
func (w *World) handleAtomic(prepared []handledTurn) (handledTurn, *messages.Reply) {
	sends := prepared[len(prepared)-1].effects.Atomic
	send := sends[0]
	cause := &messages.AtomicSend{
		FromKind: send.GetFromKind(), FromKey: send.GetFromKey(), ReplyTo: send.GetReplyTo(), CorrelationId: send.GetCorrelationId(),
		Forward: send.GetForward(), Rest: sends[1:],
	}
	for _, p := range prepared {
		cause.Locked = append(cause.Locked, &messages.ActorName{Kind: p.actor.id.Kind, Key: p.actor.id.Key})
	}
	if w.behaviors[send.GetKind()] == nil {
		return handledTurn{}, refusal(messages.Code_CODE_FAILED,
			"an atomic send needs its receiver; give the behavior of kind %q to actorstest.New", send.GetKind())
	}
	to, m, refused := w.method(actors.ActorID{Kind: send.GetKind(), Key: send.GetKey()}, send.GetMethod())
	if refused != nil {
		return handledTurn{}, refused
	}
	to.host.Request.SenderHandlesRejection = true
	t, err := w.handleTurn(to, actors.Input{
		Method: m, Payload: send.GetPayload(), Atomic: cause, CorrelationID: send.GetCorrelationId(),
		From: actors.ActorID{Kind: send.GetFromKind(), Key: send.GetFromKey()},
	})
	if err != nil {
		return handledTurn{}, actors.ToReply(err)
	}
	return t, nil
}

// discard replaces the effects of prepared turns with a rejection. It drops their activations, which show the effects.
func discard(prepared []handledTurn, why *messages.Rejection) {
	for i := range prepared {
		t := &prepared[i]
		s := t.actor
		s.live, t.effects = nil, actors.Effects{Rejection: why}
		if s.version > 0 || len(s.stored.Timers)+len(s.shelf.sizes()) > 0 {
			t.effects.Timers = protocol.RestartExpiry(s.stored.Timers, s.behavior.ExpireAfter(), t.in.Now.UnixNano())
		}
		advanced, _ := protocol.AdvanceTimer(s.stored.Timers, t.in.Fired, t.in.Now.UnixNano()) // the turn has read the schedule
		t.effects.Timers = append(t.effects.Timers, advanced...)
	}
}

// readTogether runs the queries of a read of one moment. No turn runs between them.
func (w *World) readTogether(ctx context.Context, inv actors.Invocation) error {
	if err := inv.AcceptTogether(); err != nil {
		return err
	}
	var replies []*messages.Reply
	for _, q := range inv.Together.Queries {
		id := actors.ActorID{Kind: q.GetKind(), Key: q.GetKey()}
		_, m, reply := w.method(id, q.GetMethod())
		if reply == nil && !m.Query {
			reply = refusal(messages.Code_CODE_INVALID, "%s is a command, but the call is marked as a query", m)
		}
		if reply == nil {
			reply = w.invoke(ctx, actors.Invocation{Actor: id, Method: q.GetMethod(), Payload: q.GetPayload(), Query: true})
		}
		if !isDurable(reply) {
			return actors.FromReply(reply)
		}
		replies = append(replies, reply)
	}
	inv.Together.Replies = replies
	return nil
}
