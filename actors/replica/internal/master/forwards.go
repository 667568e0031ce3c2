package master

import (
	"slices"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/internal/errtext"
	"github.com/ringmaster/ringmaster/internal/feature"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// A forwarded reply travels back along the chain with the decision. Each turn whose atomic sends include the forwarded one answers
// with its next actor's reply, up to the turn that has forwarded.
//
// A new master asks for the decision again, so the stored answers of atomic sends keep such a reply, whatever its size. Only an
// erasure can remove it. The turns then record that it is lost, so that nobody takes it for an empty reply.
//
// The reply has data of the actor whose handler returned it, its origin. That actor's erasure reaches the copies in the same way as
// those of its rejections; see erase_rejections.go. But a note for each pair of actor and partition would double the cost of most
// forwards. So a partition only notes for each kind whether its replies have stayed in that partition, or may be in any.

// startForwarded marks the reply of an actor that was forwarded to, unless that actor has forwarded again.
func (rc *recorder) startForwarded(t *turn, reply *messages.Reply) {
	if reply.Origin != 0 || len(reply.Payload) == 0 {
		return
	}
	rc.pipeline.makeWayForOrigins()
	id := t.actor()
	reply.Origin = protocol.ActorTag(id.Kind, id.Key)
	leaves := slices.ContainsFunc(t.Atomic.GetLocked(), func(earlier *messages.ActorName) bool {
		return rc.env.Cfg.PartitionOf(earlier.GetKind(), earlier.GetKey()) != t.pt.Number
	})
	rc.addNote(t.pt, forwardNotes(id.Kind, leaves), t.pt.Number)
}

func forwardNotes(kind string, everywhere bool) []byte {
	return protocol.ForwardNotes(protocol.ActorTag(kind, ""), everywhere)
}

// partitionsWithReplies returns the partitions that may store forwarded replies of an actor.
func (rc *recorder) partitionsWithReplies(a *activation) []uint64 {
	switch {
	case !feature.Forwards.Finalized(rc.env.Table()): // every node has seen that before any turn uses the level
		return nil
	case len(rc.notedPartitions(a.pt, forwardNotes(a.ID.Kind, true))) > 0:
		return rc.allPartitions()
	}
	return rc.notedPartitions(a.pt, forwardNotes(a.ID.Kind, false))
}

// takeForwarded puts the next actor's reply into the answer of a committed turn, if an actor up to this one has forwarded.
func (p *preparedTurn) takeForwarded(done *actors.Effects, reply *messages.Reply) {
	if protocol.ForwardIn(p.row.GetSends()) == nil {
		return
	}
	t, next := p.turn, p.decision.answer
	own := protocol.Forwards(p.act.ID.Kind, p.act.ID.Key, p.row.GetSends())
	if own && (t.Delivery.GetReplyTo() != "" || t.Atomic.GetReplyTo() != "") {
		done.Reply = next.GetPayload() // it moves into a send
		t.replyLost = next.GetReplyDropped()
		return
	}
	reply.Payload = next.GetPayload()
	reply.Origin = next.GetOrigin()
	reply.ReplyDropped = next.GetReplyDropped()
}

// recordForwarded adds a forwarded reply to a turn that has its cause, and returns how many bytes that adds.
func recordForwarded(env *shared.Env, t *turn, e *messages.Turn, reply *messages.Reply) (size int) {
	switch {
	case t.replyLost:
		e.Sends[len(e.Sends)-1].Rejection = protocol.LostReply()
		return 0
	case t.sender != nil:
		return 0 // it has no answer, and a chain of forwards would repeat the reply for each actor
	}
	e.Reply, e.ReplyLost = reply.Payload, reply.ReplyDropped
	if t.Delivery == nil && !plantedForwardNotStored(env, t) { // the session of sends stores no replies
		e.ReplyOrigin = reply.Origin
	}
	if t.Atomic == nil {
		reply.Origin = 0
	}
	if reply.ReplyDropped {
		reply.Replayed = true // clients of earlier releases look for a dropped reply only in a replayed answer
		reply.Message = "the command took effect; its forwarded " + errtext.ReplyErased.String() + " with the actor that gave it"
	}
	return causeOverhead
}

// restoredAnswer returns the next actor's answer for a turn that a restore has committed.
func restoredAnswer(row *messages.PreparedTurn) *messages.Reply {
	e := row.GetTurn()
	if !protocol.Forwards(e.GetKind(), e.GetKey(), row.GetSends()) {
		return nil // the earlier actors are committed too, and ask for nothing
	}
	return &messages.Reply{Payload: e.GetReply(), Origin: e.GetReplyOrigin(), ReplyDropped: e.GetReplyLost()}
}

// makeWayForOrigins keeps an answer with an origin out of the entry that erases such answers. Whether a replica would erase it
// depends on when that replica writes its rows.
func (p *pipeline) makeWayForOrigins() {
	if p.open.erasesOrigins {
		p.closeOpen()
	}
}
