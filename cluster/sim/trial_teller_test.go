package sim

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/internal/verify/committed"
	"github.com/ringmaster/ringmaster/cluster/sim/testdata/trialpb"
)

// The contract of the teller; see trial.proto.
var (
	tellerBegin  = actors.NewCommand[*trialpb.Story, *trialpb.Nothing]("teller", "Begin")
	tellerStop   = actors.NewCommand[*trialpb.Story, *trialpb.Nothing]("teller", "Stop")
	tellerCalled = actors.NewCommand[*trialpb.Part, *trialpb.Nothing]("teller", "Called")
	tellerAudit  = actors.NewQuery[*trialpb.Nothing, *trialpb.Teller]("teller", "Audit")
	tellerPart   = actors.NewInternalCommand[*trialpb.Part, *trialpb.Nothing]("teller", "Part")
	tellerDone   = actors.NewInternalCommand[*trialpb.Part, *trialpb.Nothing]("teller", "Done")
	tellerFailed = actors.NewInternalCommand[*trialpb.Part, *trialpb.Nothing]("teller", "Failed")
	tellerTell   = actors.NewTask[*trialpb.Story, *trialpb.Part]("teller", "Tell")
)

// tellerPolicy has a timeout above the longest delay with which a simulation starts an attempt.
var tellerPolicy = actors.TaskPolicy{
	MaxAttempts: 3, Backoff: time.Second, MaxBackoff: 3 * time.Second, Timeout: 15 * time.Second, Concurrency: 6,
}

type tellerTx = *actors.Tx[*trialpb.Teller]

// teller is a behavior whose tasks report, fail, resume and are canceled. Its handlers check what
// arrives, and its task checks how it is run.
func teller() *actors.Behavior {
	runs := &tellerRuns{running: map[actors.Directory]int{}, started: map[tellerAttempt]bool{}}
	return actors.Define("teller",
		actors.On(tellerBegin, beginStory), actors.On(tellerPart, takePart),
		actors.On(tellerDone, endStory), actors.On(tellerFailed, endStory),
		actors.On(tellerStop, func(tx tellerTx, m *trialpb.Story) (*trialpb.Nothing, error) {
			tellerTell.Cancel(tx, m.GetLabel())
			delete(tx.State.GetOpen(), m.GetLabel())
			return nil, nil
		}),
		actors.On(tellerCalled, func(tx tellerTx, m *trialpb.Part) (*trialpb.Nothing, error) {
			if s := tx.State.GetOpen()[m.GetLabel()]; s.GetNumber() == m.GetStory() {
				s.Called = true
			}
			return nil, nil
		}),
		actors.Read(tellerAudit, func(v actors.View[*trialpb.Teller], _ *trialpb.Nothing) (*trialpb.Teller, error) {
			return v.State, nil
		}),
		actors.DoWith(tellerTell, tellerPolicy, runs.tell),
	)
}

func beginStory(tx tellerTx, m *trialpb.Story) (*trialpb.Nothing, error) {
	if tx.State.Open == nil {
		tx.State.Open = map[string]*trialpb.Story{}
	}
	tx.State.Started++
	m.Number = tx.State.GetStarted()
	tx.State.Open[m.GetLabel()] = m
	tellerTell.Go(tx, m, tellerDone, actors.Labeled(m.GetLabel()), actors.OnProgress(tellerPart),
		actors.IfFailed(tellerFailed, &trialpb.Part{Label: m.GetLabel(), Story: m.GetNumber()}))
	return nil, nil
}

func tellerFault(tx tellerTx, format string, args ...any) {
	tx.State.Faults = append(tx.State.Faults, fmt.Sprintf(format, args...))
}

// storyOf returns the open story that a task's turn is about, or nil.
func storyOf(tx tellerTx, m *trialpb.Part) *trialpb.Story {
	s := tx.State.GetOpen()[m.GetLabel()]
	task := tx.Task()
	if s.GetNumber() != m.GetStory() {
		tellerFault(tx, "story %d continues after it has ended or was canceled", m.GetStory())
		return nil
	}
	if task.Label != s.GetLabel() || task.Attempt < max(int(s.GetAttempt()), 1) || (s.GetId() != "" && s.GetId() != task.ID) {
		tellerFault(tx, "story %d was at attempt %d of task %s, and continues with %+v", s.GetNumber(), s.GetAttempt(), s.GetId(), task)
	}
	s.Attempt, s.Id = uint32(task.Attempt), task.ID
	return s
}

func takePart(tx tellerTx, m *trialpb.Part) (*trialpb.Nothing, error) {
	switch m.GetRefuse() {
	case "reject":
		return nil, actors.Reject("unwanted", "not this part")
	case "fail":
		return nil, errors.New("not this part")
	}
	if s := storyOf(tx, m); s != nil {
		s.Told++
		if m.GetNumber() != s.GetTold() {
			tellerFault(tx, "part %d of story %d arrives in place %d", m.GetNumber(), s.GetNumber(), s.GetTold())
		}
	}
	return nil, nil
}

func endStory(tx tellerTx, m *trialpb.Part) (*trialpb.Nothing, error) {
	s := storyOf(tx, m)
	if s == nil {
		return nil, nil
	}
	delete(tx.State.GetOpen(), s.GetLabel())
	switch f := tx.Failure(); {
	case f == nil && (s.GetTold() != s.GetParts() || s.GetCalls() != s.GetCalled()):
		tellerFault(tx, "story %d ends after %d of %d parts; called: %v", s.GetNumber(), s.GetTold(), s.GetParts(), s.GetCalled())
	case f != nil && f.GetMessage() != "permanent" && tx.Task().Attempt < tellerPolicy.MaxAttempts:
		tellerFault(tx, "story %d fails in attempt %d: %s", s.GetNumber(), tx.Task().Attempt, f.GetMessage())
	case f != nil && !slices.Contains([]string{actors.FailureError, actors.FailurePanic, actors.FailureTimeout}, f.GetCode()):
		tellerFault(tx, "story %d fails with the code %q", s.GetNumber(), f.GetCode())
	}
	return nil, nil
}

// tellerRuns watches the attempts of all nodes.
type tellerRuns struct {
	// running counts by client, of which each life of a node has one.
	running map[actors.Directory]int
	started map[tellerAttempt]bool
}

// tellerAttempt identifies an attempt. It includes the run, because a failing Config runs many times.
type tellerAttempt struct {
	run    *clientEnv
	task   string
	number int
}

func (r *tellerRuns) tell(ctx context.Context, s *trialpb.Story) (*trialpb.Part, error) {
	task := actors.RunningTask(ctx)
	env := task.Client.(*taskClient).env
	journal, this := env.journal, tellerAttempt{env, task.ID, task.Attempt}
	r.running[task.Client]++
	if r.running[task.Client] > tellerPolicy.Concurrency {
		journal.Violate("a task's concurrency is limited", "a node runs %d attempts", r.running[task.Client])
	}
	defer func() { r.running[task.Client]-- }()
	if r.started[this] {
		journal.Violate("an attempt runs once", "attempt %d of story %d of %s starts again", task.Attempt, s.GetNumber(), task.Actor)
	}
	r.started[this] = true

	part := &trialpb.Part{Label: s.GetLabel(), Story: s.GetNumber()}
	if _, err := actors.LastReport(ctx, part); err != nil {
		return nil, err
	}
	if s.GetCalls() {
		call := &trialpb.Part{Label: s.GetLabel(), Story: s.GetNumber()}
		if _, err := tellerCalled.Call(ctx, task.Client, task.Actor.Key, call, actors.Idempotent(task.ID)); err != nil {
			return nil, err
		}
	}
	for part.GetNumber() < s.GetParts() {
		if err := Sleep(ctx, time.Duration(s.GetMillis())*time.Millisecond); err != nil {
			return nil, err
		}
		refuse := map[uint32]string{1: "reject", 3: "fail"}[part.GetNumber()]
		if refuse != "" && actors.Report(ctx, &trialpb.Part{Refuse: refuse}) == nil {
			journal.Violate("a task learns that its report was refused", "story %d of %s: %s", s.GetNumber(), task.Actor, refuse)
		}
		part.Number++
		if err := actors.Report(ctx, part); err != nil {
			return nil, err
		}
		if task.Attempt <= int(s.GetFailing()) {
			return nil, failStory(ctx, s.GetHow())
		}
	}
	return part, nil
}

func failStory(ctx context.Context, how string) error {
	switch how {
	case "permanent":
		return actors.Permanent(errors.New(how))
	case "panic":
		panic(how)
	case "hang":
		return Sleep(ctx, time.Hour)
	}
	return errors.New(how)
}

// telling is a client that begins, replaces and cancels stories.
func telling(c *Client) {
	for ; c.Running(); c.Sleep(time.Duration(c.rng.IntN(3000)) * time.Millisecond) {
		// The history records the outcomes.
		key := c.Pick("teller", 6).Key
		s := &trialpb.Story{Label: word(c.rng)}
		if c.rng.IntN(5) == 0 {
			_, _ = tellerStop.Call(c.Context(), c, key, s)
			continue
		}
		s.Parts = uint32(c.rng.IntN(7))
		s.Millis = uint32(c.rng.IntN(3) * c.rng.IntN(400))
		s.Calls = c.rng.IntN(3) == 0
		if c.rng.IntN(2) == 0 {
			s.Failing = uint32(1 + c.rng.IntN(4))
			s.How = []string{"error", "error", "error", "permanent", "panic", "hang"}[c.rng.IntN(6)]
		}
		_, _ = tellerBegin.Call(c.Context(), c, key, s)
		if c.rng.IntN(5) == 0 { // the cancellation races with the first report or the result
			c.Sleep(time.Duration(c.rng.IntN(300)) * time.Millisecond)
			_, _ = tellerStop.Call(c.Context(), c, key, s)
		}
	}
}

// storiesEnded asks every teller at the end whether its stories arrived as they should.
func storiesEnded(w *World) func(c *Client) error {
	return func(c *Client) error {
		for _, key := range w.actorsOf("teller") {
			s, err := tellerAudit.Call(c.Context(), c, key, &trialpb.Nothing{})
			switch {
			case err != nil:
				return fmt.Errorf("teller %s: %w", key, err)
			case len(s.GetFaults()) > 0:
				return fmt.Errorf("teller %s reports: %v", key, s.GetFaults())
			case len(s.GetOpen()) > 0:
				return fmt.Errorf("teller %s has stories without an end: %v", key, s.GetOpen())
			}
		}
		return nil
	}
}

func attemptsTrial() trial {
	return trial{
		name: "attempts", behaviors: func() []*actors.Behavior { return []*actors.Behavior{teller()} },
		clients: []func(c *Client){telling}, finally: finals{"stories end": storiesEnded},
		states: []string{committed.ProbeRestarted, committed.ProbeResumed, committed.ProbeRetriedLater}, points: []string{"replica.work"},
	}
}
