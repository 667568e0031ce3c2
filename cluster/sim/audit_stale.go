package sim

import (
	"fmt"
	"strings"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/consistency"
	"github.com/ringmaster/ringmaster/cluster/sim/internal/committed"
	"github.com/ringmaster/ringmaster/messages"
)

// staleRead is a query that accepts an older state.
type staleRead struct {
	client  int
	actor   actors.ActorID
	method  *actors.Method
	payload []byte
	// called and returned are virtual times.
	called, returned int64
	// least is the newest log index that the session had seen.
	least uint64
	reply *messages.Reply
}

// stale runs a query that any replica may answer. It is not part of the history: its answer
// is compared with the actor's earlier states.
func (c *Client) stale(m *actors.Method, inv actors.Invocation) ([]byte, error) {
	partition := c.w.partitionOf(inv.Actor)
	call := &messages.Call{
		Kind: inv.Actor.Kind, Key: inv.Actor.Key, Method: m.Name, Payload: inv.Payload, Query: true,
		MaxLagMs: uint32(max(1, inv.MaxLag.Milliseconds())), MinIndex: c.newest[partition],
	}
	read := &staleRead{client: c.index, actor: inv.Actor, method: m, payload: inv.Payload, called: c.w.now, least: call.GetMinIndex()}
	c.busySince = c.w.now
	reply := c.try(&consistency.Op{}, call, partition)
	c.busySince = -1
	read.returned, read.reply = c.w.now, reply
	switch reply.GetCode() {
	case messages.Code_CODE_OK, messages.Code_CODE_REJECTED:
		c.acked++
		c.w.stale = append(c.w.stale, read)
		c.newest[partition] = max(c.newest[partition], reply.GetIndex())
		if reply.GetLagMs() > 0 {
			c.w.probe(probeStale)
		}
		if lag := time.Duration(reply.GetLagMs()) * time.Millisecond; lag > inv.MaxLag+time.Duration(read.returned-read.called)+time.Millisecond {
			c.w.violate("a stale read respects its maximum lag", "%s of %s may be %v old and is %v", m.Name, inv.Actor, inv.MaxLag, lag)
		}
		if inv.Info != nil {
			*inv.Info = actors.ReadInfo{Lag: time.Duration(reply.GetLagMs()) * time.Millisecond, Partition: partition, Index: reply.GetIndex()}
		}
	}
	return reply.GetPayload(), actors.FromReply(reply)
}

// checkStaleReads checks each stale read. Its answer must match a state that was current at
// some moment between its age before the call and its return, and must not be older than
// what its session had seen.
func (w *World) checkStaleReads(paths map[actors.ActorID][]committed.TurnState) {
	for _, s := range w.stale {
		path := paths[s.actor]
		// The clock that measured the age may be wrong by 5 %.
		age := int64(s.reply.GetLagMs()+1) * int64(time.Millisecond) * 11 / 10
		first := -1
		for i, m := range path {
			if m.At <= s.called-age || m.Index <= s.least {
				first = i
			}
		}
		fits := first < 0 && w.fits(s, &consistency.ActorState{})
		for i := max(first, 0); i < len(path) && !fits && path[i].At <= s.returned; i++ {
			fits = w.fits(s, path[i].State)
		}
		if !fits {
			w.violate("a stale read returns a recent state", "client %d: %s of %s, called at %v, answered at %v with age %d ms, index %d (at least %d): %s; %s",
				s.client, s.method.Name, s.actor, time.Duration(s.called), time.Duration(s.returned), s.reply.GetLagMs(), s.reply.GetIndex(), s.least,
				s.answer(), describeStates(path, max(first, 0)))
		}
		if i := s.reply.GetIndex(); i != 0 && i < s.least {
			w.violate("a session's reads do not go back", "client %d: %s of %s is answered from entry %d; the session had seen entry %d", s.client, s.method.Name, s.actor, i, s.least)
		}
	}
}

// fits reports whether a state explains a read.
func (w *World) fits(s *staleRead, state *consistency.ActorState) bool {
	op := &consistency.Op{Actor: s.actor, Method: s.method, Payload: s.payload, Outcome: consistency.Acked, Reply: s.reply.GetPayload(), Rejection: s.reply.GetRejection()}
	op.CallTime, op.ReturnTime = s.called, s.returned
	return w.committed.Explains(state, op)
}

func (s *staleRead) answer() string {
	op := &consistency.Op{Method: s.method, Outcome: consistency.Acked, Reply: s.reply.GetPayload(), Rejection: s.reply.GetRejection()}
	return op.Answer()
}

func describeStates(path []committed.TurnState, first int) string {
	var text strings.Builder
	for _, m := range path[min(first, len(path)):min(first+3, len(path))] {
		fmt.Fprintf(&text, "entry %d at %v; ", m.Index, time.Duration(m.At))
	}
	return text.String()
}
