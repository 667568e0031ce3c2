package committed

import (
	"cmp"
	"fmt"
	"math"
	"slices"

	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/cluster/consistency"
)

// The committed log already has an order of an actor's commands, and the replay shows that
// the handlers, run in this order, do what the log says. The order proves that the history
// is linearizable if clients got the logged answers, if no command comes before one that
// was answered when it was called, and if each query fits between two commands.
//
// This check takes linear time, while a search for any order takes exponential time in the
// worst case. If it fails, it names the operation that does not fit.

// orderProof checks the history of one actor against its log.
type orderProof struct {
	log  *Log
	path []TurnState
	// calls and returns are those of the operation at each position of the log.
	calls, returns []int64
	// latest is the newest call among the operations up to each position.
	latest []int64
	// earliest is the first return among the operations from each position on.
	earliest []int64
}

// Prove checks the operations on one actor. The error names the operation that does not
// fit.
func (l *Log) Prove(ops []*consistency.Op, path []TurnState) error {
	n := len(path)
	x := &orderProof{log: l, path: path, calls: make([]int64, n), returns: make([]int64, n)}
	for i, m := range path {
		x.returns[i] = math.MaxInt64
		if m.Message.GetCause() != nil {
			x.calls[i], x.returns[i] = m.before, m.after
		}
	}
	queries, numbered, plain := classify(ops)
	for _, op := range slices.Concat(numbered, plain) {
		if err := x.place(op); err != nil {
			return err
		}
	}
	if err := x.order(); err != nil {
		return err
	}
	if !l.IsChecked(ops[0].Actor.Kind) {
		return nil
	}
	return x.queries(queries)
}

// classify returns the operations that a log can explain: answered queries, commands with a
// client's request ID, and other commands.
func classify(ops []*consistency.Op) (queries, numbered, plain []*consistency.Op) {
	for _, op := range ops {
		switch {
		case op.Cause != nil || op.Failed:
		case op.Method.Query:
			if op.Outcome == consistency.Acked {
				queries = append(queries, op)
			}
		case len(op.Requests) > 0:
			numbered = append(numbered, op)
		case op.Outcome != consistency.Refused:
			plain = append(plain, op)
		}
	}
	return queries, numbered, plain
}

// place finds the turn of a command and compares the client's answer.
func (p *orderProof) place(op *consistency.Op) error {
	i := p.find(op)
	switch {
	case i < 0 && op.Outcome == consistency.Acked:
		return fmt.Errorf("%s was acknowledged but is not in the log", op)
	case i < 0:
		return nil // it never ran, and no client got an answer
	case op.Outcome == consistency.Refused:
		return fmt.Errorf("%s was refused but took effect: %s", op, p.path[i].Place())
	}
	p.path[i].claimed = true
	p.calls[i] = op.Call
	if op.Outcome == consistency.Unknown {
		return nil
	}
	p.returns[i] = op.Return
	if !p.answerMatches(op, i) {
		t := p.path[i].Message
		return fmt.Errorf("%s got an answer that differs from the log: %s. Log -> client:%s", op, p.path[i].Place(),
			answerDifferences(op.Method, consistency.Step{Reply: t.GetReply(), Rejected: t.GetRejection().GetCode()}, answerOf(op)))
	}
	return nil
}

// answerMatches reports whether the client got the logged answer.
func (p *orderProof) answerMatches(op *consistency.Op, i int) bool {
	t := p.path[i].Message
	return op.Matches(consistency.Step{Reply: t.GetReply(), Rejected: t.GetRejection().GetCode()})
}

// find returns the position of a command's turn; -1: it has none.
func (p *orderProof) find(op *consistency.Op) int {
	partition := ring.Partition(op.Actor.Kind, op.Actor.Key, uint32(p.log.Partitions))
	for _, id := range op.Requests {
		if r := p.log.asked[requestKey{partition, string(id.GetClient()), id.GetSequence()}]; r != nil && !r.Message.GetFenced() {
			return slices.IndexFunc(p.path, func(m TurnState) bool { return m.Turn == r })
		}
	}
	if len(op.Requests) > 0 || op.Outcome != consistency.Acked {
		return -1
	}
	// The node that accepted the command numbered it; the receipt names the entry.
	for i, m := range p.path {
		if m.Index == op.Index && m.Message.GetDigest() == op.Digest() && m.Message.GetCause() == nil && !m.claimed && p.answerMatches(op, i) {
			return i
		}
	}
	return -1
}

// order checks that no command comes before one that was answered when it was called.
func (p *orderProof) order() error {
	n := len(p.path)
	p.latest, p.earliest = make([]int64, n), make([]int64, n+1)
	newest := int64(0)
	for i := range n {
		if p.returns[i] < newest {
			return fmt.Errorf("the command at %s was answered before an earlier one was called", p.path[i].Place())
		}
		newest = max(newest, p.calls[i])
		p.latest[i] = newest
	}
	p.earliest[n] = math.MaxInt64
	for i := n - 1; i >= 0; i-- {
		p.earliest[i] = min(p.earliest[i+1], p.returns[i])
	}
	return nil
}

// queries places each query after the earliest possible command.
func (p *orderProof) queries(queries []*consistency.Op) error {
	slices.SortFunc(queries, func(a, b *consistency.Op) int { return cmp.Compare(a.Call, b.Call) })
	type placed struct {
		returned int64
		at       int
	}
	var done []placed // by return
	floor, next := 0, 0
	for _, q := range queries {
		// Queries that were answered before this one was called come before it.
		for next < len(done) && done[next].returned < q.Call {
			floor = max(floor, done[next].at)
			next++
		}
		at, err := p.placeQuery(q, floor)
		if err != nil {
			return err
		}
		i, _ := slices.BinarySearchFunc(done, q.Return, func(p placed, r int64) int { return cmp.Compare(p.returned, r) })
		done = slices.Insert(done, i, placed{q.Return, at})
		if i < next {
			next++
			floor = max(floor, at)
		}
	}
	return nil
}

// placeQuery returns the first valid position of a query: the number of commands before it.
func (p *orderProof) placeQuery(q *consistency.Op, floor int) (int, error) {
	// Commands that were answered before the query was called come before it.
	low, _ := slices.BinarySearchFunc(p.earliest[:len(p.path)], q.Call, func(r, call int64) int {
		if r < call {
			return -1
		}
		return 1
	})
	low = max(low, floor)
	at := low
	for ; at <= len(p.path) && (at == 0 || p.latest[at-1] <= q.Return); at++ {
		if p.log.Explains(p.stateAfter(at), q) {
			return at, nil
		}
	}
	return 0, fmt.Errorf("%s fits after none of the actor's commands %d to %d: it was called at tick %d and answered at %d. After command %d -> client:%s",
		q, low, at-1, q.Call, q.Return, low, answerDifferences(q.Method, answer(p.log.behavior(q.Actor.Kind), q.Actor, p.stateAfter(low), q.Input()), answerOf(q)))
}

// stateAfter returns the state after a number of commands.
func (p *orderProof) stateAfter(n int) *consistency.ActorState {
	if n == 0 {
		return &consistency.ActorState{}
	}
	return p.path[n-1].State
}

func answerOf(op *consistency.Op) consistency.Step {
	return consistency.Step{Reply: op.Reply, Rejected: op.Rejection.GetCode()}
}
