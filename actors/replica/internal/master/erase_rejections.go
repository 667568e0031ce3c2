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
//
// Forwarded replies take the same steps, with coarser notes; see forwards.go.
//
// A rejection from before level 5 has neither a note nor an origin. If the cluster may have one, the first erasure of each partition
// also sends apply.EraseAllRejectionsMethod to every partition. The first such send to arrive erases all stored rejections
// there. Later ones change nothing, but keep their erasures pending until that has happened.

// The numbers of the fences in protocol.OldRejectionNotes.
const (
	sentToAll = 1
	erasedAll = 2
)

// clockSlack allows for the difference between the clocks of two masters.
const clockSlack = int64(time.Second)

// mayHaveData reports whether the message of a rejection may come from a handler.
func mayHaveData(why *messages.Rejection) bool {
	return why.GetMessage() != "" && !protocol.RunsAgain(why) && why.GetAbort() != messages.Abort_ABORT_BUSY
}

func notesSession(id actors.ActorID) []byte {
	return protocol.RejectionNotes(protocol.ActorTag(id.Kind, id.Key))
}

// tracesRejections reports whether steps 1 and 2 are on. They start with the finalization, which every node has seen before
// any erasure uses the level. So no node writes a rejection without them after all rejections were erased.
func tracesRejections(env *shared.Env) bool { return feature.ErasedRejections.Finalized(env.Table()) }

// mayHaveOldRejections reports whether the cluster, or the source of its backup, may have run at an earlier level.
func mayHaveOldRejections(table *messages.Table) bool {
	return !feature.ErasedRejections.FromStart(table) || table.GetRestoredBackup() != ""
}

// addNote adds a note to the open entry. It returns false if the partition is known to have that note.
func (rc *recorder) addNote(pt *apply.Partition, client []byte, number uint64) bool {
	s := rc.sessions.get(pt, client)
	if s.unreadable != nil {
		return true // a damaged session needs no note, because notedPartitions then returns all partitions
	}
	if s.Answers.Get(number) != nil {
		return false
	}
	id := &messages.RequestID{Client: client, Sequence: number, LowWater: 1}
	note := &messages.Turn{Request: id, Fenced: true, Offset: pt.Offset}
	b := rc.pipeline.open
	rc.sessions.addUncommitted(s, note, b)
	rc.pipeline.addTurn(note)
	b.bytes += turnOverhead
	return true
}

// noteRejection adds the notes of a rejected atomic send to the open entry.
func (rc *recorder) noteRejection(t *turn) {
	if !tracesRejections(rc.env) {
		return
	}
	for _, earlier := range t.Atomic.GetLocked() {
		rc.addNote(t.pt, notesSession(t.actor()), rc.env.Cfg.PartitionOf(earlier.GetKind(), earlier.GetKey()))
	}
}

// withOrigin returns the answer of a prepared turn's next actor as the turn stores it.
func (ts *transactions) withOrigin(p *preparedTurn, why *messages.Rejection) *messages.Rejection {
	if !mayHaveData(why) || why.GetOrigin() != 0 || !tracesRejections(ts.env) {
		return why
	}
	next := p.row.GetSends()[0]
	why = proto.CloneOf(why)
	why.Origin = protocol.ActorTag(next.GetKind(), next.GetKey())
	return why
}

// sendsToEraseRejections returns the sends of step 3. Master.completeErasures adds the time of the erasure.
func (rc *recorder) sendsToEraseRejections(a *activation) (sends []*messages.Send) {
	if !rc.env.Writes(feature.ErasedRejections) {
		return nil
	}
	noted := append(rc.notedPartitions(a.pt, notesSession(a.ID)), rc.partitionsWithReplies(a)...)
	slices.Sort(noted)
	for _, p := range slices.Compact(noted) {
		sends = append(sends, sendToPartition(p, apply.EraseRejectionsMethod))
	}
	if table := rc.env.Table(); mayHaveOldRejections(table) && rc.addNote(a.pt, protocol.OldRejectionNotes(), sentToAll) {
		for p := range uint64(table.GetPartitionCount()) {
			sends = append(sends, sendToPartition(p+1, apply.EraseAllRejectionsMethod))
		}
	}
	return sends
}

// sendsToEraseCopies is step 3 for the answers that a restore has copied. The restore has written their notes.
func (rc *recorder) sendsToEraseCopies(a *activation) (sends []*messages.Send) {
	if !rc.env.Writes(feature.ErasedRejections) {
		return nil
	}
	for _, p := range rc.notedPartitions(a.pt, protocol.CopyNotes()) {
		if p != a.pt.Number {
			sends = append(sends, sendToPartition(p, apply.EraseCopiesMethod))
		}
	}
	return sends
}

// notedPartitions returns the sorted partitions in a session of notes. If that is damaged, it returns all.
func (rc *recorder) notedPartitions(pt *apply.Partition, client []byte) (partitions []uint64) {
	notes := rc.sessions.get(pt, client)
	if notes.unreadable == nil {
		return slices.Sorted(maps.Keys(maps.Collect(notes.Answers.All)))
	}
	return rc.allPartitions()
}

func (rc *recorder) allPartitions() (partitions []uint64) {
	for p := range uint64(rc.env.Table().GetPartitionCount()) {
		partitions = append(partitions, p+1)
	}
	return partitions
}

// sendToPartition uses the kind of subscriptions, whose keys can name a partition.
func sendToPartition(partition uint64, method string) *messages.Send {
	return &messages.Send{Kind: actors.SubscriptionKind, Key: ring.CursorKey(partition, ""), Method: method}
}

// eraseAnswers takes step 4. It waits for the transactions from before the erasure, whose rejections may be on their way.
func (m *Master) eraseAnswers(t *turn) {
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
	e := &messages.Turn{Kind: actors.SubscriptionKind, Key: t.actor().Key, Method: t.req.Call.GetMethod()}
	if e.GetMethod() == apply.EraseAllRejectionsMethod && !m.recorder.addNote(t.pt, protocol.OldRejectionNotes(), erasedAll) {
		e.Method = "" // only takes the send
	}
	m.pipeline.open.erasesOrigins = true
	m.recorder.appendTurn(t, e, &messages.Reply{Code: messages.Code_CODE_OK}, 0, &actors.Effects{})
	m.env.Wake()
}
