package master

import (
	"cmp"
	"slices"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/internal/feature"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// A transaction takes two commits for each change of group, so the master sorts the atomic sends by group: its own group first, and
// that of the last send last. The last actor is never locked, and users give that place to their busiest actor. If that actor is in
// the master's own group, coming back to it costs two more commits. So it keeps its place only if it is busy.
//
// The order does not change the result of a transaction that commits, because each handler reads only its own actor. It does decide
// which rejection or error comes first. So a send that overtakes another may only succeed. Otherwise the transaction starts again,
// and keeps the order of its sends.

// busyFor is how long an actor counts as busy after a transaction has found it at work. Without it, each idle moment would let a
// transaction lock the actor for all its commits.
const busyFor = 10 * time.Second

// stop is an atomic send with its place on the route.
type stop struct {
	send *messages.Send
	// group is 0 for the master's own. place is the send's place in the order of the handlers.
	group       uint64
	place, rank int
}

// route returns the atomic sends that follow a turn, in the order of their delivery.
func (ts *transactions) route(t *turn, sends []*messages.Send) []*messages.Send {
	added := len(sends) - len(t.Atomic.GetRest())
	early := t.Atomic.GetOvertakes() // and so are the sends that its handler has added
	if added == 0 {
		return sends
	}
	// The receiver of a send with ReplyTo may not forward before an earlier actor's forward has run. That rule depends on the order.
	mayClash := protocol.ForwardIn(sends) != nil && slices.ContainsFunc(sends, func(s *messages.Send) bool { return s.GetReplyTo() != "" })
	mayReorder := len(sends) > 1 && !t.inOrder && !mayClash && ts.env.Writes(feature.WideSegments)
	if !early && !mayReorder {
		return sends
	}
	stops := make([]stop, len(sends))
	for i, s := range sends {
		stops[i] = stop{send: s, place: i}
		if p := ts.partitionOf(s); ts.state.PartitionAt(p) == nil {
			stops[i].group = ring.GroupOf(ts.env.Table(), p)
		}
	}
	if mayReorder {
		ts.rank(t, stops)
	}
	slices.SortStableFunc(stops, func(a, b stop) int { return cmp.Compare(a.rank, b.rank) })
	routed := make([]*messages.Send, len(stops))
	firstBehind := len(stops)
	for i, s := range slices.Backward(stops) {
		routed[i] = s.send
		if overtakes := firstBehind < s.place || (early && s.place < added); overtakes && !plantedOvertakingUnmarked(ts.env) {
			routed[i] = overtaking(s.send)
		}
		firstBehind = min(firstBehind, s.place)
	}
	return routed
}

// rank gives the stops of a group the same rank.
func (ts *transactions) rank(t *turn, stops []stop) {
	var lastGroup uint64
	for _, s := range stops {
		lastGroup = cmp.Or(s.group, lastGroup)
	}
	if lastGroup == 0 {
		return
	}
	for i := range stops {
		switch s := &stops[i]; s.group {
		case 0:
		case lastGroup:
			s.rank = len(stops) + 1
		default:
			s.rank = 1 + slices.IndexFunc(stops, func(other stop) bool { return other.group == s.group })
		}
	}
	// A later actor may run again after 'ringmaster recover'. Its sends must then get the same numbers, so its route ignores the load.
	if last := &stops[len(stops)-1]; last.group == 0 && (t.Atomic != nil || ts.isBusy(last.send)) {
		ts.env.Reached("a transaction came back to a group for its busy last actor")
		last.rank = len(stops) + 2
	}
}

// isBusy reports whether other requests use the receiver of a send, or have recently.
func (ts *transactions) isBusy(s *messages.Send) bool {
	a := ts.active.pool.Get(actors.ActorID{Kind: s.GetKind(), Key: s.GetKey()})
	if a == nil {
		return false
	}
	uncommitted := a.changed != nil && a.changed.entry != nil
	atWork := a.running != nil || a.locked() || len(a.queue) > 0
	if uncommitted || atWork {
		a.busyUntil = ts.env.Tick + uint64(busyFor/ts.env.Cfg.Limits.Tick)
	}
	return ts.env.Tick < a.busyUntil
}

// overtaking returns a marked copy of an atomic send. Earlier turns share the original.
func overtaking(s *messages.Send) *messages.Send {
	return &messages.Send{
		Kind: s.GetKind(), Key: s.GetKey(), Method: s.GetMethod(), Payload: s.GetPayload(),
		FromKind: s.GetFromKind(), FromKey: s.GetFromKey(), ReplyTo: s.GetReplyTo(), CorrelationId: s.GetCorrelationId(),
		Trace: s.GetTrace(), Forward: s.GetForward(), Overtakes: true,
	}
}
