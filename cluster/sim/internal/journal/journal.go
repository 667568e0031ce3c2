// Package journal records what happens in a simulation: log lines, faults, critical states and
// violated guarantees. Recording draws no random numbers and schedules nothing, so it never
// changes a run.
package journal

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/internal/verify/causes"
)

// Journal is the record of one run.
type Journal struct {
	// Violations describes the first violations, and Violated names their guarantees.
	Violations, Violated []string
	// Culprit is the subject of the first violation.
	Culprit *Culprit
	// Probes counts how often each critical state was reached.
	Probes map[string]int
	// Faults are the injected faults, in order.
	Faults []Fault

	now   func() time.Duration
	trace func(line string)
	// lines is a ring buffer of the newest log lines.
	lines     []Line
	linesNext int
}

// New returns a Journal that reads the virtual time from now. If trace is not nil, it receives
// every log line.
func New(now func() time.Duration, trace func(line string)) *Journal {
	return &Journal{now: now, trace: trace, Probes: map[string]int{}}
}

// Culprit is what the first violation of a run is about.
type Culprit struct {
	// At is when the mistake happened, which may be long before a check finds it.
	At time.Duration
	// Actors are those that the failed check looked at; none: unknown.
	Actors []actors.ActorID
	// Named are those that the error of a check or step names with scenario.Involving.
	Named []actors.ActorID
	// Text is the violation without its guarantee.
	Text string
	// Check is the user's check that failed, Step the step of a workload. Both may be nil.
	Check, Step *Check
}

// Check is one run of a user's check or step: the index of its client, and when it began.
type Check struct {
	Client int
	Since  int64
}

// Fault is one injected fault. Its Name is empty if another fault caused it.
type Fault struct {
	At                time.Duration
	Name, Class, What string
}

// Injected records a fault.
func (j *Journal) Injected(name, class, what string) {
	j.Log("fault %s: %s", cmp.Or(name, class), what)
	j.Faults = append(j.Faults, Fault{At: j.now(), Name: name, Class: class, What: what})
}

// Line is one line of the log.
type Line struct {
	At time.Duration
	// Partition is the partition that the line is about, or Everybody, or Details.
	Partition uint64
	Text      string
}

const (
	// Everybody marks a line about the whole cluster.
	Everybody uint64 = math.MaxUint64
	// Details marks a line that timelines omit.
	Details uint64 = math.MaxUint64 - 1
	// ViolationPrefix starts the line of a violation.
	ViolationPrefix = "VIOLATION"
	// JumpPrefix starts the line of a jump of all clocks.
	JumpPrefix = "all clocks advance by"
	// linesMax limits the log of a run.
	linesMax = 5000
)

// String returns the line with its time.
func (l Line) String() string { return fmt.Sprintf("%12.6f %s", l.At.Seconds(), l.Text) }

// Text returns the lines with their times.
func Text(lines []Line) []string {
	text := make([]string, len(lines))
	for i, l := range lines {
		text[i] = l.String()
	}
	return text
}

// Log adds a line to the log of the run.
func (j *Journal) Log(format string, args ...any) { j.LogOf(Everybody, format, args...) }

// LogOf adds a line about one partition, or a detail.
func (j *Journal) LogOf(partition uint64, format string, args ...any) {
	l := Line{At: j.now(), Partition: partition, Text: fmt.Sprintf(format, args...)}
	if len(j.lines) < linesMax {
		j.lines = append(j.lines, l)
	} else {
		j.lines[j.linesNext%linesMax] = l
	}
	j.linesNext++
	if j.trace != nil {
		j.trace(l.String())
	}
}

// Lines returns the log, oldest line first.
func (j *Journal) Lines() []Line {
	first := j.linesNext % len(j.lines)
	if j.linesNext <= linesMax {
		first = 0
	}
	return slices.Concat(j.lines[first:], j.lines[:first])
}

// violationsMax limits the violations of a run that fails everywhere.
const violationsMax = 50

// Violate records a violation of a guarantee.
func (j *Journal) Violate(guarantee, format string, args ...any) {
	line := causes.Wrap(guarantee + ": " + fmt.Sprintf(format, args...))
	if len(j.Violations) == 0 {
		j.Blame(Culprit{At: j.now()})
		j.Culprit.Text = fmt.Sprintf(format, args...)
	}
	j.Log(ViolationPrefix+" %s", line)
	if !slices.Contains(j.Violated, guarantee) {
		j.Violated = append(j.Violated, guarantee)
	}
	if len(j.Violations) < violationsMax {
		j.Violations = append(j.Violations, fmt.Sprintf("at %v: %s", j.now(), line))
	}
}

// Probe counts that a state was reached.
func (j *Journal) Probe(state string) { j.Probes[state]++ }

// Blame names the subject of the next violation, if that is the first.
func (j *Journal) Blame(c Culprit) {
	if j.Culprit == nil {
		j.Culprit = &c
	}
}
