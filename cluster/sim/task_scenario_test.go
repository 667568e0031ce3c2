package sim

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/internal/verify/committed"
	"github.com/ringmaster/ringmaster/cluster/sim/testdata/trialpb"
	"github.com/ringmaster/ringmaster/internal/dev/testkit"
)

// stageHandover restarts all nodes one by one, and then adds one, which splits the groups and moves
// replicas. Nothing crashes, so no task may start twice.
func stageHandover(seed uint64) (Config, func(w *World)) {
	return Config{Seed: seed, Partitions: 6, Behaviors: []*actors.Behavior{teller()}}, func(w *World) {
		w.Finally("stories end", storiesEnded(w))
		w.Sleep(3 * time.Second)
		busy := true
		w.Go(func(c *Client) {
			c.Typical()
			for n := 0; busy; n++ {
				story := &trialpb.Story{Label: fmt.Sprint(n), Parts: 5, Millis: 800, Calls: n%2 == 0}
				_, _ = tellerBegin.Call(c.Context(), c, c.Pick("teller", 12).Key, story) // the history records the outcome
				c.Sleep(500 * time.Millisecond)
			}
		})
		for i := range w.Nodes() {
			w.Sleep(5 * time.Second)
			for w.Retire(i); w.Running(i); {
				w.Sleep(100 * time.Millisecond)
			}
			w.Start(i)
		}
		w.Sleep(5 * time.Second)
		w.AddNode()
		awaitSplit(w, false)
		w.AwaitPlaced(time.Minute)
		busy = false
		w.Settle()
		if n := w.journal.Probes[committed.ProbeRestarted]; n > 0 {
			w.Fail("%d tasks started again, although no node crashed", n)
		}
	}
}

func TestTasksFinishAcrossPlannedTransfers(t *testing.T) {
	testkit.Slow(t)
	probes := map[string]int{}
	for _, seed := range seeds(t, 3) {
		cfg, body := stageHandover(seed)
		addUp(probes, Test(t, cfg, body).Probes)
	}
	for _, state := range []string{"a task's result came from another node", "a task's report came from another node"} {
		if probes[state] == 0 {
			t.Errorf("no seed reached the state %q", state)
		}
	}
}

// stageDistantAttempt lets an attempt report over slow links to another node's master. Polls then cross
// its reports, which it sends again, and the copies arrive after the commit.
func stageDistantAttempt(seed uint64) (Config, func(w *World)) {
	return Config{Seed: seed, Partitions: 1, Behaviors: []*actors.Behavior{teller()}}, func(w *World) {
		w.Finally("stories end", storiesEnded(w))
		w.Sleep(3 * time.Second)
		c := w.Client()
		old := w.MasterOf(1)
		c.Typical()
		for _, label := range []string{"a", "b", "c"} {
			// The history records the outcome.
			_, _ = tellerBegin.Call(c.Context(), c, "far", &trialpb.Story{Label: label, Parts: 10, Millis: 300})
		}
		w.Retire(old)
		w.Sleep(time.Second)
		for _, other := range []int{(old + 1) % 3, (old + 2) % 3} {
			w.SlowLink(old, other, 200*time.Millisecond)
		}
		for w.Running(old) {
			w.Sleep(100 * time.Millisecond)
		}
		w.Start(old)
	}
}

// stageQueuedCancel makes handlers slow, so that reports and results wait behind their cancellation.
func stageQueuedCancel(seed uint64) (Config, func(w *World)) {
	return Config{Seed: seed, Partitions: 1, Behaviors: []*actors.Behavior{teller()}}, func(w *World) {
		w.Finally("stories end", storiesEnded(w))
		w.Sleep(3 * time.Second)
		w.SlowHandlers("teller", 300*time.Millisecond)
		c := w.Client()
		c.Typical()
		for n := range 20 {
			// The history records the outcomes.
			story := &trialpb.Story{Label: "a", Parts: uint32(n % 2)}
			_, _ = tellerBegin.Call(c.Context(), c, "slow", story)
			_, _ = tellerStop.Call(c.Context(), c, "slow", story)
		}
	}
}

func TestRacesOfTasks(t *testing.T) {
	testkit.Slow(t)
	for _, seed := range seeds(t, 2) {
		cfg, body := stageDistantAttempt(seed)
		Test(t, cfg, body)
		cfg, body = stageQueuedCancel(seed)
		if r := Test(t, cfg, body); r.Probes["a task was canceled while its turn was queued"] == 0 {
			t.Errorf("seed %d: no turn of a task waited behind its cancellation", seed)
		}
	}
}

// patient is a behavior whose task is retried for hours, and reports.
func patient(do func(ctx context.Context) error) *actors.Behavior {
	type nothing = *trialpb.Nothing
	var (
		begin = actors.NewCommand[nothing, nothing]("patient", "Begin")
		stop  = actors.NewCommand[nothing, nothing]("patient", "Stop")
		halt  = actors.NewCommand[nothing, nothing]("patient", "Halt")
		heard = actors.NewInternalCommand[*trialpb.Part, nothing]("patient", "Heard")
		done  = actors.NewInternalCommand[nothing, nothing]("patient", "Done")
		lost  = actors.NewInternalCommand[nothing, nothing]("patient", "Lost")
		wait  = actors.NewTask[nothing, nothing]("patient", "Wait")
	)
	return actors.Define("patient",
		actors.On(begin, func(tx jobTx, _ nothing) (nothing, error) {
			wait.Go(tx, nil, done, actors.Labeled("wait"), actors.OnProgress(heard), actors.IfFailed(lost, nil))
			return nil, nil
		}),
		actors.On(stop, func(tx jobTx, _ nothing) (nothing, error) { wait.Cancel(tx, "wait"); return nil, nil }),
		actors.On(halt, func(tx jobTx, _ nothing) (nothing, error) {
			actors.ForLibrary(tx).StopTask("Wait", "wait")
			return nil, nil
		}),
		actors.On(lost, func(tx jobTx, _ nothing) (nothing, error) { tx.State.Failed++; return nil, nil }),
		actors.On(heard, func(tx jobTx, _ *trialpb.Part) (nothing, error) { tx.State.Asked++; return nil, nil }),
		actors.On(done, func(tx jobTx, _ nothing) (nothing, error) { tx.State.Done = uint64(tx.Task().Attempt); return nil, nil }),
		actors.DoWith(wait, actors.TaskPolicy{MaxAttempts: actors.UnlimitedAttempts, Backoff: time.Hour},
			func(ctx context.Context, _ nothing) (nothing, error) { return nil, do(ctx) }),
	)
}

// The context of a canceled task ends, also on a node that is no longer the actor's master.
func TestCancelReachesAnotherNode(t *testing.T) {
	var attempts []func() error // the errors of their contexts
	b := patient(func(ctx context.Context) error {
		attempts = append(attempts, ctx.Err)
		return Sleep(ctx, time.Hour)
	})
	Test(t, Config{Seed: 1, Partitions: 1, Behaviors: []*actors.Behavior{b}}, func(w *World) {
		attempts = nil
		w.Sleep(3 * time.Second)
		c := w.Client()
		call := func(method string) {
			_, err := c.Invoke(c.Context(), actors.Invocation{Actor: actors.ActorID{Kind: "patient", Key: "p"}, Method: method})
			if err != nil {
				w.Fail("%s: %v", method, err)
			}
		}
		call("Begin")
		w.Sleep(9 * time.Second)
		old := w.MasterOf(1)
		w.Retire(old)
		w.Sleep(3 * time.Second)
		if len(attempts) != 1 || attempts[0]() != nil || w.MasterOf(1) == old {
			w.Fail("after the transfer, %d attempts have started; the master is %d, and was %d", len(attempts), w.MasterOf(1), old)
			return
		}
		call("Stop")
		w.Sleep(time.Second)
		if attempts[0]() == nil || w.Running(old) {
			w.Fail("after the cancellation, the context has the error %v; the old master runs: %v", attempts[0](), w.Running(old))
		}
		w.Start(old)
	})
}

// The checks of the log accept stopped tasks, whether they run, wait for a retry, or lose their node.
func TestStoppedTasksPassTheChecks(t *testing.T) {
	started := 0
	b := patient(func(ctx context.Context) error {
		started++
		if started%2 == 0 {
			return errors.New("busy")
		}
		return Sleep(ctx, time.Hour)
	})
	Test(t, Config{Seed: 1, Partitions: 1, Behaviors: []*actors.Behavior{b}}, func(w *World) {
		started = 0
		w.Sleep(3 * time.Second)
		c := w.Client()
		call := func(method string) {
			_, err := c.Invoke(c.Context(), actors.Invocation{Actor: actors.ActorID{Kind: "patient", Key: "p"}, Method: method})
			if err != nil {
				w.Fail("%s: %v", method, err)
			}
		}
		for round := range 3 {
			call("Begin")
			w.Sleep(6 * time.Second)
			master := w.MasterOf(1)
			if round == 2 {
				w.Crash(master)
			}
			call("Halt")
			w.Sleep(6 * time.Second)
			if round == 2 {
				w.Start(master)
			}
		}
	})
}

// stageCancelDuringLoad replaces, cancels and stops waiting tasks while new masters read them, two at a time.
func stageCancelDuringLoad(seed uint64) (Config, func(w *World)) {
	const patients = 60
	cfg := Config{Seed: seed, Partitions: 1}
	cfg.Behaviors = []*actors.Behavior{patient(func(context.Context) error { return errors.New("busy") })}
	cfg.Limits.ScanRows = 2
	call := func(c *Client, i int, method string) {
		// The checks of the log judge the outcome.
		_, _ = c.Invoke(c.Context(), actors.Invocation{Actor: actors.ActorID{Kind: "patient", Key: fmt.Sprint(i)}, Method: method})
	}
	return cfg, func(w *World) {
		w.Sleep(3 * time.Second)
		c := w.Client()
		for range 3 {
			for i := range patients {
				call(c, i, "Begin")
			}
			w.Sleep(3 * time.Second)
			master := w.MasterOf(1)
			w.Crash(master)
			for i := range patients / 2 {
				w.Go(func(c *Client) { call(c, patients-1-i/2, []string{"Begin", "Stop", "Halt"}[c.rng.IntN(3)]) })
			}
			w.Sleep(6 * time.Second)
			w.Start(master)
			w.Sleep(3 * time.Second)
		}
	}
}

// A retry is due by the cluster's clock, like a timer. The checks run no attempt of their own, which a
// fake would count.
func TestRetryFollowsTheClock(t *testing.T) {
	attempts := 0
	b := patient(func(context.Context) error {
		attempts++
		if attempts == 1 {
			return errors.New("later")
		}
		return nil
	})
	Test(t, Config{Seed: 1, Partitions: 1, Behaviors: []*actors.Behavior{b}}, func(w *World) {
		attempts = 0
		w.Sleep(3 * time.Second)
		c := w.Client()
		// Attempts shows the outcome.
		_, _ = c.Invoke(c.Context(), actors.Invocation{Actor: actors.ActorID{Kind: "patient", Key: "p"}, Method: "Begin"})
		w.Sleep(10 * time.Second)
		if attempts != 1 {
			w.Fail("%d attempts before the backoff has passed", attempts)
		}
		w.fleet.Clocks.Advance(time.Hour)
	})
	if attempts != 2 {
		t.Errorf("%d attempts, want 2", attempts)
	}
}

// What 'ringmaster sim' does: pretended tasks reach the commands for progress and failure, and a retry
// in an hour is no violation.
func TestExplorePretendedAttempts(t *testing.T) {
	testkit.Slow(t)
	b := patient(nil)
	PretendWorks(b)
	for _, seed := range seeds(t, 3) {
		r := Test(t,
			Config{Seed: seed, Behaviors: []*actors.Behavior{b}, Workload: Explore, Faults: Swarm(), Duration: 30 * time.Second}, nil)
		if missing := r.Coverage.Missing(); len(missing) > 0 {
			t.Errorf("seed %d misses %v", seed, missing)
		}
	}
}
