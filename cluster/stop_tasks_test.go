package cluster

import (
	"context"
	"io"
	"net/http"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/emptypb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/examples/counter"
	"github.com/ringmaster/ringmaster/examples/counter/counterpb"
)

var (
	exportStart = actors.NewCommand[*emptypb.Empty, *emptypb.Empty]("export", "Start")
	exportDone  = actors.NewInternalCommand[*emptypb.Empty, *emptypb.Empty]("export", "Done")
	exportWrite = actors.NewTask[*emptypb.Empty, *emptypb.Empty]("export", "Write")
)

// exportBehavior has a task that waits for release, or for the end of its context.
func exportBehavior(release <-chan struct{}) *actors.Behavior {
	return actors.Define("export",
		actors.On(exportStart, func(tx *actors.Tx[*emptypb.Empty], m *emptypb.Empty) (*emptypb.Empty, error) {
			exportWrite.Go(tx, m, exportDone)
			return m, nil
		}),
		actors.On(exportDone, func(_ *actors.Tx[*emptypb.Empty], m *emptypb.Empty) (*emptypb.Empty, error) { return m, nil }),
		actors.Do(exportWrite, func(ctx context.Context, m *emptypb.Empty) (*emptypb.Empty, error) {
			select {
			case <-release:
			case <-ctx.Done():
			}
			return m, ctx.Err()
		}),
	)
}

// startExport starts a node and waits until it runs a task.
func startExport(t *testing.T, release <-chan struct{}) *Node {
	t.Helper()
	cfg := testConfig(t)
	cfg.Behaviors = []*actors.Behavior{exportBehavior(release)}
	cfg.TaskHandover = time.Hour
	n := startNode(t, cfg)
	await(t, "the node to be ready", n.Ready())
	if _, err := exportStart.Call(t.Context(), n.Client(), "a", &emptypb.Empty{}); err != nil {
		t.Fatal(err)
	}
	awaitSample(t, n, `ringmaster_tasks{kind="export",state="running",task="Write"} 1`)
	return n
}

func awaitSample(t *testing.T, n *Node, sample string) {
	t.Helper()
	waitFor(t, sample, func() bool {
		request, _ := http.NewRequestWithContext(t.Context(), http.MethodGet, "http://"+n.Addr()+"/metrics", http.NoBody)
		request.Close = true
		response, err := http.DefaultClient.Do(request)
		if err != nil {
			return false
		}
		defer response.Body.Close()
		text, _ := io.ReadAll(response.Body) // a part may lack the sample
		return strings.Contains(string(text), sample+"\n")
	})
}

func TestMetricsOfTasks(t *testing.T) {
	inVirtualTime(t, testMetricsOfTasks)
}

func testMetricsOfTasks(t *testing.T) {
	release := make(chan struct{})
	n := startExport(t, release)
	close(release)
	awaitSample(t, n, `ringmaster_task_attempts_total{kind="export",outcome="succeeded",task="Write"} 1`)
	awaitSample(t, n, `ringmaster_task_attempt_duration_seconds_count{kind="export",task="Write"} 1`)
	awaitSample(t, n, `ringmaster_tasks{kind="export",state="running",task="Write"} 0`)
}

func TestContextEndsTheWaitForTasks(t *testing.T) {
	inVirtualTime(t, testContextEndsTheWaitForTasks)
}

func testContextEndsTheWaitForTasks(t *testing.T) {
	if err := startExport(t, nil).Stop(within(t, 200*time.Millisecond)); err != nil {
		t.Error(err)
	}
}

// A node that closes ends the contexts of its tasks before it breaks their calls, and they run again.
func TestClosingNodeInterruptsItsTasks(t *testing.T) {
	t.Parallel()
	for name, stop := range map[string]func(*testing.T, *Node) error{
		"killed":      func(_ *testing.T, n *Node) error { return n.Kill() },
		"out of time": func(t *testing.T, n *Node) error { return n.Stop(within(t, 50*time.Millisecond)) },
	} {
		runInVirtualTime(t, name, func(t *testing.T) {
			ended := make(chan string, 2)
			started := make(chan struct{})
			interrupted := make(chan error, 1)
			cfg := testConfig(t)
			cfg.Dir = t.TempDir()
			cfg.Name = "n1"
			cfg.Behaviors = append(cfg.Behaviors, errand(ended, func(ctx context.Context) error {
				task := actors.RunningTask(ctx)
				if task.Attempt > 1 {
					return nil
				}
				close(started)
				_, err := counter.Get.WaitUntil(context.WithoutCancel(ctx),
					task.Client, "c", nil, func(*counterpb.Count) bool { return false })
				interrupted <- ctx.Err()
				return actors.Permanent(err)
			}))
			n := startNode(t, cfg)
			await(t, "the node to be ready", n.Ready())
			if _, err := errandRun.Call(t.Context(), n.Client(), "e", nil); err != nil {
				t.Fatal(err)
			}
			await(t, "the task to start", started)
			if err := stop(t, n); err != nil {
				t.Error(err)
			}
			if await(t, "the task's call to fail", interrupted) == nil {
				t.Error("the task's call failed before its context ended")
			}
			startNode(t, cfg)
			if got := await(t, "the end of the task", ended); strings.Contains(got, " ") {
				t.Errorf("the task ends with %q, want a result", got)
			}
		})
	}
}

func TestKillEndsTheWaitForTasks(t *testing.T) {
	inVirtualTime(t, testKillEndsTheWaitForTasks)
}

func testKillEndsTheWaitForTasks(t *testing.T) {
	n := startExport(t, nil)
	stopped := make(chan struct{})
	revision := n.history.Revision()
	go func() {
		defer close(stopped)
		_ = n.Stop(context.WithoutCancel(t.Context())) // it returns the result of Kill
	}()
	waitFor(t, "the stop to begin", func() bool { return n.history.Revision() > revision })
	if err := n.Kill(); err != nil {
		t.Error(err)
	}
	await(t, "Stop to return", stopped)
}
