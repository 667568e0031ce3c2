package sim

import (
	"context"
	"errors"
	"slices"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/examples/counter/counterpb"
)

func TestTimersSetAgainForTheSameTime(t *testing.T) { testStage(t, stageAgendas) }

func TestLongQueuesOfSlowTurns(t *testing.T) { testStage(t, stageQueues) }

func TestRollbackOfVersions(t *testing.T) { testStage(t, stageRollback) }

func testStage(t *testing.T, stage func(seed uint64) (Config, func(w *World))) {
	t.Helper()
	for _, seed := range seeds(t, 4) {
		cfg, body := stage(seed)
		cfg.SeparateLogs = seed%2 == 0
		Test(t, cfg, body)
	}
}

// A timer, a send and a task result whose handlers always fail stay until the cluster has reported
// them and the operator has discarded them.
func TestFailingWorkIsReportedAndDiscarded(t *testing.T) {
	type request = *counterpb.AddRequest
	start := actors.NewCommand[request, request]("flop", "Start")
	fail := actors.NewCommand[request, request]("flop", "Fail")
	task := actors.NewTask[request, request]("flop", "Echo")
	flop := actors.Define("flop",
		actors.On(start, func(tx countTx, m request) (request, error) {
			fail.Schedule(tx, m, actors.In(time.Second))
			fail.Send(tx, "other", m)
			task.Go(tx, m, fail)
			return m, nil
		}),
		actors.On(fail, func(countTx, request) (request, error) { return nil, errors.New("broken") }),
		actors.Do(task, func(_ context.Context, m request) (request, error) { return m, nil }),
	)
	r := Test(t, Config{Behaviors: []*actors.Behavior{flop}}, func(w *World) {
		c := w.Client()
		if _, err := start.Call(c.Context(), c, "a", &counterpb.AddRequest{}); err != nil {
			w.Fail("%v", err)
		}
	})
	if n := r.Probes[probeDiscarded]; n != 3 {
		t.Errorf("the operator discarded %d pieces of work, want 3", n)
	}
}

func TestOnlyUnhandledSendsNeedAnOperator(t *testing.T) {
	type request = *counterpb.AddRequest
	command := func(name string) actors.Command[request, request] {
		return actors.NewCommand[request, request]("flop", name)
	}
	start := command("Start")
	handled := command("Handled")
	unhandled := command("Unhandled")
	undo := command("Undo")
	fail := func(countTx, request) (request, error) { return nil, errors.New("broken") }
	flop := actors.Define("flop",
		actors.On(start, func(tx countTx, m request) (request, error) {
			handled.Send(tx, "b", m, actors.IfRejected(undo, m))
			unhandled.Send(tx, "c", m)
			return m, nil
		}),
		actors.On(handled, fail), actors.On(unhandled, fail),
		actors.On(undo, func(_ countTx, m request) (request, error) { return m, nil }),
	)
	r := Test(t, Config{Behaviors: []*actors.Behavior{flop}}, func(w *World) {
		c := w.Client()
		if _, err := start.Call(c.Context(), c, "a/1", &counterpb.AddRequest{}); err != nil {
			w.Fail("%v", err)
		}
	})
	var failing []string
	for _, w := range r.Coverage.WarningDetails {
		if w.Code == "failing_work" {
			failing = append(failing, w.Handler)
		}
	}
	if !slices.Equal(failing, []string{"Unhandled"}) {
		t.Errorf("%v need an operator, want only Unhandled", failing)
	}
}
