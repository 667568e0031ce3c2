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
	"github.com/ringmaster/ringmaster/cluster/sim/internal/committed"
	"github.com/ringmaster/ringmaster/cluster/sim/internal/sequence"
)

// line is one line of the log.
type line struct {
	at time.Duration
	// partition is the partition that the line is about, or everybody, or details.
	partition uint64
	text      string
}

const (
	everybody uint64 = math.MaxUint64
	details   uint64 = math.MaxUint64 - 1
	// violation starts the line of a violation.
	violation = "VIOLATION"
	// linesMax limits the log of a run.
	linesMax = 5000
)

func (l line) String() string { return fmt.Sprintf("%12.6f %s", l.at.Seconds(), l.text) }

func logText(lines []line) []string {
	text := make([]string, len(lines))
	for i, l := range lines {
		text[i] = l.String()
	}
	return text
}

// eventsShown limits the calls and turns that a timeline shows of the suspects, and those of the
// other actors involved.
const eventsShown = 60

// Timeline lists the events that led to the first violation, in the order of virtual time:
// faults, node restarts, the masters of the affected partition, and the last calls and turns
// of the actors involved, with their states, sends and timers.
func (r *Result) Timeline() []string { return sequence.Text(r.events()) }

func (r *Result) events() []*sequence.Event {
	suspects, partition, until := r.suspects(), everybody, time.Duration(math.MaxInt64)
	var events []*sequence.Event
	if r.culprit != nil {
		until = r.culprit.at
	}
	if len(suspects) > 0 {
		events = r.actorEvents(suspects)
		if len(r.Schedule) > 0 { // without faults, elections explain nothing
			partition = ring.Partition(suspects[0].Kind, suspects[0].Key, uint32(r.cfg.Partitions))
		}
	}
	for _, l := range r.lines {
		if l.at <= until && (l.partition == everybody || l.partition == partition) && !strings.HasPrefix(l.text, violation) {
			events = append(events, &sequence.Event{At: l.at, Text: l.text})
		}
	}
	if r.culprit != nil {
		events = append(events, &sequence.Event{At: until, Text: shorten(violation + " " + r.violated[0] + ": " + r.culprit.text), Violation: true})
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
		passed := c.checks && op.Method.Query && (r.culprit.client != nil || op.ReturnTime < int64(r.culprit.at)) && (c != r.culprit.client || op.CallTime < r.culprit.since)
		if passed && !unexplained || op.CallTime > int64(r.culprit.at) || !slices.Contains(to, op.Actor) {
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
		if s == nil || t.At > int64(r.culprit.at) {
			continue
		}
		before := s.State
		s.Apply(t.Message)
		e := &sequence.Event{At: time.Duration(t.At), Actor: t.Actor.String(), Origin: eventOf[t.Origin]}
		e.Text, e.Details = r.log.Describe(t, before, s.State)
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
