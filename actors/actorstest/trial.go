package actorstest

import (
	"fmt"
	"slices"
	"strings"
	"time"
	"unicode"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/messages/runpb"
)

// stepID identifies a step in all trials of a scenario.
type stepID struct {
	run   actors.ActorID
	round uint64
	name  string
}

// stepCase is a step that gets its faults once. A compensation has one case for each way in which
// the reverted step can end, since a refund has nothing to repeat unless there was a charge.
type stepCase struct {
	step           stepID
	revertedStatus string
	revertedRan    bool
}

// trial is one run of a scenario: its faults, and the steps that it has reached.
type trial struct {
	// pending are the faults that have not been injected.
	pending []fault
	// runs and steps are in the order of their start. Steps that start and end in one turn are left out.
	runs  []actors.ActorID
	steps []*trialStep
	byID  map[stepID]*trialStep
}

// trialStep is what a trial has seen of a step.
type trialStep struct {
	id stepID
	// row is the step's newest row in the timeline.
	row   *runpb.Step
	ended bool
	// ran is set once the function of its task has run.
	ran bool
	// timeout is the earliest sleep or timeout that was open at the same time, or nil.
	timeout *runpb.Step
	// deadline is the run's deadline, or zero.
	deadline time.Time
}

func newTrial(faults []fault) *trial {
	return &trial{pending: slices.Clone(faults), byID: map[stepID]*trialStep{}}
}

// observe records a run's timeline after a turn. timeline is nil if the turn has deleted the run.
func (x *trial) observe(run actors.ActorID, timeline *runpb.Timeline) {
	if timeline != nil && !slices.Contains(x.runs, run) {
		x.runs = append(x.runs, run)
	}
	var timeout *runpb.Step
	var open []*trialStep
	for _, row := range timeline.GetSteps() {
		id := stepID{run, timeline.GetInfo().GetRound(), row.GetName()}
		if x.byID[id] == nil && row.GetStatus() == "open" {
			x.byID[id] = &trialStep{id: id}
			x.steps = append(x.steps, x.byID[id])
		}
		if step := x.byID[id]; step != nil {
			step.row = row
			if row.GetStatus() == "open" {
				open = append(open, step)
			}
		}
		if row.GetStatus() == "open" && isWait(row) && row.GetDueTime() != nil && dueBefore(row, timeout) {
			timeout = row
		}
	}
	for _, step := range x.steps {
		if step.id.run == run {
			step.ended = true
		}
	}
	for _, step := range open {
		step.ended = false
		if timeout != nil && dueBefore(timeout, step.timeout) {
			step.timeout = timeout
		}
		if deadline := timeline.GetInfo().GetDeadline(); deadline != nil {
			step.deadline = deadline.AsTime()
		}
	}
}

// isWait reports whether a step has no effect.
func isWait(row *runpb.Step) bool { return row.GetType() == "sleep" || row.GetType() == "signal" }

// dueBefore reports whether a is due before b, or b is nil.
func dueBefore(a, b *runpb.Step) bool {
	return b == nil || a.GetDueTime().AsTime().Before(b.GetDueTime().AsTime())
}

// taskRan records that the function of a task has run.
func (x *trial) taskRan(k *Task) {
	for _, step := range x.steps {
		step.ran = step.ran || step.hasTask(k)
	}
}

// nextFaults returns the faults of the steps that are not in explored, and adds those steps. Faults
// are sorted by kind, so that the first failure has the simplest cause.
func (x *trial) nextFaults(explored map[stepCase]bool) []fault {
	var faults []fault
	names := map[string]bool{}
	for _, step := range x.steps {
		name := x.nameOf(step.id)
		for names[name] {
			name += "+"
		}
		names[name] = true
		c := stepCase{step: step.id}
		if reverted := x.byID[stepID{step.id.run, step.id.round, step.row.GetCompensates()}]; reverted != nil {
			c.revertedStatus = reverted.row.GetStatus()
			c.revertedRan = reverted.ran
		}
		if !explored[c] {
			explored[c] = true
			faults = append(faults, faultsAt(step, name)...)
		}
	}
	slices.SortStableFunc(faults, func(a, b fault) int { return int(a.kind - b.kind) })
	return faults
}

// nameOf returns the name of a step in subtests, with its run and round unless they are the first.
func (x *trial) nameOf(id stepID) string {
	name := id.name
	if id.run != x.runs[0] {
		name += fmt.Sprintf(" of %s %s", id.run.Kind, id.run.Key)
	}
	if id.round > 1 {
		name += fmt.Sprintf(" in round %d", id.round)
	}
	return subtestName(name)
}

// subtestName replaces the characters that go test -run would take apart or escape.
func subtestName(name string) string {
	return strings.Map(func(r rune) rune {
		if r == '/' || r == '_' || !unicode.IsPrint(r) {
			return ' '
		}
		return r
	}, name)
}
