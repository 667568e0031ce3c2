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

	"google.golang.org/protobuf/proto"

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
	// An atomic send that has arrived is in one of these: it has prepared a turn, or has an answer.
	preparedBy map[atomicSend]*messages.PreparedTurn
	answered   map[atomicSend]*messages.Answer
	// replies has the large forwarded replies, by their relative keys.
	replies map[string][]byte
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
		s.preparedBy, s.answered = map[atomicSend]*messages.PreparedTurn{}, map[atomicSend]*messages.Answer{}
	}
	switch v := row.Value.(type) {
	case *messages.PreparedTurn:
		s.prepared[actors.ActorID{Kind: row.Kind, Key: row.Key}] = v
		if id := v.GetTurn().GetRequest(); id != nil && !protocol.StartsTransaction(v) {
			s.preparedBy[sendOf(id)] = v
		}
	case *messages.SessionRow:
		for _, a := range v.GetAnswers() {
			s.answered[atomicSend{row.Client, a.GetSequence()}] = a
		}
	}
}

// AddReply is Add for the rows that only [Set.Settle] needs.
func (s *Set) AddReply(row *messages.Row, parsed *rows.Parsed) {
	if parsed.Sort != "reply" || !protocol.IsAtomicSession(parsed.Client) {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.replies == nil {
		s.replies = map[string][]byte{}
	}
	s.replies[string(row.GetKey())] = slices.Clone(row.GetValue())
}

// Settle reports whether the transaction of a prepared turn is committed. If so, it marks the turn, and gives it the reply that it
// has forwarded, so that it needs no other rows. p must not be a value that the set has kept.
func (s *Set) Settle(p *messages.PreparedTurn) bool {
	if !s.Committed(p) {
		return false
	}
	if t := p.GetTurn(); protocol.Forwards(t.GetKind(), t.GetKey(), p.GetSends()) && !p.GetCommitted() {
		a := s.forwarded(p)
		t.Reply = a.GetReply()
		t.ReplyOrigin = a.GetOrigin()
		t.ReplyLost = a.GetReplyDropped()
	}
	p.Committed = true
	return true
}

// forwarded returns the answer with the reply that a turn of a committed transaction waits for.
func (s *Set) forwarded(p *messages.PreparedTurn) *messages.Answer {
	for protocol.ForwardIn(p.GetSends()) != nil {
		next := sendOf(p.GetRequest())
		if a := s.answered[next]; a != nil {
			a = proto.CloneOf(a)
			if a.GetReplyApart() {
				a.Reply = s.replies[string(protocol.ReplyKey(next.session, next.number, a.GetDigest()))]
				a.ReplyDropped = a.Reply == nil
			}
			return a
		}
		p = s.preparedBy[next]
	}
	t := p.GetTurn()
	if len(t.GetReply()) == 0 {
		return nil // an empty reply has no origin, so no erasure removes it
	}
	return &messages.Answer{Reply: t.GetReply(), Origin: protocol.ActorTag(t.GetKind(), t.GetKey())}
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
		if a := s.answered[next]; a != nil {
			return a.GetRejection() == nil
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
