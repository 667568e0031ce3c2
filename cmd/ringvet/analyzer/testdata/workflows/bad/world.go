// Package bad has workflows that cannot be replayed.
package bad

import (
	"context"
	crand "crypto/rand"
	"math/rand"
	"net/http"
	"os"
	"sync"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/workflow"
	"github.com/ringmaster/ringmaster/cmd/ringvet/analyzer/testdata/workflows/steps"
)

var orders int

func world(r *workflow.Run, client actors.Client, done chan int, lock *sync.Mutex) {
	ctx := context.Background()
	_ = steps.Stamp()                                // want `time.Now in a workflow, by steps.Stamp \(steps.go:\d+\): every replay sees another time; use r.Now\(\) \(docs/guides/turn-rules.md#clock\)`
	_ = time.NewTimer(1)                             // want `time.NewTimer in a workflow: .*use r.Sleep or r.Timer .*#timers`
	_ = rand.Int()                                   // want `rand.Int in a workflow: .*use r.Rand\(\).*#randomness`
	_ = crand.Text()                                 // want `rand.Text in a workflow`
	_ = os.Getenv("LIMIT")                           // want `os.Getenv in a workflow: .*workflow.Task .*#network-and-files`
	_, _ = http.Get("http://example.com")            // want `http.Get in a workflow`
	_, _ = steps.Reserve.Call(ctx, client, "x", nil) // want `actors.Command.Call in a workflow: .*use workflow.Call, .*#calls`
	_, _ = steps.Decide.Call(ctx, client, "x", nil)  // want `Call in a workflow`
	_, _ = steps.Order.Start(ctx, client, "x", nil)  // want `workflow.Workflow.Start in a workflow: .*workflow.Child`
	_ = actors.RunningTask(ctx)                      // want `actors.RunningTask in a workflow: .*#task-context`
	orders++                                         // want `a change of orders in a workflow: every replay repeats the change, .*#shared-variables`
	go steps.Send(r, "x")                            // want `a go statement in a workflow: .*workflow.All.*#goroutines`
	<-done                                           // want `a receive from a channel in a workflow: .*r.Sleep.*#waiting`
	lock.Lock()                                      // want `sync.Mutex.Lock in a workflow`
	orders++                                         //ringmaster:allow it counts replays
	_ = steps.Late(r)
	select {} // want `a select in a workflow`
}

type shop struct{ sold int }

func (s *shop) run(r *workflow.Run, in steps.Text) (steps.Text, error) {
	s.sold++ // want `a change of s in a workflow`
	return in, nil
}

func (s *shop) define() *actors.Behavior {
	runs := 0
	return workflow.Define(steps.Order, s.run, workflow.KeepVersion(2, func(r *workflow.Run, in steps.Text) (steps.Text, error) {
		runs++ // want `a change of runs in a workflow`
		return in, nil
	}))
}

// A future exists only in a workflow, and so does a struct with a run.
func await(f *workflow.Future[steps.Text]) {
	orders++ // want `a change of orders in a workflow`
}

type saga struct{ r *workflow.Run }

func (s saga) count() {
	orders++ // want `a change of orders in a workflow`
}

// A turn must not wait for a run either.
func starts(tx actors.Turn, client actors.Client, ids map[string]bool) {
	_, _ = steps.Order.Execute(context.Background(), client, "x", nil) // want `workflow.Workflow.Execute in a turn: .*turn-rules.md#calls`
	for id := range ids {                                              // want `a loop over a map that calls Workflow.Send in a turn`
		steps.Order.Send(tx, id, nil)
	}
}
