package causes

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/consistency"
	"github.com/ringmaster/ringmaster/cluster/internal/verify/committed"
	"github.com/ringmaster/ringmaster/cluster/internal/verify/workflows"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/internal/runlist"
	"github.com/ringmaster/ringmaster/internal/schema"
)

// errorShown limits the text of a task's error.
const errorShown = 100

// failuresRanked is how many failed attempts of a task rank as high as its turns. A task may fail for hours.
const failuresRanked = 3

// Events describes the most relevant turns of the trail, the attempts of their tasks, and the handlers that failed.
func (t *Trail) Events() (events []*Event) {
	shown := t.mostRelevant()
	recorded := len(t.log.Attempts()) > 0
	states, eventOf := map[actors.ActorID]*consistency.ActorState{}, map[*committed.Turn]*Event{}
	for turn := range shown {
		states[turn.Actor] = cmp.Or(t.initial[turn.Actor], &consistency.ActorState{}).Clone()
	}
	outcomes := t.outcomes()
	for _, p := range t.causesFirst() {
		turn := p.Turn
		state := states[turn.Actor]
		if state == nil {
			continue
		}
		before := state.Clone()
		state.Apply(turn.Message)
		// The attempts tell more than the turns that count them.
		u := turn.Message.GetCause().GetUpdate()
		if !shown[turn] || (u != nil && recorded && (u.GetNode() != "" || outcomes.explains(turn))) {
			continue
		}
		e := t.describe(turn, before, state)
		e.At = time.Duration(p.at)
		events = append(events, e)
		eventOf[turn] = e
	}
	for _, f := range t.lastFailures(t.Actors()) {
		events = append(events, t.failure(f))
	}
	retried := map[string]bool{}
	for _, a := range t.log.Attempts() {
		retried[a.Task.ID] = retried[a.Task.ID] || (a.Task.Attempt > 1 && a.Began <= t.until)
	}
	var attempts []*Event
	for _, a := range t.log.Attempts() {
		by, taker := eventOf[a.By], eventOf[outcomes.taken[a]]
		if (by == nil && taker == nil) || a.Began > t.until {
			continue
		}
		e := t.attempt(a, outcomes.taken[a] != nil)
		e.Rank = min(max(t.ranks[a.By], t.ranks[outcomes.taken[a]]), Main)
		if retried[a.Task.ID] && t.isSuspect[a.Task.Actor] && e.Rank > Unrelated { // its work may have happened twice
			e.Rank = Main
		}
		if a.Err != nil && outcomes.taken[a] != nil && a.Task.Attempt > failuresRanked {
			e.Rank = min(e.Rank, Minor)
		}
		attempts = append(attempts, e)
	}
	return InOrder(append(events, MostRelevant(attempts, turnsMax)...))
}

func (t *Trail) mostRelevant() map[*committed.Turn]bool {
	turns := slices.DeleteFunc(slices.Clone(t.turns), func(turn *committed.Turn) bool { _, ok := t.ranks[turn]; return !ok })
	slices.Reverse(turns)
	slices.SortStableFunc(turns, func(a, b *committed.Turn) int { return int(t.ranks[b] - t.ranks[a]) })
	shown := map[*committed.Turn]bool{}
	counts := map[bool]int{} // the engine's turns must not displace those of the program
	for _, turn := range turns {
		if upkeep := t.isUpkeep(turn); counts[upkeep] < turnsMax {
			counts[upkeep]++
			shown[turn] = true
		}
	}
	return shown
}

func (t *Trail) isRun(turn *committed.Turn) bool {
	b := t.log.BehaviorOf(turn)
	return b != nil && runlist.IsWorkflow(b)
}

func (t *Trail) describe(turn *committed.Turn, before, after *consistency.ActorState) *Event {
	e := &Event{
		Actor: turn.Actor.String(), From: t.from(turn), Label: turn.Name(), Rank: t.ranks[turn],
		Engine: t.isUpkeep(turn), Timer: turn.Message.GetCause().GetFired() != nil,
	}
	what, caller := t.log.Call(turn, before)
	if t.isRun(turn) {
		if headline := workflows.Headline(turn, before); headline != "" {
			what, e.Label = headline, ""
		}
		e.Details = append(workflows.Describe(before, after, turn.Message), turn.Interactions()...)
	} else {
		e.Details = t.log.Effects(turn, before, after)
	}
	switch {
	case turn.Restored():
		e.Text, e.From, e.Label = "restored: "+e.Actor, "", ""
		return e
	case protocol.IsRelationMethod(turn.Method) && len(e.Details) > 0: // the program has no such method, and only sees the effects
		e.Text, e.Details = e.Actor+": "+e.Details[0], e.Details[1:]
		e.From, e.Label = "", ""
	default:
		e.Text = what + ", by " + t.cause(turn, caller)
	}
	if release := turn.Release(); release != "" {
		e.Text += ", in the " + string(release)
	}
	e.entry = fmt.Sprintf(", entry %d of partition %d", turn.Index, turn.Partition)
	if e.From == ClientsLane && turn.Message.GetRequest() == nil {
		e.entry += ", without a request ID"
	}
	return e
}

// from returns [Event.From] for a turn.
func (t *Trail) from(turn *committed.Turn) string {
	switch origin := t.origins[turn]; {
	case turn.Task() != nil:
		return tasksLane
	case turn.Message.GetCause() == nil && !turn.OfEngine():
		return ClientsLane
	case origin == nil:
		return ""
	case origin.OfEngine() && !t.isUpkeep(turn):
		return senderName(origin.Actor)
	default:
		return origin.Actor.String()
	}
}

// cause names what a turn handled.
func (t *Trail) cause(turn *committed.Turn, caller string) string {
	c := turn.Message.GetCause()
	switch send := turn.Send(); {
	case c == nil && (turn.OfEngine() || protocol.IsRelationMethod(turn.Method)):
		return "the engine"
	case c == nil:
		return cmp.Or(caller, "a client")
	case c.GetFired().GetName() == protocol.ExpiryTimer:
		return "its expiry"
	case protocol.IsDeparture(send):
		return "a departure"
	case send != nil && c.GetAtomic() == nil:
		return t.step(turn.Origin, send.GetCorrelationId()) + senderName(turn.Origin.Actor)
	case turn.Task() == nil:
		return consistency.CauseText(c)
	}
	task := committed.TaskName(turn.Task().GetName(), turn.Task().GetUid())
	switch u := c.GetUpdate(); {
	case c.GetReport() != nil:
		return fmt.Sprintf("%s (report %d of attempt %d)", task, c.GetReport().GetNumber(), c.GetReport().GetAttempt())
	case u.GetNode() != "":
		return fmt.Sprintf("%s (attempt %d starts)", task, u.GetAttempt())
	case u != nil:
		return fmt.Sprintf("%s (attempt %d failed: %q)", task, u.GetAttempt(), schema.Clip(u.GetLastError().GetMessage(), errorShown))
	case c.GetWork().GetError() != nil:
		return fmt.Sprintf("%s (failed: %q)", task, schema.Clip(c.GetWork().GetError().GetMessage(), errorShown))
	}
	return task
}

// step returns `step "name" of ` if a turn of a run wrote the step with that ID, and otherwise "".
func (t *Trail) step(by *committed.Turn, id string) string {
	if t.isRun(by) {
		for _, s := range workflows.Written(by.Message.GetBuckets()) {
			if s.GetId() == id {
				return fmt.Sprintf("step %q of ", s.GetName())
			}
		}
	}
	return ""
}

// attempt describes an attempt. taken is set if the log has its outcome.
func (t *Trail) attempt(a *committed.Attempt, taken bool) *Event {
	request, result := committed.TaskTypes(t.log.BehaviorOf(a.By), a.Task.Name)
	e := &Event{At: time.Duration(a.Began), Actor: a.Task.Actor.String(), Label: a.Task.Name, Attempt: true}
	outcome := schema.TextOf(result, a.Result)
	switch {
	case a.Ended < 0 && taken:
		outcome = "did not return"
	case a.Ended < 0:
		outcome, e.Details = "did not return", []string{"it was interrupted, but its request may have had an effect"}
	case a.Ended > t.until:
		outcome = "still running"
	case a.Err != nil:
		outcome = fmt.Sprintf("error %q", schema.Clip(a.Err.Error(), errorShown))
	}
	if a.Ended >= 0 && a.Ended <= t.until {
		if took := time.Duration(a.Ended - a.Began).Round(time.Millisecond); took > 0 {
			outcome += fmt.Sprint(", after ", took)
		}
		if !taken {
			e.Details = []string{"the actor never got this outcome"}
		}
	}
	e.Text = fmt.Sprintf("%s of %s%s, attempt %d: %s -> %s",
		committed.TaskName(a.Task.Name, a.Task.ID), t.step(a.By, a.Task.ID), a.Task.Actor,
		a.Task.Attempt, schema.TextOf(request, a.Request), outcome)
	return e
}

// outcomes pairs attempts with the turns that took their results or errors.
type outcomes struct {
	taken map[*committed.Attempt]*committed.Turn
	of    map[*committed.Turn]*committed.Attempt
}

// explains reports whether the error in a turn is that of a recorded attempt, and not a panic or a timeout.
func (o outcomes) explains(turn *committed.Turn) bool {
	a := o.of[turn]
	return a != nil && a.Err != nil && a.Ended <= turn.At
}

func (t *Trail) outcomes() outcomes {
	type key struct {
		by      *committed.Turn
		task    string
		attempt int
	}
	attempts := map[key]*committed.Attempt{}
	for _, a := range t.log.Attempts() {
		attempts[key{a.By, a.Task.ID, a.Task.Attempt}] = a
	}
	o := outcomes{map[*committed.Attempt]*committed.Turn{}, map[*committed.Turn]*committed.Attempt{}}
	for _, turn := range t.all {
		c := turn.Message.GetCause()
		number := c.GetWork().GetAttempt()
		if u := c.GetUpdate(); u != nil && u.GetNode() == "" {
			number = u.GetAttempt()
		}
		if a := attempts[key{turn.Origin, turn.Task().GetUid(), int(number)}]; a != nil {
			o.taken[a], o.of[turn] = turn, a
		}
	}
	return o
}
