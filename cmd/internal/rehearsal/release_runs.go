package rehearsal

import (
	"fmt"
	"slices"
	"sync"
)

// RunCounts counts the open runs of the program's workflows.
type RunCounts struct {
	Open int `json:"open"`
	// Parking counts those that the program would park.
	Parking int `json:"would_park"`
	// The other runs that were parked in the backup would stay so, or resume.
	StayParked int `json:"would_stay_parked"`
	Resuming   int `json:"would_resume"`
	// Skipped counts the runs whose replay failed or could not start.
	Skipped int `json:"not_replayed"`
}

// runCheck replays the open runs, and groups their problems by step.
type runCheck struct {
	rehearsal *Rehearsal

	mu     sync.Mutex
	counts RunCounts
	groups map[runGroupKey]*runGroup
}

type runGroupKey struct {
	kind  string
	cause replayCause
}

type runGroup struct {
	finding
	steps replayPattern
}

var (
	replayFails = Problem{Check: "workflow", Subject: "turn", Severity: Breaks, Text: "The next turn of these runs fails."}
	replayHangs = Problem{
		Check: "workflow", Subject: "hang", Severity: Breaks,
		Text: "The function neither returns nor waits for a step.", Advice: "Look for an endless loop, or a call that blocks.",
	}
)

// read returns the run that an actor is, or nil.
func (c *runCheck) read(a *Actor) *storedRun {
	run, err := readRun(a)
	if err == nil {
		return run
	}
	if a.Activation != nil { // else it is reported already
		a.Report(replayFails, err.Error())
	}
	return nil
}

func (c *runCheck) replay(a *Actor, run *storedRun) {
	if run == nil || !run.Open() {
		return
	}
	c.mu.Lock()
	c.counts.Open, c.counts.Skipped = c.counts.Open+1, c.counts.Skipped+1
	c.mu.Unlock()
	if a.Activation == nil {
		return
	}
	var parked *replayProblem
	var err error
	if panicked := a.limitWith(run.replayTime, replayHangs, func() { parked, err = c.rehearsal.replay(run) }); panicked != nil {
		err = fmt.Errorf("panic: %v", panicked)
	}
	if err != nil {
		a.Report(replayFails, err.Error())
		return
	}
	problems := c.rehearsal.laterProblems(run)
	c.mu.Lock()
	defer c.mu.Unlock()
	c.counts.Skipped--
	switch {
	case parked != nil && run.Parked():
		c.counts.StayParked++
	case parked != nil:
		c.counts.Parking++
	case run.Parked():
		c.counts.Resuming++
	}
	if parked != nil {
		problems = append(problems, parked)
	}
	c.record(a, problems)
}

// record counts a run once in the group of each problem. The caller holds the lock.
func (c *runCheck) record(a *Actor, problems []*replayProblem) {
	var counted []*runGroup
	for _, p := range problems {
		key := runGroupKey{a.ID.Kind, p.Group()}
		if c.groups[key] == nil && len(c.groups) >= findingsMax {
			key.cause = p.replayCause // the names seem to start with data
		}
		if c.groups[key] == nil {
			c.groups[key] = &runGroup{}
		}
		g := c.groups[key]
		g.steps.Add(p.Step)
		if !slices.Contains(counted, g) {
			counted = append(counted, g)
			g.add(Example{Key: a.ID.Key, Detail: p.Detail})
		}
	}
}

// changed returns the workflows whose function the release changes without a version, sorted.
func (c *runCheck) changed() (kinds []string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for key := range c.groups {
		if key.cause.Mismatch && !key.cause.Existing {
			kinds = append(kinds, key.kind)
		}
	}
	slices.Sort(kinds)
	return slices.Compact(kinds)
}

func (c *runCheck) finish(report *Report) {
	c.mu.Lock()
	defer c.mu.Unlock()
	report.Workflows = c.counts
	for key, g := range c.groups {
		step := g.steps.String()
		f := g.Finding
		f.Problem = Problem{
			Check: "workflow", Kind: key.kind, Subject: step, Severity: Breaks, Text: key.cause.Text(step), Advice: key.cause.Advice,
		}.existingIf(key.cause.Existing)
		report.Add(f)
	}
}
