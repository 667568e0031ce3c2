package master

import (
	"encoding/binary"
	"maps"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/replica/internal/apply"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/actors/ring"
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
// The notes are fences in a session of the rejecting actor. So they expire with the answers that they lead to, and need no
// row of the actor, which may not exist. A note's number consists of its period and its partition.

const (
	// notePeriod is how often a note is renewed. It is short compared with the time for which a session's row is kept.
	notePeriod = int64(15 * time.Minute)
	// notePartitionBits are the low bits of a note's number.
	notePartitionBits = 32
	// clockSlack allows for the difference between the clocks of two masters.
	clockSlack = int64(time.Second)
)

// mayHaveData reports whether the message of a rejection may come from a handler.
func mayHaveData(why *messages.Rejection) bool {
	return why.GetMessage() != "" && why.GetAbort() != messages.Abort_ABORT_CONFLICT && why.GetAbort() != messages.Abort_ABORT_BUSY
}

// notesSession names the session with an actor's notes. The IDs of clients are longer.
func notesSession(id actors.ActorID) []byte {
	return binary.BigEndian.AppendUint32([]byte("rej"), apply.ActorTag(id.Kind, id.Key))
}

func noteNumber(now int64, partition uint64) uint64 {
	return uint64(max(now, 0)/notePeriod)<<notePartitionBits | partition
}

// noteRejection adds the notes of a rejected atomic send to the open entry.
func (rc *recorder) noteRejection(t *turn) {
	if !rc.env.WritesLevel5() {
		return
	}
	client, now, b := notesSession(t.actor()), rc.clock.Now(), rc.pipeline.open
	s := rc.sessions.get(t.pt, client)
	for _, earlier := range t.Atomic.GetLocked() {
		number := noteNumber(now, rc.env.Cfg.PartitionOf(earlier.GetKind(), earlier.GetKey()))
		if s.Answers.Get(number) != nil || s.unreadable != nil {
			continue
		}
		id := &messages.RequestID{Client: client, Sequence: number, LowWater: noteNumber(now-2*rc.env.Cfg.Limits.SessionTTL, 0)}
		note := &messages.Turn{Request: id, Fenced: true, Offset: t.pt.Offset}
		rc.sessions.addUncommitted(s, note, b)
		rc.pipeline.addTurn(note)
		b.bytes += turnOverhead
	}
}

// withOrigin returns the answer of a prepared turn's next actor as the turn stores it.
func (ts *transactions) withOrigin(p *preparedTurn, why *messages.Rejection) *messages.Rejection {
	if !mayHaveData(why) || why.GetOrigin() != 0 || !ts.env.WritesLevel5() {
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
	client, partitions := notesSession(a.ID), map[uint64]bool{}
	stored, err := a.pt.StoredSession(string(client)) // the row outlasts the session in memory
	if err != nil {
		rc.env.Logger.Warn("damaged data hides which transactions an erased actor has rejected; their replies stay until they expire",
			"partition", a.pt.Number, "error", err)
	}
	for _, s := range []*apply.Session{stored, &rc.sessions.get(a.pt, client).Session} {
		if s == nil {
			continue
		}
		for number := range s.Answers.All {
			partitions[number&(1<<notePartitionBits-1)] = true
		}
	}
	for _, p := range slices.Sorted(maps.Keys(partitions)) {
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
