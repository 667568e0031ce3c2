package committed

import (
	"cmp"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/messages"
)

// Masters may change the order of atomic sends. The result is still that of the handlers' order, if each send that runs ahead of an
// earlier one is marked, and no marked send ends its transaction with a rejection.

const hasResultOfOrder = "a transaction has the result of its sends in their order"

// ProbeOvertaken is reached when an atomic send has run ahead of an earlier one.
const ProbeOvertaken = "an atomic send overtook another"

// checkRoute compares the logged order of a turn's atomic sends with that of its handler.
func (l *Log) checkRoute(r *Turn, made []*messages.Send) {
	logged := r.atomicSends()
	place := func(s *messages.Send) int {
		return slices.IndexFunc(made, func(m *messages.Send) bool { return compareReceivers(m, s) == 0 })
	}
	for i, s := range logged {
		early := (r.request.GetOvertakes() && senderName(s) == r.Actor) ||
			slices.ContainsFunc(logged[i+1:], func(behind *messages.Send) bool { return place(behind) >= 0 && place(behind) < place(s) })
		if early && !s.GetOvertakes() {
			l.violate(hasResultOfOrder, r, "lets %s of %s/%s run ahead of an earlier send, and reject",
				s.GetMethod(), s.GetKind(), s.GetKey())
		}
	}
}

// checkMayReject checks the turn that handles an atomic send, and has no prepared turn.
func (l *Log) checkMayReject(r *Turn, send *messages.Send) {
	if !send.GetOvertakes() {
		return
	}
	l.World.Reached(ProbeOvertaken)
	if why := r.Message.GetRejection(); why != nil && why.GetAbort() == messages.Abort_ABORT_UNSPECIFIED && !r.discarded() {
		l.violate(hasResultOfOrder, r, "rejects ahead of an earlier send")
	}
}

func compareReceivers(a, b *messages.Send) int {
	return cmp.Or(cmp.Compare(a.GetKind(), b.GetKind()), cmp.Compare(a.GetKey(), b.GetKey()))
}

// unmarked returns an atomic send as its handler made it.
func unmarked(s *messages.Send) *messages.Send {
	if s.GetOvertakes() {
		s = proto.CloneOf(s)
		s.Overtakes = false
	}
	return s
}
