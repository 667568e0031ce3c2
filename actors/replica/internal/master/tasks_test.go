package master

import (
	"context"
	"errors"
	"testing"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/internal/library"
	"github.com/ringmaster/ringmaster/actors/replica/internal/guard"
	"github.com/ringmaster/ringmaster/actors/replica/turns"
	"github.com/ringmaster/ringmaster/examples/counter/counterpb"
	"github.com/ringmaster/ringmaster/internal/protocol"
)

// holdTaskLoad starts a load of tasks, and returns the function that lets it finish.
func (f *fixture) holdTaskLoad() (finish func()) {
	var reads []func()
	f.env.Cfg.Background = func(read func()) { reads = append(reads, read) }
	pt := f.state.PartitionAt(1)
	pt.Base.LastWork = 1
	f.tasks.Load(pt)
	f.ticks(1)
	f.env.Cfg.Background = nil
	return func() {
		for _, read := range reads {
			read()
		}
		f.ticks(1)
	}
}

func TestErasureRunsAgainOnceTasksAreLoaded(t *testing.T) {
	f := newLevel5Fixture(t)
	runs := 0
	erase := actors.NewCommand[*counterpb.AddRequest, *counterpb.Count]("counter", "Forget")
	slow := actors.NewCommand[*counterpb.AddRequest, *counterpb.Count]("counter", "Slow")
	takenEarly := 0
	f.env.Cfg.Behaviors["counter"] = counter(
		actors.On(slow, func(*actors.Tx[*counterpb.Counter], *counterpb.AddRequest) (*counterpb.Count, error) {
			if runs == 1 { // as a tick does while a worker runs this turn
				run := f.active.pool.Running()[0].running
				f.runner.takeFinished(run)
				takenEarly = run.taken
			}
			return &counterpb.Count{}, nil
		}),
		actors.On(erase, func(tx *actors.Tx[*counterpb.Counter], _ *counterpb.AddRequest) (*counterpb.Count, error) {
			runs++
			tx.Erase()
			return &counterpb.Count{Value: tx.State.GetValue()}, nil
		}))
	finish := f.holdTaskLoad()
	f.send(command("a", "Add", 0, 0)) // the later turns form one batch behind this one
	before := f.send(command("a", "Add", 1, 0))
	erased := f.send(command("a", "Forget", 0, 0))
	f.send(command("a", "Slow", 0, 0))
	after := f.call(command("a", "Add", 10, 0))
	other := f.call(command("b", "Add", 2, 0))
	values := func() [5]int64 {
		return [...]int64{before.value(), erased.value(), after.value(), other.value(), int64(runs)}
	}
	wantExactly(t, "replies and runs during the load", values(), [...]int64{1, -1, -1, 2, 1})
	wantExactly(t, "results taken while the batch ran", takenEarly, 1)
	finish()
	wantExactly(t, "afterwards", values(), [...]int64{1, 1, 10, 2, 2})
}

func TestWhichEffectsNeedLoadedTasks(t *testing.T) {
	c := newGuardCell(t, guard.Command)
	c.holdTaskLoad()
	erased := actors.Effects{Erased: true}
	for name, test := range map[string]struct {
		done turns.Turn
		want bool
	}{
		"a cancellation": {turns.Turn{Effects: actors.Effects{Canceled: make([]actors.CanceledTask, 1)}}, true},
		"a stop":         {turns.Turn{Effects: actors.Effects{Stopped: make([]library.StoppedTask, 1)}}, true},
		"an erasure":     {turns.Turn{Effects: erased}, true},
		"a deletion":     {turns.Turn{Effects: actors.Effects{Deleted: true}}, false},
		"a failure":      {turns.Turn{Effects: erased, Err: errors.New("failed")}, false},
		"a panic":        {turns.Turn{Effects: erased, Panic: &turns.Panic{}}, false},
	} {
		wantExactly(t, name, c.runner.mayCancelUnloaded(c.act, &test.done), test.want)
	}
}

func TestOnlyAWatchOfAKindWithTasksWaitsForThem(t *testing.T) {
	echo := func(_ context.Context, m *counterpb.Count) (*counterpb.Count, error) { return m, nil }
	withTasks := counter(actors.Do(actors.NewTask[*counterpb.Count, *counterpb.Count]("counter", "Echo"), echo))
	for name, test := range map[string]struct {
		class    guard.Class
		method   string
		behavior *actors.Behavior
		want     bool
	}{
		"a watch":              {guard.Send, protocol.WatchMethod, withTasks, true},
		"a kind without tasks": {guard.Send, protocol.WatchMethod, counter(), false},
		"another send":         {guard.Send, "Add", withTasks, false},
		"a command":            {guard.Command, protocol.WatchMethod, withTasks, false},
	} {
		c := newGuardCell(t, test.class)
		c.holdTaskLoad()
		c.act.Behavior = test.behavior
		c.turn.Method, _ = test.behavior.Method(test.method)
		wantExactly(t, name, c.runner.awaitsTasks(c.act), test.want)
	}
}
