package master

import (
	"cmp"
	"fmt"
	"maps"
	"time"

	"github.com/ringmaster/ringmaster/actors/replica/turns"
	"github.com/ringmaster/ringmaster/internal/feature"
	"github.com/ringmaster/ringmaster/internal/protocol"
)

// A refused atomic send ends its transaction's locks, but an abort across groups costs as many commits as a success. So the
// excess must wait before it writes or locks anything. The first actor can't show the overload, because it may be new in each call.
//
// A receiver is therefore crowded too, once a send has waited long for it. The answer carries its tag back to the first actor's
// master. If a handler there names the receiver, the master discards the effects, and sends the turn through its own gate for that
// receiver. Long waits narrow the gate as conflicts do. One gate for the whole method would need no tags, but a slow actor would
// then stop the transactions between all others.

const (
	// crowdedWait is the wait of a send that makes its receiver crowded. It is below patienceMax, so that the gate narrows
	// before attempts are lost.
	crowdedWait = 200 * time.Millisecond
	// lockedWaitMax limits the waits of a transaction's sends, whatever its deadline, until one of them has been late. The
	// transaction then starts again at that receiver's gate, which bounds the number that wait with locks.
	lockedWaitMax = 750 * time.Millisecond
	// receiverKept is how long a receiver that is no longer crowded keeps its estimate. Refused callers return in waves.
	receiverKept = 4 * time.Second
	// receiverGate starts the name of a receiver's gate.
	receiverGate = "@"
)

// crowdedReceiver has the steady time of the newest long wait for a receiver, and the tick up to which it stays crowded.
type crowdedReceiver struct {
	reported int64
	until    uint64
	// took is how long its recent transactions took from their first lock to their success, or 0.
	took time.Duration
}

func gateOfReceiver(tag uint32) string { return fmt.Sprintf("%s%08x", receiverGate, tag) }

// endWait is called when a turn leaves the queue of its actor, before contention.endWait.
func (cs *crowds) endWait(a *activation, t *turn, late bool) {
	if t.queuedAt == 0 {
		return
	}
	// On a congested loop, a send waits as long for an actor that has hardly any work. A gate would only add to the loop's.
	forActor := t.waitsSince != 0 || a.worked >= crowdedWait/8 || len(a.queue) > 0
	if late || (forActor && cs.env.Cfg.Steady()-t.queuedAt > int64(crowdedWait)) {
		t.queuedAt = 0
		cs.report(t, protocol.ActorTag(a.ID.Kind, a.ID.Key))
	}
}

// report passes crowded receivers from a turn to the start of its segment. That turn answers with them, or is the transaction's first.
func (cs *crowds) report(t *turn, tags ...uint32) {
	if len(tags) == 0 || !cs.env.Writes(feature.PatientSends) { // earlier levels have no gates
		return
	}
	if t.sender != nil {
		t = t.sender.firstOfSegment().turn
	}
	t.crowded = append(t.crowded, tags...)
	if t.Atomic != nil {
		return
	}
	for _, tag := range tags {
		cs.receivers[tag] = crowdedReceiver{reported: cs.env.Cfg.Steady(), until: cs.crowdedUntil(), took: cs.receivers[tag].took}
		if t.visit != nil && t.visit.receiver == tag {
			t.visit.conflicts++
		}
	}
}

// prolongReceiver keeps a receiver crowded while its gate makes transactions wait.
func (cs *crowds) prolongReceiver(tag uint32) {
	r := cs.receivers[tag]
	r.until = cs.crowdedUntil()
	cs.receivers[tag] = r
}

// noteDecision measures a transaction for the crowded receivers that its first turn names. The gate's mean stay would not do: most
// stays at the gate of a slow receiver end with an early refusal.
func (cs *crowds) noteDecision(p *preparedTurn) {
	succeeded := p.turn.Atomic == nil && p.decision.rejection == nil && !p.loaded
	if !succeeded || len(cs.receivers) == 0 {
		return
	}
	took := time.Duration(cs.env.Cfg.Steady() - p.lockedAt)
	for _, s := range p.row.GetSends() {
		tag := protocol.ActorTag(s.GetKind(), s.GetKey())
		if r, known := cs.receivers[tag]; known {
			// Slow receivers give too few samples for a meanTime. An estimate that is too high would refuse calls, so it falls at once.
			r.took = min((3*cmp.Or(r.took, took)+took)/4, took)
			cs.receivers[tag] = r
			// A fast receiver has hundreds of transactions when it becomes crowded, and a gate for one would take seconds to widen.
			// By Little's law, these shares add up to the number that it serves in half of crowdedWait.
			if p.turn.visit == nil && r.until >= cs.env.Tick {
				cs.gates.widen(gateOfReceiver(tag), int(gateSteps*crowdedWait/2/max(took, crowdedWait/2)))
			}
		}
	}
}

// tooSlowFor reports whether the transactions of a call's receiver take longer than its caller still waits. Neither an open gate nor a
// free receiver would refuse the call, although it may have waited long for room. The refusal does not keep the receiver crowded, so
// a wrong estimate ends.
func (cs *crowds) tooSlowFor(t *turn) bool {
	took := cs.receivers[t.receiver].took
	return took > 0 && t.deadline != 0 && t.mayBeLate() && took+took/8 > t.timeLeft(cs.env)
}

func (cs *crowds) forgetReceivers() {
	kept := uint64(receiverKept / cs.env.Cfg.Limits.Tick)
	maps.DeleteFunc(cs.receivers, func(_ uint32, r crowdedReceiver) bool { return r.until+kept < cs.env.Tick })
}

// holdsBack reports whether a turn would start a transaction with a crowded receiver. It must then run again, after the gate.
func (cs *crowds) holdsBack(a *activation, t *turn, done *turns.Turn) bool {
	startsTransaction := len(done.Effects.Atomic) > 0 && done.Err == nil && done.Panic == nil && t.Atomic == nil
	if !startsTransaction || len(cs.receivers) == 0 || t.visit != nil {
		return false
	}
	// Of several receivers, the one with the newest long wait is the one that its gate does not protect yet.
	var chosen uint32
	for _, s := range done.Effects.Atomic {
		tag := protocol.ActorTag(s.GetKind(), s.GetKey())
		r, known := cs.receivers[tag]
		crowded := known && r.until >= cs.env.Tick
		if crowded && (chosen == 0 || r.reported > cs.receivers[chosen].reported) {
			chosen = tag
		}
	}
	if chosen != 0 {
		cs.env.Reached("a transaction was held back for a crowded receiver")
		r := cs.receivers[chosen]
		r.took = cmp.Or(r.took, cs.runner.handlersTime(done.Effects.Atomic))
		cs.receivers[chosen] = r
		cs.needsGate(a, t, chosen)
	}
	return chosen != 0
}

// needsGate makes divert send a turn to the gate of a receiver.
func (cs *crowds) needsGate(a *activation, t *turn, receiver uint32) {
	t.receiver = receiver
	if a.crowd == nil {
		a.crowd = &crowd{until: cs.env.Tick}
	}
}

// sendsEndBy returns the limit of the turn's atomic sends in steady time, or 0. It reports whether that is lockedWaitMax.
func (p *preparedTurn) sendsEndBy(cs *crowds) (endBy int64, mayRestart bool) {
	t, brief := p.turn, p.lockedAt+int64(lockedWaitMax)
	if t.Atomic != nil || t.wasLate || !cs.env.Writes(feature.PatientSends) {
		return t.Limit.EndBy, false
	}
	if t.Limit.EndBy != 0 && t.Limit.EndBy <= brief {
		return t.Limit.EndBy, false
	}
	return brief, true
}

// restartsLate starts a transaction again whose send was late, if its caller has more time, and reports that.
func (cs *crowds) restartsLate(p *preparedTurn) bool {
	if _, mayRestart := p.sendsEndBy(cs); !mayRestart {
		return false
	}
	cs.env.Reached("a transaction started again after a late send")
	t := p.turn
	t.wasLate = true
	// A stored answer has no tags, and a node of an earlier release passes none on. The turn then runs without a gate.
	if n := len(t.crowded); n > 0 && (t.visit == nil || t.visit.receiver != t.crowded[n-1]) {
		t.leaveGate()
		cs.needsGate(p.act, t, t.crowded[n-1])
	}
	p.act.requeue([]*turn{t})
	return true
}

// leaveGate lets a turn go to another gate.
func (t *turn) leaveGate() {
	t.visit.leave()
	t.visit, t.receiver = nil, 0
}
