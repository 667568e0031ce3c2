package answers

import (
	"fmt"
	"strings"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/consistency"
	"github.com/ringmaster/ringmaster/cluster/internal/verify/committed"
	"github.com/ringmaster/ringmaster/messages"
)

// StaleRead is a query that accepts an older state.
type StaleRead struct {
	Client  int
	Actor   actors.ActorID
	Method  *actors.Method
	Payload []byte
	Caller  string
	Claims  *messages.CallerClaims
	// Called and Returned are virtual times.
	Called, Returned int64
	// Least is the newest log index that the session had seen.
	Least uint64
	Reply *messages.Reply
}

// checkStaleReads checks each stale read. Its answer must match a state that was current at
// some moment between its age before the call and its return, and must not be older than
// what its session had seen.
func (a *Audit) checkStaleReads(paths map[actors.ActorID][]committed.TurnState) {
	for _, s := range a.stale {
		path := paths[s.Actor]
		// The clock that measured the age may be wrong by 5 %.
		age := int64(s.Reply.GetLagMs()+1) * int64(time.Millisecond) * 11 / 10
		first := -1
		for i, m := range path {
			if m.At <= s.Called-age || m.Index <= s.Least {
				first = i
			}
		}
		fits := first < 0 && a.fits(s, &consistency.ActorState{})
		for i := max(first, 0); i < len(path) && !fits && path[i].At <= s.Returned; i++ {
			fits = a.fits(s, path[i].State)
		}
		if !fits {
			a.journal.Violate("a stale read returns a recent state", "client %d: %s of %s, called at %v, answered at %v with age %d ms, index %d (at least %d): %s; %s",
				s.Client, s.Method.Name, s.Actor, time.Duration(s.Called), time.Duration(s.Returned), s.Reply.GetLagMs(), s.Reply.GetIndex(), s.Least,
				s.answer(), describeStates(path, max(first, 0)))
		}
		if i := s.Reply.GetIndex(); i != 0 && i < s.Least {
			a.journal.Violate("a session's reads do not go back", "client %d: %s of %s is answered from entry %d; the session had seen entry %d",
				s.Client, s.Method.Name, s.Actor, i, s.Least)
		}
	}
}

// fits reports whether a state explains a read.
func (a *Audit) fits(s *StaleRead, state *consistency.ActorState) bool {
	op := &consistency.Op{Actor: s.Actor, Method: s.Method, Payload: s.Payload, Outcome: consistency.Acked, Reply: s.Reply.GetPayload(), Rejection: s.Reply.GetRejection()}
	op.CallTime, op.ReturnTime, op.Caller, op.Claims = s.Called, s.Returned, s.Caller, s.Claims
	return a.entries.Explains(state, op)
}

func (s *StaleRead) answer() string {
	op := &consistency.Op{Method: s.Method, Outcome: consistency.Acked, Reply: s.Reply.GetPayload(), Rejection: s.Reply.GetRejection()}
	return op.Answer()
}

func describeStates(path []committed.TurnState, first int) string {
	var text strings.Builder
	for _, m := range path[min(first, len(path)):min(first+3, len(path))] {
		fmt.Fprintf(&text, "entry %d at %v; ", m.Index, time.Duration(m.At))
	}
	return text.String()
}
