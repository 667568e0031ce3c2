package explore

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"

	"github.com/cespare/xxhash/v2"
	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
)

// This file makes up the results and reports of tasks, so that simulations and chaos runs
// have no effects outside.

// KnownTask is what the caller knows about a task besides [actors.RunningTask].
type KnownTask struct {
	// Step is set for a step of a workflow. Retry distinguishes the retries of one step.
	Step  bool
	Retry int
	// Progress is the command that takes the task's reports, or nil.
	Progress *actors.Method
}

// TaskFailure is the message of a task's random failure.
const TaskFailure = "random failure of the simulation"

var errRandom = errors.New(TaskFailure)

// reportsMax limits the reports of one attempt.
const reportsMax = 3

// PretendTask stands in for one attempt of a task. About one task in eight fails for good. Equal requests
// have equal results, unless the task has retries: then one attempt in eight fails, too.
func PretendTask(ctx context.Context, w *actors.WorkMethod, payload []byte, known KnownTask) ([]byte, error) {
	seed := xxhash.Sum64(payload)
	task := actors.RunningTask(ctx)
	retries := w.Policy.MaxAttempts > 1 || w.Policy.MaxAttempts == actors.UnlimitedAttempts
	if known.Step { // a compensation is retried until it succeeds
		seed += xxhash.Sum64String(fmt.Sprint(task.Actor, task.Label, task.Attempt, known.Retry))
	} else if retries {
		seed = xxhash.Sum64String(task.ID) + uint64(task.Attempt)
	}
	r := rand.New(rand.NewPCG(seed, xxhash.Sum64String(w.Name)))
	if m := known.Progress; m != nil {
		for range r.IntN(reportsMax + 1) {
			if report := m.Request.New().Interface(); proto.Unmarshal(RandomMessage(r, m.Request), report) == nil {
				_ = actors.Report(ctx, report) // the actor may reject a random report
			}
		}
	}
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	switch n := r.IntN(8); {
	case n == 0:
		return nil, actors.Permanent(errRandom) // or the command of IfFailed would almost never run
	case n == 1 && retries:
		return nil, errRandom
	}
	return RandomMessage(r, w.Result), nil
}
