// Package decisions finds out which prepared turns in a backup belong to committed transactions.
//
// A transaction is committed by the turn of its last actor. The other actors show its effects a moment later, so a
// backup can have these effects only as prepared turns. A restored cluster asks the next actor for the decision. Every
// other reader must add the committed turns to the stored states, and ignore the rest. It then sees each transaction
// wholly or not at all.
package decisions

import (
	"maps"
	"slices"
	"sync"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// Set has the prepared turns and the decisions of a backup. The zero value is empty. Its memory grows only with the
// transactions that were open at the time of the backup, or had just ended.
type Set struct {
	mu       sync.Mutex
	prepared map[actors.ActorID]*messages.PreparedTurn
	// An atomic send that has arrived is in one of these: it has prepared a turn, or has an answer. The value of
	// answered is true unless the answer is a rejection.
	preparedBy map[atomicSend]*messages.PreparedTurn
	answered   map[atomicSend]bool
}

// atomicSend identifies an atomic send. No two partitions get the same number.
type atomicSend struct {
	session string
	number  uint64
}

func sendOf(id *messages.RequestID) atomicSend {
	return atomicSend{string(id.GetClient()), id.GetSequence()}
}

// Needs reports whether a row matters to a set.
func Needs(row *rows.Parsed) bool {
	return row.Sort == "prepared" || protocol.IsAtomicSession(row.Client)
}

// Add takes any row, and may keep its value. Calls may be concurrent, but must end before other methods are called.
func (s *Set) Add(row *rows.Parsed) {
	if !Needs(row) {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.prepared == nil {
		s.prepared = map[actors.ActorID]*messages.PreparedTurn{}
		s.preparedBy, s.answered = map[atomicSend]*messages.PreparedTurn{}, map[atomicSend]bool{}
	}
	switch v := row.Value.(type) {
	case *messages.PreparedTurn:
		s.prepared[actors.ActorID{Kind: row.Kind, Key: row.Key}] = v
		if id := v.GetTurn().GetRequest(); id != nil && !protocol.StartsTransaction(v) {
			s.preparedBy[sendOf(id)] = v
		}
	case *messages.SessionRow:
		for _, a := range v.GetAnswers() {
			s.answered[atomicSend{row.Client, a.GetSequence()}] = a.GetRejection() == nil
		}
	}
}

// Locks reports whether an actor has a prepared turn.
func (s *Set) Locks(id actors.ActorID) bool { return s.prepared[id] != nil }

// Committed reports whether the transaction of a prepared turn is committed. It needs the rows of all partitions.
func (s *Set) Committed(p *messages.PreparedTurn) bool {
	for range protocol.TransactionActorsMax { // the rows of a damaged file could form a cycle
		if p == nil || p.GetCommitted() {
			return p != nil
		}
		next := sendOf(p.GetRequest())
		if accepted, found := s.answered[next]; found {
			return accepted
		}
		p = s.preparedBy[next]
	}
	return false
}

// CommittedTurns returns the prepared turns of the committed transactions, in the order of their actors.
func (s *Set) CommittedTurns() (turns []*messages.Turn) {
	for _, id := range slices.SortedFunc(maps.Keys(s.prepared), rows.CompareActors) {
		if p := s.prepared[id]; s.Committed(p) {
			turns = append(turns, p.GetTurn())
		}
	}
	return turns
}
