package cluster

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"path/filepath"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/actors/workflow"
	"github.com/ringmaster/ringmaster/cluster/api"
	"github.com/ringmaster/ringmaster/internal/dev/testkit"
	"github.com/ringmaster/ringmaster/messages/runpb"
)

type choreText = *wrapperspb.StringValue

var (
	chore     = workflow.New[choreText, choreText]("chore")
	choreWork = actors.NewTask[choreText, choreText]("chore", "Work")
	deskAsk   = actors.NewCommand[choreText, choreText]("desk", "Ask")
	deskOrder = actors.NewCommand[choreText, choreText]("desk", "Order")
)

// chores is a node with the workflow chore. The input of a run names its first step.
type chores struct {
	*Local
	t *testing.T
	// open lets tasks and calls succeed. Until then, tasks block and calls fail.
	open atomic.Bool
	// attempts gets the ID of each attempt that blocks.
	attempts chan string
}

func (e *chores) desk() *actors.Behavior {
	return actors.Define("desk",
		actors.On(deskAsk, func(_ *actors.Tx[choreText], m choreText) (choreText, error) {
			if !e.open.Load() {
				return nil, errors.New("closed")
			}
			return m, nil
		}),
		actors.On(deskOrder, func(tx *actors.Tx[choreText], m choreText) (choreText, error) {
			chore.Send(tx, "sent", m)
			return m, nil
		}))
}

func (e *chores) workflow() *actors.Behavior {
	return workflow.Define(chore, func(r *workflow.Run, in choreText) (choreText, error) {
		switch in.GetValue() {
		case "call":
			return workflow.Call(r, "ask", deskAsk, "front", in).Get()
		case "sleep":
			r.Sleep("nap", 500*time.Millisecond)
		}
		return workflow.Task(r, "work", choreWork, in).Get()
	}, actors.Do(choreWork, func(ctx context.Context, _ choreText) (choreText, error) {
		id := actors.RunningTask(ctx).ID
		if !e.open.Load() {
			e.attempts <- id
			<-ctx.Done()
		}
		return wrapperspb.String(id), ctx.Err()
	}))
}

func startChores(t *testing.T, level *uint32) *chores {
	e := &chores{t: t, attempts: make(chan string, 100)}
	cfg := testConfig(t)
	cfg.Behaviors = []*actors.Behavior{e.desk(), e.workflow()}
	cfg.level = level
	e.Local = startLocal(t, 1, cfg)
	return e
}

func (e *chores) client() *Client { return e.Node("n1").Client() }

func (e *chores) must(_ any, err error) {
	e.t.Helper()
	if err != nil {
		e.t.Fatal(err)
	}
}

// start starts runs whose IDs are their inputs.
func (e *chores) start(ids ...string) {
	e.t.Helper()
	for _, id := range ids {
		e.must(chore.Start(within(e.t, patience), e.client(), id, wrapperspb.String(id)))
	}
}

func (e *chores) result(id string) string {
	e.t.Helper()
	out, err := chore.Wait(within(e.t, patience), e.client(), id)
	e.must(nil, err)
	return out.GetValue()
}

func (e *chores) deploy(behaviors ...*actors.Behavior) {
	e.t.Helper()
	e.must(nil, e.Kill())
	e.setBehaviors("n1", behaviors...)
	e.must(nil, e.Restart(within(e.t, patience), "n1"))
	ready(e.t, e.Local)
}

func (e *chores) failing(method, path string) string {
	return httpText(e.t, method, e.Node("n1"), api.FailingPath+path)
}

// After a rollback to a program without the workflow, the task, the reply and the timer of its runs are
// failing work. The runs continue when the workflow is back, also if an operator has discarded that work.
func TestRunsOutliveAProgramWithoutTheirWorkflow(t *testing.T) {
	testkit.Slow(t)
	t.Parallel()
	for _, discard := range []bool{false, true} {
		runInVirtualTime(t, fmt.Sprint("discard=", discard), func(t *testing.T) {
			e := startChores(t, nil)
			e.start("task")
			id := await(t, "the first attempt", e.attempts)
			e.start("call", "sleep")
			e.must(nil, e.Kill("n1"))
			e.open.Store(true)
			e.deploy(e.desk())
			waitFor(t, "the work of all runs to fail", func() bool {
				return strings.Count(e.failing(http.MethodGet, "?kind=chore"), `"chore/`) >= 3
			})
			if discard {
				waitFor(t, "the work to be discarded", func() bool {
					e.failing(http.MethodPost, "/discard?all=true&kind=chore")
					return !strings.Contains(e.failing(http.MethodGet, "?kind=chore"), `"chore/`)
				})
			}
			e.deploy(e.desk(), e.workflow())
			if discard {
				e.repair()
			} else {
				e.result("call")
			}
			e.result("sleep")
			if e.result("task") != id {
				t.Errorf("the task had the ID %s, and now %s", id, e.result("task"))
			}
		})
	}
}

// repair does what the manual says about discarded work.
func (e *chores) repair() {
	ctx := within(e.t, patience)
	c := e.client()
	e.must(chore.Retry(ctx, c, "task", &runpb.RetryRequest{Step: "work"}))
	if info, _ := chore.Status(ctx, c, "sleep"); info.GetSteps() == 1 {
		e.must(chore.Retry(ctx, c, "sleep", nil))
	} else { // the sleep ended before the rollback
		e.must(chore.Retry(ctx, c, "sleep", &runpb.RetryRequest{Step: "work"}))
	}
	skip := &runpb.RetryRequest{Step: "ask", Skip: true}
	if _, err := chore.Retry(ctx, c, "call", skip); err == nil || !strings.Contains(err.Error(), "forced cancellation") {
		e.t.Errorf("skipping a call that the function waits for: %v", err)
	}
	e.must(chore.Cancel(ctx, c, "call", &runpb.CancelRequest{Force: true}))
	if info, err := chore.Retry(ctx, c, "call", skip); info.GetStatus() != workflow.StatusCanceled {
		e.t.Errorf("after the skip, the run is %v: %v", info, err)
	}
}

func TestWorkflowsWaitForAFinalizedUpgrade(t *testing.T) {
	testkit.Slow(t)
	inVirtualTime(t, testWorkflowsWaitForAFinalizedUpgrade)
}

func testWorkflowsWaitForAFinalizedUpgrade(t *testing.T) {
	old := uint32(ring.Level2)
	e := startChores(t, &old)
	e.open.Store(true)
	e.must(nil, e.Kill())
	e.setLevel("n1", nil)
	e.deploy(e.desk(), e.workflow())
	advises := func(text string) bool {
		return strings.Contains(text, "workflows") && strings.Contains(text, "ringmaster upgrade finalize")
	}
	if _, err := chore.Start(within(t, patience), e.client(), "early", nil); err == nil || !advises(err.Error()) {
		t.Fatalf("a start before the upgrade is finalized: %v", err)
	}
	e.must(deskOrder.Call(within(t, patience), e.client(), "front", nil))
	waitFor(t, "the behavior's start to be failing work", func() bool { return advises(e.failing(http.MethodGet, "?kind=chore")) })
	waitFor(t, "that run to start", func() bool {
		httpText(t, http.MethodPost, e.Node("n1"), api.FinalizePath)
		_, err := chore.Status(within(t, patience), e.client(), "sent")
		return err == nil
	})
	e.result("sent")
}

func TestRestoredRunsContinueWithTheirTaskIDs(t *testing.T) {
	testkit.Slow(t)
	inVirtualTime(t, testRestoredRunsContinueWithTheirTaskIDs)
}

func testRestoredRunsContinueWithTheirTaskIDs(t *testing.T) {
	e := startChores(t, nil)
	path := filepath.Join(t.TempDir(), "backup")
	e.start("task")
	id := await(t, "the first attempt", e.attempts)
	e.start("call", "sleep")
	e.must(operatorOf(t, e.Local).Backup(t.Context(), BackupConfig{Path: path}))
	e.open.Store(true)
	e.start("later")

	restored := startChores(t, nil)
	restored.open.Store(true)
	restored.must(operatorOf(t, restored.Local).Restore(t.Context(), RestoreConfig{Path: path}))
	restored.start("later")
	e.must(chore.Retry(within(t, patience), e.client(), "task", &runpb.RetryRequest{Step: "work"}))
	a := e.result("task")
	if b := restored.result("task"); a != id || b != id {
		t.Errorf("the task %s has ended as %s, and in the restored cluster as %s", id, a, b)
	}
	if restored.result("call") != "call" || restored.result("later") == e.result("later") {
		t.Error("a call has lost its reply, or a run that was started again has the task ID of the original")
	}
	var timeline *runpb.Timeline
	waitFor(t, "the original's sleep to end", func() bool {
		timeline, _ = chore.Timeline(within(t, patience), e.client(), "sleep")
		return len(timeline.GetSteps()) == 2
	})
	a = timeline.GetSteps()[1].GetId()
	if b := restored.result("sleep"); a != b {
		t.Errorf("the step after the sleep has the ID %s, and in the restored cluster %s", a, b)
	}
}

// Each round starts a task with the label of the one that has just ended, while retries replace them.
func TestRoundsAndRetriesReuseALabel(t *testing.T) {
	testkit.Slow(t)
	inVirtualTime(t, testRoundsAndRetriesReuseALabel)
}

func testRoundsAndRetriesReuseALabel(t *testing.T) {
	const rounds = 200
	cfg := testConfig(t)
	cfg.Behaviors = []*actors.Behavior{workflow.Define(chore, func(r *workflow.Run, in choreText) (choreText, error) {
		round := strconv.Itoa(r.Round())
		out, err := workflow.Task(r, "work", choreWork, wrapperspb.String(round)).Get()
		switch {
		case out.GetValue() != round:
			return nil, fmt.Errorf("round %s got the result %v: %w", round, out, err)
		case r.Round() < rounds:
			return chore.Continue(r, in)
		}
		return out, nil
	}, actors.Do(choreWork, func(_ context.Context, m choreText) (choreText, error) { return m, nil }))}
	e := &chores{Local: startLocal(t, 3, cfg), t: t}
	e.start("loop")
	for range rounds {
		_, err := chore.Retry(within(t, patience), e.client(), "loop", &runpb.RetryRequest{Step: "work"})
		if actors.RejectionOf(err) == nil {
			e.must(nil, err)
		}
	}
	e.result("loop")
}

// The engine aborts each turn that runs the function. A forced cancellation does not run it.
func TestForceEndsARunWhoseFunctionHangs(t *testing.T) {
	testkit.Slow(t)
	inVirtualTime(t, testForceEndsARunWhoseFunctionHangs)
}

func testForceEndsARunWhoseFunctionHangs(t *testing.T) {
	cfg := testConfig(t)
	release := make(chan struct{})
	defer close(release)
	cfg.Behaviors = []*actors.Behavior{workflow.Define(chore, func(r *workflow.Run, in choreText) (choreText, error) {
		workflow.Task(r, "work", choreWork, in, workflow.UndoTask(choreWork, in)).Get()
		<-release
		return in, nil
	}, actors.TurnLimit(300*time.Millisecond),
		actors.Do(choreWork, func(_ context.Context, m choreText) (choreText, error) { return m, nil }))}
	e := &chores{Local: startLocal(t, 1, cfg), t: t}
	e.start("hangs")
	waitFor(t, "the result to be failing work", func() bool {
		return strings.Contains(e.failing(http.MethodGet, "?kind=chore"), "timed out")
	})
	waitFor(t, "the cancellation", func() bool {
		_, err := chore.Cancel(within(t, patience), e.client(), "hangs", &runpb.CancelRequest{Force: true})
		return err == nil
	})
	if _, err := chore.Wait(within(t, patience), e.client(), "hangs"); actors.RejectionOf(err).GetCode() != workflow.CodeCanceled {
		t.Errorf("the run has ended with: %v", err)
	}
}

// The query that waits for a run's end also says that the run is parked. That must not end a wait.
func TestWaitOverHTTPOutlastsParking(t *testing.T) {
	inVirtualTime(t, testWaitOverHTTPOutlastsParking)
}

func testWaitOverHTTPOutlastsParking(t *testing.T) {
	cfg := testConfig(t)
	cfg.Behaviors = []*actors.Behavior{panickyBehavior()}
	e := &chores{Local: startLocal(t, 1, cfg), t: t}
	e.must(panicky.Start(within(t, patience), e.client(), "a", nil))
	got := httpText(t, http.MethodGet, e.Node("n1"), "/v1/workflows/panicky/a?wait=50ms")
	if !strings.HasPrefix(got, "202") || !strings.Contains(got, `"id":"a"`) || !strings.Contains(got, "planted") {
		t.Errorf("the wait ended with %s", got)
	}
}
