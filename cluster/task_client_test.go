package cluster

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/emptypb"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/cluster/access"
	"github.com/ringmaster/ringmaster/examples/counter"
	"github.com/ringmaster/ringmaster/examples/counter/counterpb"
	"github.com/ringmaster/ringmaster/internal/dev/testkit"
)

// An errand runs the test's function as a task, and passes on how that or a send ended.
var (
	errandRun    = actors.NewCommand[*emptypb.Empty, *emptypb.Empty]("errand", "Run")
	errandAsk    = actors.NewCommand[*emptypb.Empty, *emptypb.Empty]("errand", "Ask")
	errandStop   = actors.NewCommand[*emptypb.Empty, *emptypb.Empty]("errand", "Stop")
	errandWho    = actors.NewCommand[*emptypb.Empty, *wrapperspb.StringValue]("errand", "Who")
	errandRefuse = actors.NewInternalCommand[*emptypb.Empty, *emptypb.Empty]("errand", "Refuse")
	errandEnded  = actors.NewInternalCommand[*emptypb.Empty, *emptypb.Empty]("errand", "Ended")
	errandTask   = actors.NewTask[*emptypb.Empty, *emptypb.Empty]("errand", "Task")
)

func errand(ended chan<- string, do func(ctx context.Context) error) *actors.Behavior {
	type (
		empty = *emptypb.Empty
		tx    = *actors.Tx[empty]
	)
	return actors.Define("errand",
		actors.On(errandRun, func(tx tx, _ empty) (empty, error) {
			errandTask.Go(tx, nil, errandEnded, actors.IfFailed(errandEnded, nil))
			return nil, nil
		}),
		actors.On(errandAsk, func(tx tx, _ empty) (empty, error) {
			errandRefuse.Send(tx, "other", nil, actors.IfRejected(errandEnded, nil))
			return nil, nil
		}),
		actors.On(errandStop, func(tx tx, _ empty) (empty, error) { errandTask.Cancel(tx, "any"); return nil, nil }),
		actors.On(errandWho, func(tx tx, _ empty) (*wrapperspb.StringValue, error) { return wrapperspb.String(tx.Caller().Name), nil }),
		actors.On(errandRefuse, func(tx, empty) (empty, error) { return nil, actors.Reject("busy", "not today") }),
		actors.On(errandEnded, func(tx tx, _ empty) (empty, error) {
			ended <- strings.TrimSpace(fmt.Sprint(tx.Task().Attempt, " ", tx.Failure().GetCode(), " ", tx.Failure().GetMessage()))
			return nil, nil
		}),
		actors.DoWith(errandTask,
			actors.TaskPolicy{MaxAttempts: 2, Backoff: time.Millisecond}, func(ctx context.Context, _ empty) (empty, error) {
				return nil, do(ctx)
			}),
	)
}

// wantErrand calls a command of an errand, and checks how its task or send ends.
func wantErrand(t *testing.T, n *Node, c actors.Command[*emptypb.Empty, *emptypb.Empty], ended <-chan string, want string) {
	t.Helper()
	if _, err := c.Call(t.Context(), n.Client(), "e", nil); err != nil {
		t.Fatal(err)
	}
	if got := await(t, "the end of "+c.String(), ended); got != want {
		t.Errorf("%s ends with %q, want %q", c, got, want)
	}
}

// A task needs no credentials where clients do, and has no more rights over internal commands.
func TestTaskClientUnderAccessControl(t *testing.T) {
	inVirtualTime(t, testTaskClientUnderAccessControl)
}

func testTaskClientUnderAccessControl(t *testing.T) {
	ended := make(chan string, 1)
	cfg := testConfig(t)
	cfg.Name = "n1"
	cfg.APITLS = newAuthority(t).node("n1")
	cfg.AccessFile = filepath.Join(t.TempDir(), "access.yaml")
	cfg.PeerTLS, cfg.APITLS.ClientCAs = cfg.APITLS, cfg.APITLS.RootCAs
	if err := access.Create(cfg.AccessFile); err != nil {
		t.Fatal(err)
	}
	cfg.Behaviors = append(cfg.Behaviors, errand(ended, func(ctx context.Context) error {
		task := actors.RunningTask(ctx)
		if who, err := errandWho.Call(ctx, task.Client, task.Actor.Key, nil); err != nil || who.GetValue() != "" {
			t.Errorf("the task's own actor sees the caller %q: %v", who.GetValue(), err)
		}
		if _, err := errandEnded.Call(ctx, task.Client, task.Actor.Key, nil); actors.CodeOf(err) != actors.CodeInvalid {
			t.Errorf("a call of an internal command: %v", err)
		}
		count, err := counter.Add.Call(ctx, task.Client, "c", &counterpb.AddRequest{Delta: 1}, actors.Idempotent(task.ID))
		n, counted := actors.Count(ctx, task.Client, "counter", "")
		return errors.Join(fmt.Errorf("%d counter at %d", n, count.GetValue()), err, counted)
	}))
	n := startNode(t, cfg)
	await(t, "the node to be ready", n.Ready())
	wantErrand(t, n, errandRun, ended, "2 failed 1 counter at 1")
	wantErrand(t, n, errandAsk, ended, "0 busy not today")
}

// A task that finishes on a stopping node can still call actors.
func TestTaskClientOnAStoppingNode(t *testing.T) {
	testkit.Slow(t)
	inVirtualTime(t, testTaskClientOnAStoppingNode)
}

func testTaskClientOnAStoppingNode(t *testing.T) {
	ended := make(chan string, 1)
	started := make(chan struct{}, 2)
	moved := make(chan struct{})
	cfg := testConfig(t)
	cfg.Behaviors = append(cfg.Behaviors, errand(ended, func(ctx context.Context) error {
		started <- struct{}{}
		select {
		case <-moved:
		case <-ctx.Done():
		}
		task := actors.RunningTask(ctx)
		_, err := errandWho.Call(ctx, task.Client, task.Actor.Key, nil)
		return err
	}))
	nodes := startLocal(t, 3, cfg).Nodes()
	waitFor(t, "the preferred masters", func() bool { return settledMasters(nodes[0]) })
	key := keyMasteredBy(t, nodes[0], "errand")
	if _, err := errandRun.Call(t.Context(), nodes[1].Client(), key, nil); err != nil {
		t.Fatal(err)
	}
	await(t, "the task to start", started)
	stopped := make(chan error, 1)
	go func() { stopped <- nodes[0].Stop(t.Context()) }()
	waitFor(t, "another master", func() bool {
		route := nodes[1].engine.Route()
		master := route.GetMasters()[ring.Partition("errand", key, route.GetPartitionCount())]
		return master != "" && master != nodes[0].ID()
	})
	close(moved)
	if got := await(t, "the result", ended); got != "1" {
		t.Errorf("the task ends with %q, want a result of attempt 1", got)
	}
	if err := await(t, "the node to stop", stopped); err != nil {
		t.Error(err)
	}
}

// Before level 3, handlers get the errors of tasks, but nothing new is stored.
func TestFailuresBeforeLevel3(t *testing.T) {
	inVirtualTime(t, testFailuresBeforeLevel3)
}

func testFailuresBeforeLevel3(t *testing.T) {
	ended := make(chan string, 1)
	cfg := testConfig(t)
	cfg.level = new(uint32(ring.Level2))
	cfg.Behaviors = append(cfg.Behaviors, errand(ended, func(ctx context.Context) error {
		if found, _ := actors.LastReport(ctx, &emptypb.Empty{}); found {
			panic("resumed")
		}
		return errors.Join(actors.Report(ctx, &emptypb.Empty{}), errors.New("try again"))
	}))
	n := startNode(t, cfg)
	await(t, "the node to be ready", n.Ready())
	wantErrand(t, n, errandRun, ended, "2 panic task errand.Task panicked: resumed")
	wantErrand(t, n, errandAsk, ended, "0")
	_, err := errandStop.Call(t.Context(), n.Client(), "e", nil)
	if err == nil || !strings.Contains(err.Error(), "ringmaster upgrade finalize") {
		t.Errorf("a cancellation: %v", err)
	}
}

func TestTaskPanicIsLoggedWithItsStack(t *testing.T) {
	inVirtualTime(t, testTaskPanicIsLoggedWithItsStack)
}

func testTaskPanicIsLoggedWithItsStack(t *testing.T) {
	ended := make(chan string, 1)
	cfg := testConfig(t)
	path := filepath.Join(t.TempDir(), "log")
	file, err := os.Create(path)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { file.Close() })
	cfg.Logger = slog.New(slog.NewTextHandler(file, nil))
	cfg.Behaviors = append(cfg.Behaviors, errand(ended, func(context.Context) error { panic("boom") }))
	n := startNode(t, cfg)
	await(t, "the node to be ready", n.Ready())
	wantErrand(t, n, errandRun, ended, "2 panic task errand.Task panicked: boom")
	text, err := os.ReadFile(path)
	stacks := regexp.MustCompile(`msg="task panicked".* actor=errand/e .*task_client_test.go`).FindAll(text, -1)
	if err != nil || len(stacks) != 1 {
		t.Errorf("two panics logged %d stacks, want 1: %v\n%s", len(stacks), err, text)
	}
}
