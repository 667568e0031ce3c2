package master

import (
	"time"

	"github.com/ringmaster/ringmaster/actors/internal/call"
	"github.com/ringmaster/ringmaster/messages"
)

// An atomic send is patient until something older waits for its transaction; locks.go has the reason. The older one
// waits at an earlier actor of the chain, so the news must follow the chain to the send that is under way.

// patienceMax ends the patience of a send whose messages.Hurry got lost, or has overtaken it. It is well below stalledAfter,
// so a stalled transaction stalls no younger ones.
const patienceMax = 250 * time.Millisecond

// hurry notes that something older waits for a prepared turn.
func (ts *transactions) hurry(p *preparedTurn) {
	if p.hurried {
		return
	}
	p.hurried = true
	if p.next != nil || p.sentPatient { // otherwise no patient send is under way
		ts.hurried = append(ts.hurried, p)
		ts.env.Wake()
	}
}

// passHurry tells the next actors of the hurried turns. The master sees all waits among held turns, so it
// hurries those only if they may be in a cycle.
func (ts *transactions) passHurry() {
	hurried := ts.hurried
	ts.hurried = nil
	for _, p := range hurried {
		switch {
		case p.decision != nil:
		case p.held:
			ts.hurried = append(ts.hurried, p) // a later wait may close a cycle
			if t := ts.sendInCycle(p); t != nil {
				ts.endPatience(t)
			}
		case p.next != nil:
			ts.endPatience(p.next)
		case p.sentPatient: // otherwise it was held, and its first attempt is still to come
			next := p.row.GetSends()[0]
			ts.env.Cfg.Submit(&messages.Call{
				Question:  &messages.Question{Question: &messages.Question_Hurry{Hurry: &messages.Hurry{Send: p.row.GetRequest()}}},
				Partition: ts.env.Cfg.PartitionOf(next.GetKind(), next.GetKey()), TimeoutMs: uint32(patienceMax.Milliseconds()),
			}, func(*messages.Reply) {})
		}
	}
}

// waitsFollowed limits the search for a cycle. A longer path counts as one.
const waitsFollowed = 64

// sendInCycle returns the waiting send of a held turn's transaction, unless the waits are known to lead to a free actor.
func (ts *transactions) sendInCycle(p *preparedTurn) *turn {
	start, own := p, p.next
	for range waitsFollowed {
		if p.decision != nil {
			return nil
		}
		if !p.held {
			break // the waits of a logged transaction may lead back through another group
		}
		if p.turn == own {
			own = p.next // the same transaction has got further
		}
		if p.next == nil {
			break // its segment is about to be logged
		}
		a := ts.active.pool.Get(p.next.actor())
		if a == nil || !a.locked() {
			return nil
		}
		p = a.prepared
		if p == nil {
			break // a reader has the actor
		}
		if p == start {
			break
		}
	}
	return own
}

// takeHurry answers a messages.Hurry.
func (ts *transactions) takeHurry(req *call.Request, send *messages.RequestID) {
	s := ts.sessions.get(ts.ledger.partOf(req).Partition, send.GetClient())
	if t := s.running.Get(send.GetSequence()); t != nil {
		ts.env.Reached("an atomic send was hurried")
		ts.endPatience(t)
	}
	ts.ledger.answer(req, &messages.Reply{Code: messages.Code_CODE_OK})
}

// endPatience hurries an atomic send that has arrived.
func (ts *transactions) endPatience(t *turn) {
	if !t.patient {
		return
	}
	t.patient = false
	switch a := ts.active.pool.Get(t.actor()); {
	case a == nil:
	case a.prepared != nil && a.prepared.turn == t: // it has run, so its own send is the one that waits
		ts.hurry(a.prepared)
	case a.locked():
		ts.runner.checkQueue(a)
		ts.runner.start(a)
	}
}
