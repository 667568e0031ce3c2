package master

import (
	"maps"
	"slices"

	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/replica/internal/apply"
	"github.com/ringmaster/ringmaster/actors/replica/internal/outbox"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/internal/feature"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// forgetMethod makes the cursor of a subscription drop its copies of the sender's events.
const forgetMethod = "Forget"

// recordErasure turns a deletion into an erasure, before it joins the open entry.
func (rc *recorder) recordErasure(a *activation, e *messages.Turn) {
	e.Erasure = &messages.Erasure{}
	e.Sends = slices.Clip(e.GetSends())
	if i := slices.IndexFunc(e.GetSends(), func(s *messages.Send) bool { return protocol.IsPastMaps(s.GetKey()) }); i >= 0 {
		e.Sends = append(e.Sends, rc.toOtherPartitions(e.GetSends()[i])...)
	}
	for _, key := range subscriptionActors([]*apply.Partition{a.pt}, &rc.active.unwritten) {
		if rc.env.Cfg.PartitionOf(actors.SubscriptionKind, key) == a.pt.Number && key != catalogKey {
			e.Sends = append(e.Sends, &messages.Send{Kind: actors.SubscriptionKind, Key: key, Method: forgetMethod})
		}
	}
	e.Sends = append(e.Sends, rc.sendsToEraseRejections(a)...)
	e.Sends = append(e.Sends, rc.sendsToEraseCopies(a)...)
	e.Sends = append(e.Sends, rc.sendsToEraseFromTopics(a)...)
	// Events are erased up to an entry, so the events of the actor's next turn need a later entry.
	b := rc.pipeline.open
	b.seal(a.ID)
	b.erases = true
}

// toOtherPartitions repeats a send to protocol.PastMaps for each partition that it does not reach.
func (rc *recorder) toOtherPartitions(s *messages.Send) (sends []*messages.Send) {
	partitionOf := rc.env.Cfg.PartitionOf
	reached := map[uint64]bool{partitionOf(s.GetKind(), s.GetKey()): true}
	for n := uint32(1); len(reached) < int(rc.env.Table().GetPartitionCount()); n++ {
		key := protocol.MapWorkerKey(protocol.PastMaps, n)
		if p := partitionOf(s.GetKind(), key); !reached[p] {
			reached[p] = true
			sends = append(sends, &messages.Send{Kind: s.GetKind(), Key: key, Method: s.GetMethod()})
		}
	}
	return sends
}

// erasedSender returns the name under which an erasure waits for the sends of an actor. All workers of maps in a
// partition share one, because the sends with their results outlive them. So do all topics and leases.
func (m *Master) erasedSender(id actors.ActorID) actors.ActorID {
	if protocol.IsHiddenKind(id.Kind) {
		return allTopics(m.env.Cfg.PartitionOf(id.Kind, id.Key))
	}
	if protocol.IsMapWorker(id.Key) {
		id.Key = protocol.MapWorkerKey(protocol.PastMaps, uint32(m.env.Cfg.PartitionOf(id.Kind, id.Key)))
	}
	return id
}

// completeErasures adds what depends on the time of a batch's entry, and on the deliveries that the log
// has by then. No later entry may be proposed yet.
func (m *Master) completeErasures(b *batch) {
	newest := map[actors.ActorID]map[uint64]uint64{} // by receiving partition
	offsets := map[uint32]bool{}
	for _, t := range b.entry.GetTurns() {
		if t.Erasure != nil {
			offsets[t.GetOffset()] = true
			newest[m.erasedSender(actorOf(t))] = maps.Collect(m.outbox.NewestInTails(t.GetOffset(), actorOf(t)))
		}
	}
	note := func(from actors.ActorID, s *messages.Send) {
		if to := newest[m.erasedSender(from)]; to != nil {
			to[s.GetPartition()] = max(to[s.GetPartition()], s.GetSequence())
		}
	}
	for offset := range offsets {
		m.outbox.EachStored(offset, func(s *messages.Send) { note(actors.ActorID{Kind: s.GetFromKind(), Key: s.GetFromKey()}, s) })
	}
	// The outbox learns of sends only at their commit.
	for _, uncommitted := range append(slices.Clip(m.pipeline.inFlight), b) {
		for _, t := range uncommitted.entry.GetTurns() {
			for _, s := range t.GetSends() {
				note(actorOf(t), s)
			}
		}
	}
	for _, t := range b.entry.GetTurns() {
		if t.Erasure == nil {
			continue
		}
		to := newest[m.erasedSender(actorOf(t))]
		var sender uint32
		if m.env.Writes(feature.ErasedSenders) {
			sender = outbox.SenderTag(actorOf(t))
		}
		for _, p := range slices.Sorted(maps.Keys(to)) {
			t.Erasure.Sends = append(t.Erasure.Sends, &messages.ErasedSend{
				Partition: p, Sequence: to[p], OfTopics: t.GetKind() == actors.SubscriptionKind, Sender: sender,
			})
		}
		for _, s := range t.GetSends() {
			if s.GetKind() == actors.SubscriptionKind {
				s.Payload = rows.PutMessage(nil, wrapperspb.Int64(b.entry.GetTime())).Value
			}
		}
	}
}

// erased forgets what the master remembers of an actor whose erasure is committed.
func (m *Master) erased(t *messages.Turn, index uint64) {
	m.sessions.erase(t, index)
	if t.Erasure == nil {
		return // only its rejections were here
	}
	m.failures.Erase(actorOf(t))
	m.contention.forget(actorOf(t))
	m.env.Cfg.Crashes.Erase(t.GetKind(), t.GetKey())
	m.failing.EndTimerPauses(t.GetOffset(), actorOf(t))
}

func actorOf(t *messages.Turn) actors.ActorID {
	return actors.ActorID{Kind: t.GetKind(), Key: t.GetKey()}
}
