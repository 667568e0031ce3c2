package master

import (
	"cmp"
	"slices"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/internal/call"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/internal/feature"
	"github.com/ringmaster/ringmaster/messages"
)

// A segment is consecutive actors of a transaction that share a group. One entry can have all their turns, so they take the steps
// of transactions.go together. docs/model/local.pml and segments.pml model it.
//
// Running all handlers in one go would block the loop for a slow one, or for a state on the disk. So the actors form
// the usual chain, and only its steps differ:
//
//  1. The master holds a turn with atomic sends in memory, and queues the next send at its receiver.
//  2. If a send leaves the group, the master logs all held turns as prepared, in one entry, and delivers that send after the commit.
//     It records their decisions in one entry too.
//  3. If the last handler returns instead, the master records all turns into the open entry. None needs to be prepared.
//
// So n segments take 2n-1 commits. A local transaction is one segment. It locks its actors only while the handlers run: the next
// transaction builds on the uncommitted effects, as any turn does, and shares their commit.
//
// Each turn of step 2 has a complete row with its own number, because a split may separate the actors. A new master does not restore
// segments: it takes the steps for each actor, and stores their answers. This master stores only that of the segment's first turn.
// Nobody can ask for the others, because their senders are decided in the same entry.

// heldBytesMax limits the held turns of a segment, with their changes of indexes. Together with the last turn, they must fit
// into one entry.
const heldBytesMax = 512 << 10

// hold takes step 1 for a prepared turn. It returns false if the segment ends with that turn.
func (ts *transactions) hold(p *preparedTurn) bool {
	t := p.turn
	next := p.row.GetSends()[0]
	p.segmentBytes = p.bytes + t.size.indexes + len(next.GetPayload()) // the receiver's turn repeats the payload
	if t.Atomic.GetForward() {
		p.segmentBytes += len(p.row.GetTurn().GetReply()) // an earlier turn repeats the reply
	}
	needs := feature.LocalTransactions
	if t.sender != nil {
		p.segmentBytes += t.sender.segmentBytes
	} else if t.Atomic != nil {
		needs = feature.WideSegments
	}
	partition := ts.partitionOf(next)
	if p.segmentBytes > heldBytesMax || ts.state.PartitionAt(partition) == nil || !ts.env.Writes(needs) {
		return false
	}
	p.held = true
	ts.deliverLocally(p, partition)
	if t.Atomic != nil && t.sender == nil && !t.patient {
		ts.hurry(p) // whoever waits at an earlier actor waits for this one too
	}
	return true
}

// deliverLocally queues the next send of a held turn. It needs no number yet, because nothing can repeat it.
func (ts *transactions) deliverLocally(p *preparedTurn, partition uint64) {
	req := &call.Request{Call: p.nextCall(), Partition: partition}
	req.Call.GetCause().GetAtomic().WaitMs = ts.nextWaitMs(p)
	req.Done = func(reply *messages.Reply) {
		// A send that has run is answered after its sender is unlocked.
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
	case reply.GetRejection() != nil: // a conflict
		ts.decide(p, &decision{rejection: reply.GetRejection()})
	case why != messages.Abort_ABORT_UNSPECIFIED:
		ts.decide(p, &decision{rejection: ts.withOrigin(p, p.abortOfSend(why, reply.GetMessage()))})
	default: // the receiver needs another master, so the segment ends here
		p.next = nil
		ts.decide(p, nil)
	}
}

// traceAbort marks the span of a local send that gets an error. Across groups, the logged refusal has that mark.
func (t *turn) traceAbort(reply *messages.Reply) {
	if t.sender != nil && t.req.Span != nil {
		shared.TraceAbort(t.req.Span, abortFor(reply.GetCode()))
	}
}

// backward iterates over the turns of a segment, from this one to the first.
func (p *preparedTurn) backward(yield func(*preparedTurn) bool) {
	for ; p != nil && yield(p); p = p.turn.sender {
	}
}

func (p *preparedTurn) firstOfSegment() *preparedTurn {
	for p.turn.sender != nil {
		p = p.turn.sender
	}
	return p
}

// lastOfSegment returns the turn whose send the segment waits for.
func (p *preparedTurn) lastOfSegment() *preparedTurn {
	for p.next != nil && p.next.prepared != nil {
		p = p.next.prepared
	}
	return p
}

// logSegment adds the turns of a segment to the open entry, as prepared.
func (ts *transactions) logSegment(last *preparedTurn) {
	segment := slices.Collect(last.backward)
	slices.Reverse(segment)
	ts.env.ReachedIf(segment[0].held && segment[0].turn.Atomic == nil, "a local transaction had to log its turns")
	ts.openEntry(last, false)
	b := ts.pipeline.open
	for _, p := range segment {
		ts.logPrepared(p)
	}
	b.prepared = append(b.prepared, last)
	ts.closeEntry()
	ts.plantedAtomicSendUngated(last, b)
}

// logPrepared numbers the next send of a prepared turn, and adds the turn to the open entry.
func (ts *transactions) logPrepared(p *preparedTurn) {
	a, t := p.act, p.turn
	id := t.req.Call.GetRequest()
	if t.sender != nil {
		id = t.sender.row.GetRequest()
		ts.number(t, id)
		p.row.Turn.Request, p.row.Turn.Digest = id, t.digest
		p.hurried = p.hurried || t.sender.hurried
	}
	if t.Atomic != nil {
		p.row.Request = nextNumber(id)
		p.hurried = p.hurried || !t.patient // whoever waits at an earlier actor waits for this one too
	} else {
		p.row.Request = ts.numbers.reserve(p.numbers)
	}
	p.held, t.logged = false, true
	e := &messages.Turn{Kind: a.ID.Kind, Key: a.ID.Key, Prepared: p.row, After: t.Atomic.GetAfter()}
	ts.recorder.appendUnanswered(t, e, p.bytes)
}

// nextNumber returns the ID of the send that follows another. The first actor has reserved a number for each send of the chain.
func nextNumber(id *messages.RequestID) *messages.RequestID {
	return &messages.RequestID{Client: id.GetClient(), Sequence: id.GetSequence() + 1, LowWater: id.GetLowWater()}
}

// number gives an ID to a send within a segment, once it is known that the transaction is not local.
func (ts *transactions) number(t *turn, id *messages.RequestID) {
	t.digest = digestOf(t.req.Call)
	if ts.env.Writes(feature.WideSegments) {
		t.unanswered = id
		return
	}
	// Older programs read the ID only together with a stored answer.
	if s := ts.sessions.get(t.pt, id.GetClient()); s.unreadable == nil {
		t.req.Call.Request, t.session = id, s
		s.running.Add(id.GetSequence(), t)
	}
}

// loadSegment reports whether the decision of a logged segment can be recorded now.
func (ts *transactions) loadSegment(last *preparedTurn) bool {
	why := last.decision.rejection
	for p := range last.backward {
		// Even a rejection changes timers: it restarts the expiry, and advances the timer that fired.
		hasTimers := shared.Expires(p.act.Behavior) || p.turn.Fired != nil
		changes := why == nil || (why.GetAbort() == messages.Abort_ABORT_UNSPECIFIED && hasTimers)
		if changes && !p.act.warm && !ts.runner.loadFor(p) {
			return false
		}
	}
	return true
}

// decideSegment records the decision of a logged segment.
func (ts *transactions) decideSegment(last *preparedTurn) {
	ts.env.At("replica.decide")
	d := last.decision
	ts.openEntry(last, d.rejection == nil)
	ts.plantedSegmentDecidedApart()
	for p := range last.backward {
		ts.pipeline.open.decided = append(ts.pipeline.open.decided, p)
		d = ts.record(p, d)
	}
	ts.closeEntry()
	if d == nil {
		ts.abort(last.firstOfSegment())
	}
	ts.startAll(last)
}

// discardSegment ends held turns whose next send has not run. Only a send from another segment needs an answer in the log.
func (ts *transactions) discardSegment(last *preparedTurn) {
	why := last.decision.rejection
	for p := range last.backward {
		p.decision = last.decision
		ts.unlock(p)
	}
	for p := range last.backward {
		switch t := p.turn; {
		case t.sender != nil:
			ts.ledger.answer(t.req, &messages.Reply{Code: messages.Code_CODE_REJECTED, Rejection: why})
		case t.Atomic == nil:
			ts.abort(p)
		default:
			ts.pipeline.makeWayForOrigins()
			if mayHaveData(why) {
				ts.recorder.noteRejection(last.next)
			}
			ts.recorder.recordEnd(p.act.ID, t, why)
		}
	}
	ts.startAll(last)
}

// recordLastSegment takes step 3, with the result of the last actor.
func (ts *transactions) recordLastSegment(a *activation, last *turn, done *actors.Effects, reply *messages.Reply) {
	held := last.sender
	if first := held.firstOfSegment().turn; first.Atomic != nil {
		ts.env.Reached("a transaction across groups ended with several turns in one entry")
		for t := first; t != last; t = t.prepared.next {
			ts.number(t.prepared.next, nextNumber(cmp.Or(t.unanswered, t.req.Call.GetRequest())))
		}
	}
	commits := done.Rejection == nil
	ts.makeWay(a, commits)
	ts.pipeline.makeRoom(last)
	ts.openEntry(held, commits)
	ts.plantedLocalTurnsApart()

	id := ts.env.Cfg.Rand.Uint64()
	last.local = localPart(id, last, nil)
	ts.recorder.record(a, last, done, reply)
	d := &decision{rejection: ts.withOrigin(held, done.Rejection), answer: reply}
	ts.plantedLocalRejectionIgnored(d)
	for p := range held.backward {
		p.turn.local = localPart(id, p.turn, p.row.GetSends())
		d = ts.record(p, d)
	}
	ts.closeEntry()
	ts.startAll(held)
}

// openEntry keeps the open entry from being closed between the turns of a segment.
func (ts *transactions) openEntry(last *preparedTurn, commits bool) {
	for p := range last.backward {
		ts.makeWay(p.act, commits)
	}
	ts.pipeline.makeWayForOrigins()
	ts.pipeline.makeRoom(last.turn)
	// The entry must have room for the turns now. A single turn may overfill it, like any other.
	b := ts.pipeline.open
	several := last.held || last.turn.sender != nil
	if several && len(b.entry.GetTurns()) > 0 && b.bytes+last.segmentBytes > ts.env.Cfg.Limits.EntryBytes {
		ts.pipeline.closeOpen()
	}
	ts.pipeline.keepsOpen = true
}

func (ts *transactions) closeEntry() {
	ts.pipeline.keepsOpen = false
	ts.recorder.closeIfFull()
}

// makeWay does in advance whatever would close the open entry when an actor's turn is recorded.
func (ts *transactions) makeWay(a *activation, commits bool) {
	ts.pipeline.makeWay(a.ID)
	if commits {
		ts.recorder.indexes[a.pt.Offset].createFor(a)
	}
}

// startAll continues with the queues of a segment's actors. It follows closeEntry, because starting an actor may record a turn.
func (ts *transactions) startAll(last *preparedTurn) {
	for p := range last.backward {
		ts.startNext(p)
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
	return len(part.GetPayload()) + len(part.GetCorrelationId()) + causeOverhead + atomicSendsBytes(part.GetSends())
}
