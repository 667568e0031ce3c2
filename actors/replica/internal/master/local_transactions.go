package master

import (
	"slices"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/internal/call"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/internal/feature"
	"github.com/ringmaster/ringmaster/messages"
)

// A transaction is local if all its actors are in one group. One entry can then have all its turns, so the log needs no
// prepared turn, and a failover leaves nothing to continue.
//
// Running all handlers in one go would block the loop for a slow one, or for a state on the disk. So the actors form
// the usual chain, and only its steps differ:
//
//  1. The master holds a turn with atomic sends in memory, and queues the next send at its receiver.
//  2. When the last handler returns, the master records all turns into the open entry.
//
// A held turn locks its actor, but only while the handlers run. The next transaction builds on the uncommitted effects,
// as any turn does, and shares their commit.
//
// A later handler may add an actor of another group, or large effects. The transaction then starts again, and logs its turns.

// heldBytesMax limits the held turns of a transaction. Together with the last turn, they must fit into one entry.
const heldBytesMax = 512 << 10

// hold takes step 1 for a prepared turn of some size. It returns false if the turn must be logged.
func (ts *transactions) hold(p *preparedTurn, size int) bool {
	t := p.turn
	// The first actor chooses for the whole chain.
	mayStartLocal := t.Atomic == nil && !t.needsLog && ts.env.Writes(feature.LocalTransactions)
	if t.sender == nil && !mayStartLocal {
		return false
	}
	p.heldBytes = size + len(p.row.GetSends()[0].GetPayload()) // the receiver's turn repeats the payload
	if t.sender != nil {
		p.heldBytes += t.sender.heldBytes
	}
	switch {
	case p.heldBytes <= heldBytesMax && !slices.ContainsFunc(p.row.GetSends(), ts.leavesGroup):
		p.held = true
		ts.deliverLocally(p)
	case t.sender != nil:
		// The earlier turns are only in memory, so this one must not enter the log without them.
		p.held = true
		ts.restartWithLog(p)
	}
	return p.held
}

func (ts *transactions) leavesGroup(s *messages.Send) bool {
	return ts.state.PartitionAt(ts.env.Cfg.PartitionOf(s.GetKind(), s.GetKey())) == nil
}

// deliverLocally queues the next send of a held turn. It needs no number, because nothing can repeat it.
func (ts *transactions) deliverLocally(p *preparedTurn) {
	c := p.nextCall()
	req := &call.Request{Call: c, Partition: ts.env.Cfg.PartitionOf(c.GetKind(), c.GetKey())}
	req.Done = func(reply *messages.Reply) {
		// A send that has run is answered after recordLocal has unlocked its sender.
		if p.undecided() && !ts.runner.closed {
			ts.refusedLocally(p, reply)
		}
	}
	ts.ledger.started(req)
	p.next = ts.ledger.newTurn(req)
	p.next.sender, p.next.patient = p, true
	ts.admit(p.next)
}

// refusedLocally takes the answer to a send that has ended without a turn.
func (ts *transactions) refusedLocally(p *preparedTurn, reply *messages.Reply) {
	switch why := abortFor(reply.GetCode()); {
	case reply.GetRejection() != nil: // a conflict, or the abort of a later actor
		ts.decide(p, &decision{rejection: reply.GetRejection()})
	case why != messages.Abort_ABORT_UNSPECIFIED:
		ts.decide(p, &decision{rejection: abortOf(why, reply.GetMessage())})
	default:
		ts.restartWithLog(p) // the receiver needs another master
	}
}

// traceAbort marks the span of a local send that gets an error. Across groups, the logged refusal has that mark.
func (t *turn) traceAbort(reply *messages.Reply) {
	if t.sender != nil && t.req.Span != nil {
		shared.TraceAbort(t.req.Span, abortFor(reply.GetCode()))
	}
}

func (ts *transactions) restartWithLog(p *preparedTurn) {
	ts.env.Reached("a local transaction had to log its turns")
	first := p.turn
	for first.sender != nil {
		first = first.sender.turn
	}
	first.needsLog = true
	ts.decide(p, &decision{rejection: abortOf(messages.Abort_ABORT_CONFLICT, "it is not local")})
}

// abortLocal discards a held turn. The log learns nothing of it.
func (ts *transactions) abortLocal(p *preparedTurn) {
	ts.unlock(p)
	switch t := p.turn; {
	case t.sender != nil:
		ts.ledger.answer(t.req, &messages.Reply{Code: messages.Code_CODE_REJECTED, Rejection: p.decision.rejection})
	case t.needsLog:
		p.act.requeue([]*turn{t}) // it has lost no conflict, so none is counted
	default:
		ts.abort(p)
	}
	ts.startNext(p)
}

// recordLocal takes step 2, with the result of the last actor.
func (ts *transactions) recordLocal(a *activation, last *turn, done *actors.Effects, reply *messages.Reply) {
	ts.makeWay(a, done.Rejection)
	for p := last.sender; p != nil; p = p.turn.sender {
		ts.makeWay(p.act, done.Rejection)
	}
	// The entry can't be closed between the turns, so it must have room for them now.
	if b := ts.pipeline.open; len(b.entry.GetTurns()) > 0 && b.bytes+last.sender.heldBytes > ts.env.Cfg.Limits.EntryBytes {
		ts.pipeline.closeOpen()
	}
	ts.pipeline.keepsOpen = true
	ts.plantedLocalTurnsApart()

	id := ts.env.Cfg.Rand.Uint64()
	last.local = localPart(id, last, nil)
	ts.recorder.record(a, last, done, reply)
	d := &decision{rejection: ts.withOrigin(last.sender, done.Rejection)}
	ts.plantedLocalRejectionIgnored(d)
	for p := last.sender; p != nil; p = p.turn.sender {
		p.decision = d
		p.turn.local = localPart(id, p.turn, p.row.GetSends())
		ts.unlock(p)
		ts.recordAnswer(p)
	}

	ts.pipeline.keepsOpen = false
	ts.recorder.closeIfFull()
	// Only now, because starting an actor may record a turn, and close the entry.
	for p := last.sender; p != nil; p = p.turn.sender {
		ts.startNext(p)
	}
}

// makeWay does in advance whatever would close the open entry when an actor's turn is recorded.
func (ts *transactions) makeWay(a *activation, why *messages.Rejection) {
	ts.pipeline.makeWay(a.ID)
	if why == nil {
		ts.recorder.indexes[a.pt.Offset].createFor(a)
	}
}

func localPart(transaction uint64, t *turn, sends []*messages.Send) *messages.LocalPart {
	part := &messages.LocalPart{Transaction: transaction, Sends: sends, CorrelationId: t.Atomic.GetCorrelationId()}
	if t.Atomic != nil {
		part.Payload = t.Payload
	}
	return part
}

// localBytes estimates what a part adds to its entry.
func localBytes(part *messages.LocalPart) int {
	n := len(part.GetPayload()) + len(part.GetCorrelationId()) + causeOverhead
	for _, s := range part.GetSends() {
		n += len(s.GetKey()) + len(s.GetFromKey()) + len(s.GetPayload()) + len(s.GetCorrelationId()) + sendOverhead
	}
	return n
}
