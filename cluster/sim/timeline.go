package sim

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/cluster/consistency"
	"github.com/ringmaster/ringmaster/cluster/internal/verify/causes"
	"github.com/ringmaster/ringmaster/cluster/sim/internal/journal"
	"github.com/ringmaster/ringmaster/internal/schema"
)

// Limits of a timeline: its calls, the faults and calls that an excerpt prefers to minor turns, and the
// length of the violation's line.
const (
	callsShown   = 60
	faultsRanked = 8
	callsRanked  = 12
	textShown    = 160
)

// Timeline lists the events that led to the first violation, in the order of virtual time: faults,
// node restarts, the masters of the affected partition, and the calls, turns and task attempts of the
// actors involved. Each turn has the fields that it changed, its sends, timers and tasks.
func (r *Result) Timeline() []string { return causes.Text(r.events()) }

// Excerpt is [Result.Timeline] in at most a number of lines. It leaves out the least relevant events,
// and keeps the turns that changed the actors of the violation, however old they are.
func (r *Result) Excerpt(lines int) []string { return causes.Excerpt(r.events(), lines) }

func (r *Result) events() []*causes.Event {
	suspects := r.suspects()
	partition, until := journal.Everybody, time.Duration(math.MaxInt64)
	var events []*causes.Event
	if r.culprit != nil {
		until = r.culprit.At
	}
	if len(suspects) > 0 {
		trail := r.trail()
		events = append(r.calls(suspects, trail.Actors()), trail.Events()...)
		if len(r.Schedule) > 0 { // without faults, elections explain nothing
			partition = ring.Partition(suspects[0].Kind, suspects[0].Key, uint32(r.cfg.Partitions))
		}
	}
	events = append(events, r.clusterEvents(partition, until, firstMain(events))...)
	if r.culprit != nil {
		text, _, _ := strings.Cut(journal.ViolationPrefix+" "+r.violated[0]+": "+r.culprit.Text, "\n")
		events = append(events, &causes.Event{At: until, Text: schema.Clip(text, textShown), Violation: true, Rank: causes.Essential})
	}
	return causes.InOrder(events)
}

// firstMain returns when a suspect first changed.
func firstMain(events []*causes.Event) time.Duration {
	first := time.Duration(math.MaxInt64)
	for _, e := range events {
		if e.Rank >= causes.Main {
			first = min(first, e.At)
		}
	}
	return first
}

// clusterEvents returns the lines of the log about all nodes and about one partition. Jumps of the clocks
// after since explain why timers fired.
func (r *Result) clusterEvents(partition uint64, until, since time.Duration) (events []*causes.Event) {
	// Many faults are a sign of a run that was not shrunk, in which most of them explain nothing.
	rank := causes.Context
	if len(r.faultNames()) <= faultsRanked {
		rank = causes.Related
	}
	for _, l := range r.lines {
		if l.At <= until && (l.Partition == journal.Everybody || l.Partition == partition) &&
			!strings.HasPrefix(l.Text, journal.ViolationPrefix) {
			e := &causes.Event{At: l.At, Text: l.Text}
			if strings.HasPrefix(l.Text, "fault ") || strings.Contains(l.Text, " crashes: ") {
				e.Rank = rank
			} else if strings.HasPrefix(l.Text, journal.JumpPrefix) && l.At >= since {
				e.Rank = causes.Main
			}
			events = append(events, e)
		}
	}
	return events
}

// calls returns the most relevant requests to the actors involved, up to the violation.
func (r *Result) calls(suspects, involved []actors.ActorID) (events []*causes.Event) {
	var odd []*consistency.Op
	if len(r.verdicts) > 0 {
		_, odd = r.verdicts[0].Stuck(r.historyOf(r.verdicts[0].Actor))
	}
	// A check or step is about the turns, which repeat most of the calls. Other violations may be about answers.
	aboutAnswers, counts := r.culprit.Check == nil && r.culprit.Step == nil, map[causes.Rank]int{}
	for _, op := range slices.Backward(r.History.Ops()) {
		unexplained := len(odd) > 0 && op == odd[0]
		suspect := slices.Contains(suspects, op.Actor)
		if (!unexplained && r.isReadOfCheck(op)) || op.CallTime > int64(r.culprit.At) || !slices.Contains(involved, op.Actor) {
			continue
		}
		rank := causes.Context
		switch {
		case unexplained:
			rank = causes.Essential
		case !suspect && !slices.Contains(r.scripted(), op.Actor):
			continue
		case !suspect:
		case counts[causes.Main] < callsRanked && (aboutAnswers || op.Failed || r.isOfFailedStep(op)):
			rank = causes.Main
		case aboutAnswers:
			rank = causes.Minor
		}
		counts[rank]++
		if counts[rank] > callsShown {
			continue
		}
		e := &causes.Event{
			At: time.Duration(op.CallTime), Actor: op.Actor.String(),
			Text: operationText(op), Call: true, Violation: unexplained, Rank: rank,
		}
		if unexplained {
			e.Text += "   <- no valid order explains this"
		}
		events = append(events, e)
	}
	slices.Reverse(events)
	return events
}

// isReadOfCheck reports whether an operation is a query of an invariant or one of the final queries. Such a
// query counts only if the violation is about its answer.
func (r *Result) isReadOfCheck(op *consistency.Op) bool {
	own := r.culprit.Check == nil && r.culprit.Step == nil && op.ReturnTime >= int64(r.culprit.At)
	return op.Method.Query && r.clients[op.Client].checks && !own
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
