package committed

import (
	"maps"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/coverage"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// ProbeLocal is reached when all turns of a local transaction are committed.
const ProbeLocal = "a transaction took one commit"

// localTurns are the turns of a transaction's last segment so far, by the number of actors before them. An entry reaches the log
// one partition at a time, so they arrive in any order.
type localTurns map[int]*Turn

// localPart takes a turn of a last segment, and checks the segment once it is complete.
func (l *Log) localPart(r *Turn) {
	part := r.Message.GetLocal()
	cause := r.Message.GetCause().GetAtomic()
	l.markUnsearchable(r.Actor.Kind)
	if cause != nil && r.request == nil {
		r.request = &messages.Send{
			Kind: r.Actor.Kind, Key: r.Actor.Key, Method: r.Method, Payload: part.GetPayload(), CorrelationId: part.GetCorrelationId(),
			FromKind: cause.GetFromKind(), FromKey: cause.GetFromKey(), ReplyTo: cause.GetReplyTo(), Forward: cause.GetForward(),
		}
		r.payload = part.GetPayload()
		r.known = true
		r.Origin = &Turn{Entry: r.Entry, Actor: senderName(r.request)} // until the sender's turn has arrived
		if from := l.locks[senderName(r.request)]; from != nil && r.Message.GetUnanswered() != nil {
			r.Origin = from.by
			from.receivers = append(from.receivers, r)
		}
	}
	if r.discarded() && changesActor(withoutRejectionEffects(r.Message)) {
		l.violate(allOrNothing, r, "is rejected, and has effects")
	}
	turns := l.incomplete[part.GetTransaction()]
	if turns == nil {
		turns = localTurns{}
		l.incomplete[part.GetTransaction()] = turns
	}
	turns[len(cause.GetLocked())] = r
	places := slices.Sorted(maps.Keys(turns))
	first, last := turns[places[0]], turns[places[len(places)-1]]
	starts := places[0] == 0 || first.Message.GetRequest() != nil
	if starts && len(last.atomicSends()) == 0 && len(places) == places[len(places)-1]-places[0]+1 {
		delete(l.incomplete, part.GetTransaction())
		var chain []*Turn
		for _, place := range places {
			chain = append(chain, turns[place])
		}
		l.checkLocal(chain)
	}
}

// checkLocal checks that the turns share their entry and their outcome, and that each handles the send of the one before.
func (l *Log) checkLocal(turns []*Turn) {
	byActor := map[actors.ActorID]*Turn{}
	for place := 1; place < len(turns); place++ {
		sender, r := turns[place-1], turns[place]
		if len(sender.atomicSends()) == 0 {
			l.violate(allOrNothing, turns[len(turns)-1], "belongs to a transaction whose turns form no chain")
			return
		}
		byActor[sender.Actor] = sender
		if from := byActor[senderName(r.request)]; from != nil {
			r.Origin = from
			l.Coverage.Effects[coverage.Send(from.Actor.Kind, from.Method, r.request)]++
		}
		sends := sender.atomicSends()
		got := sender.Message.GetRejection()
		want := r.Message.GetRejection()
		rejects := want != nil && !r.discarded()
		switch {
		case sender.Index != r.Index || sender.Term != r.Term:
			l.violate(allOrNothing, r, "is in another entry than %s, of the same local transaction", sender.Place())
		case (got == nil) != (want == nil) || got.GetCode() != want.GetCode():
			l.violate(allOrNothing, sender, "is %s, but the turn of %s is %s", decisionText(got), r.Actor, decisionText(want))
		case !equalSends(sends[0], r.request):
			l.violate("sends arrive at their receiver", r, "takes {%v}, but was sent {%v}", r.request, sends[0])
		case !rejects && !includes(r.atomicSends(), sends[1:]):
			l.violate(allOrNothing, r, "drops atomic sends of %s", sender.Place())
		case !proto.Equal(r.Message.GetUnanswered(), nextID(sender.Message)):
			l.violate(sendFollowsPrepare, r, "has the number {%v}, which does not follow that of %s",
				r.Message.GetUnanswered(), sender.Place())
		}
		r.request = sends[0]
		l.checkMayReject(r, sends[0])
	}
	for place := len(turns) - 1; place > 0; place-- {
		l.checkForwarded(turns[place-1], turns[place])
	}
	if turns[0].Message.GetCause().GetAtomic() != nil {
		return // the transaction has earlier segments
	}
	l.World.Reached(ProbeLocal)
	if turns[0].discarded() {
		l.World.Reached(ProbeRejected)
	} else {
		l.World.Reached(ProbeCommitted)
	}
}

// nextID returns the number of the atomic send that follows a turn of a last segment; nil in a local transaction.
func nextID(t *messages.Turn) *messages.RequestID {
	id := proto.CloneOf(protocol.RequestOf(t))
	if id == nil || t.GetCause().GetAtomic() == nil {
		return nil
	}
	id.Sequence++
	return id
}

// incompleteTurn returns a turn of a local transaction that lacks other turns, or nil.
func (l *Log) incompleteTurn() *Turn {
	if len(l.incomplete) == 0 {
		return nil
	}
	turns := l.incomplete[slices.Min(slices.Collect(maps.Keys(l.incomplete)))]
	return turns[slices.Min(slices.Collect(maps.Keys(turns)))]
}

// splitsLocal reports whether a moment lies between two of these turns that belong to one local transaction.
func splitsLocal(turns []TurnState, moment int64) bool {
	later := map[uint64]bool{}
	for _, t := range turns {
		if part := t.Message.GetLocal(); part != nil {
			if was, seen := later[part.GetTransaction()]; seen && was != (t.before > moment) {
				return true
			}
			later[part.GetTransaction()] = t.before > moment
		}
	}
	return false
}
