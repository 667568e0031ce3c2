package pointintime

import (
	"cmp"
	"maps"

	"github.com/ringmaster/ringmaster/messages"
)

// streams has both ends of the sends between partitions, as of the entries that have passed a [cut].
type streams map[route]*stream

type route struct{ from, to uint64 }

// stream counts the sends of one route.
type stream struct {
	sent uint64
	// The receiver has all sends up to received, and those in early.
	received uint64
	early    map[uint64]bool
}

func (all streams) of(from, to uint64) *stream {
	s := all[route{from, to}]
	if s == nil {
		s = &stream{early: map[uint64]bool{}}
		all[route{from, to}] = s
	}
	return s
}

// wasSent reports whether the send that has caused a turn was sent, if there is one. A prepared turn receives its
// send only with its decision, but other actors may commit before that. The turn's log has count partitions.
func (all streams) wasSent(group uint64, count int, t *messages.Turn) bool {
	d := cmp.Or(t.GetPrepared().GetTurn(), t).GetCause().GetDelivery()
	// A send within the group precedes the turn in its log, possibly in the same entry.
	if d == nil || (group <= d.GetSource() && d.GetSource() < group+uint64(count)) {
		return true
	}
	return all.of(d.GetSource(), group+uint64(t.GetOffset())).sent >= d.GetSequence()
}

// wereReceived reports whether the sends that an entry reports as delivered were received.
func (all streams) wereReceived(group uint64, delivered []*messages.Delivered) bool {
	for _, d := range delivered {
		s := all.of(group+uint64(d.GetOffset()), d.GetPartition())
		// Sends after a gap in the numbers stay early until a low-water mark passes the gap.
		for n := max(d.GetFrom(), s.received+1); n <= d.GetSequence(); n++ {
			if !s.early[n] {
				return false
			}
		}
	}
	return true
}

// record adds the sends that an entry sends and receives.
func (all streams) record(group uint64, e *messages.Entry) {
	for _, t := range e.GetTurns() {
		partition := group + uint64(t.GetOffset())
		for _, send := range t.GetSends() {
			all.of(partition, send.GetPartition()).sent = send.GetSequence()
		}
		if d := t.GetCause().GetDelivery(); d != nil {
			s := all.of(d.GetSource(), partition)
			s.receiveBelow(t.GetRequest().GetLowWater())
			s.receive(d.GetSequence())
		}
	}
}

// receiveBelow takes a low-water mark. It skips the gaps between masters, and the sends that a recovery lost.
func (s *stream) receiveBelow(lowWater uint64) {
	if lowWater > s.received+1 {
		s.received = lowWater - 2
		maps.DeleteFunc(s.early, func(number uint64, _ bool) bool { return number < lowWater })
		s.receive(lowWater - 1)
	}
}

func (s *stream) receive(number uint64) {
	switch {
	case number > s.received+1:
		s.early[number] = true
	case number == s.received+1:
		for s.received++; s.early[s.received+1]; s.received++ {
			delete(s.early, s.received+1)
		}
	}
}
