package warnings

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/workflow"
	"github.com/ringmaster/ringmaster/cluster/consistency"
	"github.com/ringmaster/ringmaster/cluster/coverage"
	"github.com/ringmaster/ringmaster/cluster/internal/verify/committed"
	"github.com/ringmaster/ringmaster/cluster/internal/verify/workflows"
	"github.com/ringmaster/ringmaster/messages"
	"github.com/ringmaster/ringmaster/messages/runpb"
)

// A run that is open at the end of a test may just take long. It is endless only if nothing limits it.
// A workflow that starts new rounds is meant to last.

const (
	// failuresMin is the number of attempts after which a compensation is unlikely to succeed.
	failuresMin = 5
	// turnsAhead is enough to fill a journal.
	turnsAhead = 2 * workflow.StepsMax
	// bytesAhead limits the memory for that journal.
	bytesAhead = 64 << 20
)

// run is an open run.
type run struct {
	id     actors.ActorID
	stored *consistency.ActorState
	info   *runpb.Info
}

// Busy warns about the runs that an operator is about to stop, because they keep the cluster busy.
func Busy(log *committed.Log, seed uint64, stops []workflows.Stop) {
	check(log, seed, func(c *checker) {
		var ids []actors.ActorID
		for _, stop := range stops {
			ids = append(ids, stop.Run)
			if r := c.read(stop.Run); r.info.GetRound() > 1 && r.info.GetDeadline() == nil && !c.hasPaused(r.id) {
				c.suspect(r.id, coverage.Warning{
					Code: codeEndlessRun, Handler: "Continue", Detail: fmt.Sprint("round ", r.info.GetRound()),
					Text: "a run of " + r.id.Kind + " was still busy at the end, and was canceled",
					Fix:  "Sleep in each round, or limit the run with workflow.Deadline.",
				}, 0, endsAfterRounds(r.id.Kind))
			}
		}
		c.checkRuns(ids)
	})
}

func hasRounds(kind string) string { return "runs of " + kind + " start new rounds" }

func endsAfterRounds(kind string) string { return "runs of " + kind + " complete after several rounds" }

func (c *checker) read(id actors.ActorID) run {
	stored := c.log.Stored(id)
	return run{id, stored, workflows.State(stored).GetInfo()}
}

// hasPaused reports whether a run has ever slept.
func (c *checker) hasPaused(id actors.ActorID) bool {
	return slices.ContainsFunc(c.log.Turns()[id], func(t *committed.Turn) bool { return t.Method == workflows.Wake })
}

// checkRuns judges the open runs among the actors.
func (c *checker) checkRuns(ids []actors.ActorID) {
	longest := map[string]run{} // by what they wait for
	for _, id := range ids {
		if !c.log.IsWorkflow(id.Kind) {
			continue
		}
		r := c.read(id)
		if r.info.GetRound() > 1 {
			c.Note(hasRounds(id.Kind))
			if r.info.GetStatus() == workflows.Completed {
				c.Note(endsAfterRounds(id.Kind))
			}
		}
		switch waiting := r.info.GetWaiting(); {
		case r.info.GetParked() != nil:
			c.parked(r)
		case r.info.GetEnded() || len(waiting) == 0:
		case waiting[0].GetCompensates() != "":
			c.compensating(r, waiting[0])
		case r.info.GetDeadline() != nil || r.info.GetStatus() != workflows.Running || c.expectsTimer(id, map[actors.ActorID]bool{}):
		case !slices.ContainsFunc(waiting, isLimited):
			c.waitsForever(r, waiting[0])
		default:
			if key := id.Kind + " " + target(waiting[0]); r.info.GetSteps() > longest[key].info.GetSteps() {
				longest[key] = r
			}
		}
	}
	for _, key := range slices.Sorted(maps.Keys(longest)) {
		c.checkLoop(longest[key])
	}
}

// isLimited reports whether a step ends without a signal.
func isLimited(s *runpb.Step) bool { return s.GetType() != workflows.Signal || s.GetDueTime() != nil }

// target names what a step does. Its own name may come from the input.
func target(s *runpb.Step) string {
	switch {
	case s.GetType() == workflows.Child:
		return "child " + s.GetKind()
	case s.GetKind() != "":
		return s.GetType() + " " + s.GetKind() + "." + s.GetMethod()
	case s.GetMethod() != "":
		return s.GetType() + " " + s.GetMethod()
	}
	return s.GetType()
}

func stepWarning(code string, s *runpb.Step, text, fix string) coverage.Warning {
	return coverage.Warning{
		Code: code, Handler: cmp.Or(s.GetMethod(), s.GetType()), Detail: fmt.Sprintf("step %q", s.GetName()), Text: text, Fix: fix,
	}
}

// parked warns about a run that was already parked in the backup. Package workflows judges the others.
func (c *checker) parked(r run) {
	before := &consistency.ActorState{}
	for _, t := range c.log.Turns()[r.id] {
		if t.Restored() {
			before.Apply(t.Message)
		}
	}
	if p := r.info.GetParked(); workflows.State(before).GetInfo().GetParked() != nil {
		c.warn(r.id, coverage.Warning{
			Code: codeParkedRun, Handler: p.GetStep(), Detail: fmt.Sprintf("step %q", p.GetStep()),
			Text: fmt.Sprintf("a parked run of %s in the backup did not continue (%s)", r.id.Kind, p.GetCode()),
			Fix:  "Restore the code that fits its journal, or cancel it by force.",
		})
	}
}

func (c *checker) compensating(r run, s *runpb.Step) {
	if s.GetAttempts() >= failuresMin {
		c.warn(r.id, stepWarning(codeEndlessRun, s,
			fmt.Sprintf("a run of %s never ends: its compensation, the %s, keeps failing with %s",
				r.id.Kind, target(s), s.GetFailure().GetCode()),
			"Make the compensation succeed, also if there is nothing to undo."))
	}
}

func (c *checker) waitsForever(r run, s *runpb.Step) {
	c.suspect(r.id, stepWarning(codeEndlessRun, s,
		fmt.Sprintf("a run of %s never ends: it waits for the %s without a time limit", r.id.Kind, target(s)),
		"Give the wait a timeout, or limit the run with workflow.Deadline."), 0, hasRounds(r.id.Kind))
}

// expectsTimer reports whether an actor that a run has heard from has a timer, which may signal or
// cancel the run. That includes the deadline of its parent.
func (c *checker) expectsTimer(id actors.ActorID, seen map[actors.ActorID]bool) bool {
	seen[id] = true
	for _, t := range c.log.Turns()[id] {
		if t.Send() == nil || seen[t.Origin.Actor] {
			continue
		}
		other := t.Origin.Actor
		if !c.log.IsWorkflow(other.Kind) {
			seen[other] = true
			if c.log.HasOneTimeTimer(other) {
				return true
			}
		} else if t.Method == workflows.Launch && (c.log.HasOneTimeTimer(other) || c.expectsTimer(other, seen)) {
			return true
		}
	}
	return false
}

// checkLoop continues a copy of a run, as if no signal arrived and each task and call kept giving its last
// answer. A loop with a limit ends. One without fills the journal.
func (c *checker) checkLoop(r run) {
	answers := map[string]*runpb.Step{}
	for _, s := range workflows.Journal(r.stored) {
		if s.GetResult() != nil || s.GetFailure() != nil {
			answers[target(s)] = s
		}
	}
	turns := c.log.Turns()[r.id]
	ahead := c.copyOf(r.id, r.stored)
	now := time.Unix(0, turns[len(turns)-1].Time())
	info, size := r.info, 0
	for n := 0; n < turnsAhead && size < bytesAhead && info.GetStatus() == workflows.Running && info.GetRound() == r.info.GetRound(); n++ {
		i := slices.IndexFunc(info.GetWaiting(), isLimited)
		if i < 0 {
			return
		}
		s := info.GetWaiting()[i]
		method := workflows.StepEnded
		now = now.Add(time.Second)
		in := actors.Input{CorrelationID: s.GetId()}
		if due := s.GetDueTime(); due != nil {
			method = workflows.Wake
			if due.AsTime().After(now) {
				now = due.AsTime()
			}
		} else if answer := answers[target(s)]; answer == nil || s.GetType() == workflows.Child || s.GetType() == workflows.Map {
			return
		} else {
			in.Payload = answer.GetResult().GetValue()
			if failure := answer.GetFailure(); failure != nil {
				in.Failure = &messages.Rejection{Code: failure.GetCode(), Message: failure.GetMessage()}
			}
		}
		in.Now = now
		turn := ahead.run(method, in)
		if turn.GetState() == nil {
			return
		}
		for _, w := range turn.GetBuckets() {
			size += len(w.GetValue())
		}
		info = workflows.State(ahead.stored).GetInfo()
	}
	if info.GetParked().GetCode() == workflow.CodeTooLarge && info.GetSteps() >= workflow.StepsMax {
		repeated := loopStep(workflows.Journal(ahead.stored))
		c.warn(r.id, stepWarning(codeEndlessRun, repeated,
			fmt.Sprintf("a run of %s never ends: it repeats the %s until its journal is full", r.id.Kind, target(repeated)),
			"Limit the loop, or start a new round with Continue."))
	}
}

// loopStep returns a step that stands for the loop at the end of a journal, wherever in the loop that is.
func loopStep(journal []*runpb.Step) *runpb.Step {
	const loopMax = 20
	last := journal[max(0, len(journal)-loopMax):]
	if named := slices.DeleteFunc(slices.Clone(last), func(s *runpb.Step) bool { return s.GetMethod() == "" }); len(named) > 0 {
		last = named // a sleep says little
	}
	return slices.MinFunc(last, func(a, b *runpb.Step) int { return cmp.Compare(target(a), target(b)) })
}
