package sim

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/cluster/consistency"
	"github.com/ringmaster/ringmaster/cluster/internal/committed"
	"github.com/ringmaster/ringmaster/cluster/internal/workflows"
	"github.com/ringmaster/ringmaster/cluster/sim/internal/journal"
	"github.com/ringmaster/ringmaster/cluster/sim/internal/sequence"
	"github.com/ringmaster/ringmaster/internal/runlist"
)

// eventsShown limits the calls and turns that a timeline shows of the suspects, and those of the
// other actors involved.
const eventsShown = 60

// Timeline lists the events that led to the first violation, in the order of virtual time:
// faults, node restarts, the masters of the affected partition, and the last calls and turns
// of the actors involved, with their states, sends and timers.
func (r *Result) Timeline() []string { return sequence.Text(r.events()) }

func (r *Result) events() []*sequence.Event {
	suspects, partition, until := r.suspects(), journal.Everybody, time.Duration(math.MaxInt64)
	var events []*sequence.Event
	if r.culprit != nil {
		until = r.culprit.At
	}
	if len(suspects) > 0 {
		events = r.actorEvents(suspects)
		if len(r.Schedule) > 0 { // without faults, elections explain nothing
			partition = ring.Partition(suspects[0].Kind, suspects[0].Key, uint32(r.cfg.Partitions))
		}
	}
	for _, l := range r.lines {
		if l.At <= until && (l.Partition == journal.Everybody || l.Partition == partition) && !strings.HasPrefix(l.Text, journal.ViolationPrefix) {
			events = append(events, &sequence.Event{At: l.At, Text: l.Text})
		}
	}
	if r.culprit != nil {
		events = append(events, &sequence.Event{At: until, Text: shorten(journal.ViolationPrefix + " " + r.violated[0] + ": " + r.culprit.Text), Violation: true})
	}
	return inOrder(events)
}

func inOrder(events []*sequence.Event) []*sequence.Event {
	slices.SortStableFunc(events, func(a, b *sequence.Event) int { return cmp.Compare(a.At, b.At) })
	return events
}

// actorEvents returns the last calls and turns of the actors involved.
func (r *Result) actorEvents(suspects []actors.ActorID) []*sequence.Event {
	involved := r.involved()
	var kept []*sequence.Event
	counts := map[bool]int{}
	for _, e := range slices.Backward(inOrder(append(r.calls(involved), r.turns(involved)...))) {
		suspect := slices.ContainsFunc(suspects, func(id actors.ActorID) bool { return id.String() == e.Actor })
		if counts[suspect]++; counts[suspect] <= eventsShown {
			kept = append(kept, e)
		}
	}
	slices.Reverse(kept)
	return kept
}

// calls returns the requests to some actors until the violation, without the queries of checks
// that passed.
func (r *Result) calls(to []actors.ActorID) (events []*sequence.Event) {
	var odd []*consistency.Op
	if len(r.verdicts) > 0 {
		_, odd = r.verdicts[0].Stuck(r.historyOf(r.verdicts[0].Actor))
	}
	for _, op := range r.History.Ops() {
		c, unexplained := r.clients[op.Client], len(odd) > 0 && op == odd[0]
		passed := c.checks && op.Method.Query
		if failed := r.culprit.Check; failed == nil {
			passed = passed && op.ReturnTime < int64(r.culprit.At)
		} else if failed.Client == op.Client {
			passed = passed && op.CallTime < failed.Since
		}
		if passed && !unexplained || op.CallTime > int64(r.culprit.At) || !slices.Contains(to, op.Actor) {
			continue
		}
		e := &sequence.Event{At: time.Duration(op.CallTime), Actor: op.Actor.String(), Text: operationText(op), Call: true, Violation: unexplained}
		if unexplained {
			e.Text += "   <- no valid order explains this"
		}
		events = append(events, e)
	}
	return events
}

// turns returns the committed turns of some actors until the violation.
func (r *Result) turns(of []actors.ActorID) (events []*sequence.Event) {
	states, eventOf := map[actors.ActorID]*consistency.ActorState{}, map[*committed.Turn]*sequence.Event{}
	for _, id := range of {
		states[id] = &consistency.ActorState{}
	}
	for _, t := range r.log.Ordered() {
		s := states[t.Actor]
		if s == nil || t.At > int64(r.culprit.At) {
			continue
		}
		before := s.Clone()
		s.Apply(t.Message)
		e := &sequence.Event{At: time.Duration(t.At), Actor: t.Actor.String(), Origin: eventOf[t.Origin]}
		e.Text, e.Details = r.log.Describe(t, before.State, s.State)
		if b := r.cfg.behavior(t.Actor.Kind); b != nil && runlist.IsWorkflow(b) {
			e.Details = workflows.Describe(before, s, t.Message)
		}
		events, eventOf[t] = append(events, e), e
	}
	return events
}

// textShown limits the length of a violation's line.
const textShown = 100

func shorten(text string) string {
	if len(text) <= textShown {
		return text
	}
	return strings.ToValidUTF8(text[:textShown], "") + "..."
}

// historyOf returns the operations on an actor.
func (r *Result) historyOf(actor actors.ActorID) []*consistency.Op {
	for _, ops := range r.History.AllByActor() {
		if ops[0].Actor == actor {
			return ops
		}
	}
	return nil
}

// operationText describes an operation with its duration.
func operationText(op *consistency.Op) string {
	if op.Cause != nil || op.ReturnTime < 0 {
		return op.String()
	}
	return fmt.Sprintf("%s, after %v", op, time.Duration(op.ReturnTime-op.CallTime).Round(100*time.Microsecond))
}
