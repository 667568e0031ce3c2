package master

import (
	"maps"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/replica/internal/apply"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/internal/feature"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// The earlier actors of a transaction log and store its rejection, whose message may have data of the actor that
// rejected. That actor's erasure must reach these copies, but telling every partition would purge the whole cluster. So:
//
//  1. The rejecting turn notes the partitions of the earlier actors.
//  2. Those actors store the rejection with its origin.
//  3. The erasure sends apply.EraseRejectionsMethod to each noted partition, and is pending until the delivery.
//  4. The receiving partition erases the answers of that origin, and is purged like after any erasure.
//
// The notes are fences in a session; see protocol.RejectionNotes. So they need no row of the actor, which may not exist.
// They never expire: an idle partition, or a session in use, keeps a rejection for any length of time.

// clockSlack allows for the difference between the clocks of two masters.
const clockSlack = int64(time.Second)

// mayHaveData reports whether the message of a rejection may come from a handler.
func mayHaveData(why *messages.Rejection) bool {
	return why.GetMessage() != "" && why.GetAbort() != messages.Abort_ABORT_CONFLICT && why.GetAbort() != messages.Abort_ABORT_BUSY
}

func notesSession(id actors.ActorID) []byte {
	return protocol.RejectionNotes(apply.ActorTag(id.Kind, id.Key))
}

// noteRejection adds the notes of a rejected atomic send to the open entry.
func (rc *recorder) noteRejection(t *turn) {
	if !rc.env.Writes(feature.ErasedRejections) {
		return
	}
	client := notesSession(t.actor())
	b := rc.pipeline.open
	s := rc.sessions.get(t.pt, client)
	for _, earlier := range t.Atomic.GetLocked() {
		number := rc.env.Cfg.PartitionOf(earlier.GetKind(), earlier.GetKey())
		if s.Answers.Get(number) != nil || s.unreadable != nil {
			continue
		}
		id := &messages.RequestID{Client: client, Sequence: number, LowWater: 1}
		note := &messages.Turn{Request: id, Fenced: true, Offset: t.pt.Offset}
		rc.sessions.addUncommitted(s, note, b)
		rc.pipeline.addTurn(note)
		b.bytes += turnOverhead
	}
}

// withOrigin returns the answer of a prepared turn's next actor as the turn stores it.
func (ts *transactions) withOrigin(p *preparedTurn, why *messages.Rejection) *messages.Rejection {
	if !mayHaveData(why) || why.GetOrigin() != 0 || !ts.env.Writes(feature.ErasedRejections) {
		return why
	}
	next := p.row.GetSends()[0]
	why = proto.CloneOf(why)
	why.Origin = apply.ActorTag(next.GetKind(), next.GetKey())
	return why
}

// sendsToEraseRejections returns the sends of step 3. They use the kind of subscriptions, whose keys can name a partition.
// Master.completeErasures adds the time of the erasure.
func (rc *recorder) sendsToEraseRejections(a *activation) (sends []*messages.Send) {
	notes := rc.sessions.get(a.pt, notesSession(a.ID))
	if notes.unreadable != nil {
		rc.env.Logger.Warn("damaged data hides which transactions an erased actor has rejected; their replies stay until they expire",
			"partition", a.pt.Number, "error", notes.unreadable)
	}
	for _, p := range slices.Sorted(maps.Keys(maps.Collect(notes.Answers.All))) {
		key := ring.CursorKey(p, "")
		sends = append(sends, &messages.Send{Kind: actors.SubscriptionKind, Key: key, Method: apply.EraseRejectionsMethod})
	}
	return sends
}

// eraseRejections takes step 4. It waits for the transactions from before the erasure, whose rejections may be on their way.
func (m *Master) eraseRejections(t *turn) {
	if !m.dedup.check(t) {
		return
	}
	erasedAt := &wrapperspb.Int64Value{}
	if err := proto.Unmarshal(t.Payload, erasedAt); err != nil {
		m.ledger.abandon(t, actors.ToReply(err))
		return
	}
	if slices.ContainsFunc(m.transactions.open, func(p *preparedTurn) bool {
		return p.undecided() && p.act.pt == t.pt && p.row.GetBegan() <= erasedAt.GetValue()+clockSlack
	}) {
		m.ledger.abandon(t, &messages.Reply{
			Code: messages.Code_CODE_OVERLOADED, RetryAfterMs: shared.QueueRetryMs, Message: "the erasure waits for a transaction",
		})
		return
	}
	e := &messages.Turn{Kind: actors.SubscriptionKind, Key: t.actor().Key, Method: apply.EraseRejectionsMethod}
	m.recorder.appendTurn(t, e, &messages.Reply{Code: messages.Code_CODE_OK}, 0, &actors.Effects{})
	m.env.Wake()
}
