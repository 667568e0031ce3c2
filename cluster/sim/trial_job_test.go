package sim

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/sim/internal/virtual"
	"github.com/ringmaster/ringmaster/cluster/sim/testdata/trialpb"
)

// The contracts of the job and the speaker; see trial.proto.
var (
	jobAsk    = actors.NewCommand[*trialpb.AskRequest, *trialpb.Nothing]("job", "Ask")
	jobDone   = actors.NewCommand[*trialpb.WorkResult, *trialpb.Nothing]("job", "Done")
	jobFailed = actors.NewCommand[*trialpb.WorkRequest, *trialpb.Nothing]("job", "Failed")
	jobAudit  = actors.NewQuery[*trialpb.Nothing, *trialpb.Job]("job", "Audit")
	jobDouble = actors.NewTask[*trialpb.WorkRequest, *trialpb.WorkResult]("job", "Double")
	results   = actors.NewBucket[*trialpb.WorkResult]("results")

	speakerSay   = actors.NewCommand[*trialpb.SayRequest, *trialpb.Speaker]("speaker", "Say")
	speakerAudit = actors.NewQuery[*trialpb.Nothing, *trialpb.Speaker]("speaker", "Audit")
)

type jobTx = *actors.Tx[*trialpb.Job]

// job is a behavior that starts tasks and handles each result once.
func job(options ...actors.Option) *actors.Behavior {
	return actors.Define("job", append(options,
		actors.On(jobAsk, func(tx jobTx, m *trialpb.AskRequest) (*trialpb.Nothing, error) {
			for range m.GetCount() {
				tx.State.Asked++
				request := &trialpb.WorkRequest{Number: tx.State.GetAsked(), Fail: m.GetFail()}
				jobDouble.Go(tx, request, jobDone, actors.IfFailed(jobFailed, request))
			}
			return nil, nil
		}),
		actors.On(jobDone, func(tx jobTx, m *trialpb.WorkResult) (*trialpb.Nothing, error) {
			if m.GetTwice() != 2*m.GetNumber() {
				tx.State.Faults = append(tx.State.Faults, fmt.Sprintf("twice %d is not %d", m.GetNumber(), m.GetTwice()))
			}
			tx.State.Done++
			takeResult(tx, m)
			return nil, nil
		}),
		actors.On(jobFailed, func(tx jobTx, m *trialpb.WorkRequest) (*trialpb.Nothing, error) {
			tx.State.Failed++
			takeResult(tx, &trialpb.WorkResult{Number: m.GetNumber()})
			return nil, nil
		}),
		actors.Read(jobAudit, func(v actors.View[*trialpb.Job], _ *trialpb.Nothing) (*trialpb.Job, error) {
			return v.State, nil
		}),
		actors.Do(jobDouble, func(_ context.Context, m *trialpb.WorkRequest) (*trialpb.WorkResult, error) {
			if m.GetFail() {
				return nil, errors.New("no luck")
			}
			return &trialpb.WorkResult{Number: m.GetNumber(), Twice: 2 * m.GetNumber()}, nil
		}),
	)...)
}

func takeResult(tx jobTx, m *trialpb.WorkResult) {
	key := actors.OrderedKey(m.GetNumber())
	if results.Has(tx, key) {
		tx.State.Faults = append(tx.State.Faults, fmt.Sprintf("the result of task %d came twice", m.GetNumber()))
	}
	results.Put(tx, key, m)
}

// speaker is a behavior that emits events, also in turns that are discarded.
func speaker() *actors.Behavior {
	type speakerTx = *actors.Tx[*trialpb.Speaker]
	return actors.Define("speaker",
		actors.On(speakerSay, func(tx speakerTx, m *trialpb.SayRequest) (*trialpb.Speaker, error) {
			for range m.GetCount() {
				tx.State.Said++
				tx.Emit(&trialpb.Said{Text: m.GetText(), Number: tx.State.GetSaid()})
			}
			switch m.GetThen() {
			case "reject":
				return nil, actors.Reject("silent", "nobody said that")
			case "fail":
				return nil, errors.New("nobody said that")
			}
			return tx.State, nil
		}),
		actors.Read(speakerAudit, func(v actors.View[*trialpb.Speaker], _ *trialpb.Nothing) (*trialpb.Speaker, error) {
			return v.State, nil
		}),
	)
}

// working is a client that starts tasks and emits events.
func working(c *Client) {
	for c.Running() {
		// The history has it, whatever comes of it.
		if c.rng.IntN(2) == 0 {
			_, _ = jobAsk.Call(c.Context(), c, c.Pick("job", 6).Key,
				&trialpb.AskRequest{Count: uint32(c.rng.IntN(4)), Fail: c.rng.IntN(4) == 0})
		} else {
			then := []string{"", "", "", "reject", "fail"}[c.rng.IntN(5)]
			_, _ = speakerSay.Call(c.Context(), c, c.Pick("speaker", 6).Key,
				&trialpb.SayRequest{Text: word(c.rng), Count: uint32(c.rng.IntN(4)), Then: then})
		}
		c.Think()
	}
}

// listening is a client that watches events, one partition after the other.
func listening(watchers []*Watcher) func(c *Client) {
	return func(c *Client) {
		for c.Running() {
			wait := virtual.Between(c.rng, 0, 2*time.Second)
			watchers[c.rng.IntN(len(watchers))].Next(c, wait)
		}
	}
}

// jobsEnded asks every job at the end whether each of its tasks ended once.
func jobsEnded(w *World) func(c *Client) error {
	return func(c *Client) error {
		for _, key := range w.actorsOf("job") {
			s, err := jobAudit.Call(c.Context(), c, key, &trialpb.Nothing{})
			switch {
			case err != nil:
				return fmt.Errorf("job %s: %w", key, err)
			case len(s.GetFaults()) > 0:
				return fmt.Errorf("job %s reports: %v", key, s.GetFaults())
			case s.GetAsked() != s.GetDone()+s.GetFailed():
				return fmt.Errorf("job %s started %d tasks; %d succeeded, %d failed", key, s.GetAsked(), s.GetDone(), s.GetFailed())
			}
		}
		return nil
	}
}
