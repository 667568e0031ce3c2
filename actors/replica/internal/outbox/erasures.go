package outbox

import (
	"slices"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/internal/feature"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// An erasure is pending while rows have sends of its actor. Rows normally go in the order of their stream, so the failing send of
// any actor would keep them. Once all sends of an erased actor are delivered, the outbox therefore reports them out of order. The next
// master sees a gap in the numbers. The receiver keeps their answers until the low-water mark passes them.

// erasureTicks is the interval of those reports.
const erasureTicks = 10

type sendID struct {
	stream   streamID
	sequence uint64
}

// SenderTag returns messages.ErasedSend.sender, which is stored. All built-in actors share one, and so do the workers of a
// kind's maps. If two actors happen to share one, the erasure of either waits for both.
func SenderTag(id actors.ActorID) uint32 {
	switch {
	case actors.ReservedKind(id.Kind):
		return builtInTag
	case protocol.IsMapWorker(id.Key):
		return protocol.ActorTag(id.Kind, "")
	}
	return protocol.ActorTag(id.Kind, id.Key)
}

// builtInTag is below every protocol.ActorTag. anySender matches all sends.
const builtInTag, anySender = 1, 0

// checkErasures prepares the reports that end the waits of erasures.
func (o *Outbox) checkErasures() {
	if !o.env.Every(erasureTicks) || len(o.removals) > 0 || !o.env.Writes(feature.ErasedSenders) {
		return
	}
	for _, pt := range o.state.Partitions() {
		// The stored summary is cheap to read, but lacks the reports of the newest entries.
		if len(o.removalsFor(pt.Offset, pt.Base.GetErasures())) > 0 {
			o.noteReport()
			o.removals = append(o.removals, o.removalsFor(pt.Offset, o.state.Erasures(pt))...)
		}
	}
}

// removalsFor returns the reports for the erased senders of a partition whose sends are all delivered.
func (o *Outbox) removalsFor(offset uint32, erasures *messages.Erasures) (reports []*messages.Delivered) {
	awaited := map[uint64]uint64{} // by partition
	for _, e := range erasures.GetSends() {
		awaited[e.GetPartition()] = max(awaited[e.GetPartition()], e.GetSequence())
	}
	bySender := map[streamID]map[uint32][]*outgoingSend{}
	inTails := map[streamID]map[uint32]bool{}
	for _, e := range erasures.GetSends() {
		id := streamID{offset, e.GetPartition()}
		st := o.stream(id)
		// Sends on credit may return to their rows, and then need them.
		if o.search.mayFind(id) || (st != nil && st.creditBytes > 0) {
			continue
		}
		if st != nil && bySender[id] == nil {
			bySender[id] = st.bySender(awaited[id.to])
			inTails[id] = st.tail.tags()
		}
		inTail := st != nil && st.tail != nil && st.tail.next <= e.GetSequence() && (!st.tail.knowsSenders() || inTails[id][e.GetSender()])
		if !inTail {
			reports = append(reports, removalsOf(id, e, bySender[id][e.GetSender()])...)
		}
	}
	return reports
}

// tags returns the tags that match the senders in a tail, if the tail knows them all. t may be nil.
func (t *tail) tags() map[uint32]bool {
	if t == nil || !t.knowsSenders() {
		return nil
	}
	tags := map[uint32]bool{anySender: true}
	for id := range t.senders {
		tags[SenderTag(id)] = true
	}
	return tags
}

// bySender groups the sends in memory by their tags, at least up to a number.
func (st *stream) bySender(upTo uint64) map[uint32][]*outgoingSend {
	groups := map[uint32][]*outgoingSend{anySender: st.sends}
	for _, s := range st.sends {
		if s.send.GetSequence() > upTo {
			break
		}
		tag := SenderTag(senderOf(s.send))
		groups[tag] = append(groups[tag], s)
	}
	return groups
}

// removalsOf returns the reports for the sends of one erased sender; nil if one is undelivered.
func removalsOf(id streamID, e *messages.ErasedSend, sends []*outgoingSend) (reports []*messages.Delivered) {
	report := func(from, to uint64) *messages.Delivered {
		return &messages.Delivered{Offset: id.from, Partition: id.to, From: from, Sequence: to, OnlySender: new(e.GetSender())}
	}
	for _, s := range sends {
		switch n := s.send.GetSequence(); {
		case n > e.GetSequence(): // of a new actor with the same key
		case !s.delivered:
			return nil
		case len(reports) > 0 && reports[len(reports)-1].GetSequence() == n-1:
			reports[len(reports)-1].Sequence = n
		default:
			reports = append(reports, report(n, n))
		}
	}
	// The awaited number may be another actor's, or have no row any more. An empty report ends the wait in any case.
	return append(reports, report(e.GetSequence()+1, e.GetSequence()))
}

// wakeForErasures makes the streams ready that erasures wait for, so that topics take back their failing messages.
func (o *Outbox) wakeForErasures() {
	for _, pt := range o.state.Partitions() {
		for _, e := range pt.Base.GetErasures().GetSends() {
			if st := o.stream(streamID{pt.Offset, e.GetPartition()}); st != nil && st.hasMessages {
				o.wakeSoon(st)
			}
		}
	}
}

// erasedUpTo returns the number up to which erasures wait for the sends of topics in a stream, or 0.
func (o *Outbox) erasedUpTo(st *stream) (sequence uint64) {
	for _, e := range o.state.Partitions()[st.id.from].Base.GetErasures().GetSends() {
		if e.GetPartition() == st.id.to && (e.GetSender() == anySender || e.GetSender() == builtInTag) {
			sequence = max(sequence, e.GetSequence())
		}
	}
	return sequence
}

// erasesFromTopics reports whether a send must follow all messages that its sender has published to a partition.
func erasesFromTopics(s *messages.Send) bool {
	return s.GetMethod() == protocol.EraseFromTopicsMethod && s.GetKind() == actors.SubscriptionKind
}

// waitsForSender reports whether the sender of a send has an earlier undelivered one in the stream, to whichever actor.
func (st *stream) waitsForSender(s *outgoingSend) bool {
	if s.awaited != nil && !s.awaited.delivered {
		return true
	}
	s.awaited = nil
	for _, earlier := range st.sends[:slices.Index(st.sends, s)] {
		if !earlier.delivered && senderOf(earlier.send) == senderOf(s.send) {
			s.awaited = earlier
		}
	}
	s.followsSender = s.awaited != nil
	return s.followsSender
}
