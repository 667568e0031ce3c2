//go:build unix

package cmd_test

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/emptypb"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/cluster/chaos"
	"github.com/ringmaster/ringmaster/cluster/client"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/internal/dev/testkit"
	"github.com/ringmaster/ringmaster/internal/sched"
)

// paymentBatch is the number of tasks that run during a restart.
const paymentBatch = 200

// provider is a mock of a payment provider. It answers a charge when the test releases it, or
// after a fixed time.
type provider struct {
	// takes is that time; 0: none.
	takes time.Duration

	mu sync.Mutex
	// starts counts the charges by task ID, and open those in progress by process ID.
	starts map[string]int
	open   map[int]int
	// gates are closed to release the charges of a process.
	gates map[int]chan struct{}
}

func (p *provider) ServeHTTP(_ http.ResponseWriter, r *http.Request) {
	pid, _ := strconv.Atoi(r.FormValue("pid"))
	p.mu.Lock()
	p.starts[r.FormValue("id")]++
	p.open[pid]++
	p.mu.Unlock()
	ctx := r.Context()
	if p.takes > 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, p.takes)
		defer cancel()
	}
	select {
	case <-p.gate(pid):
	case <-ctx.Done():
	}
	p.mu.Lock()
	p.open[pid]--
	p.mu.Unlock()
}

func (p *provider) gate(pid int) chan struct{} {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.gates[pid] == nil {
		p.gates[pid] = make(chan struct{})
	}
	return p.gates[pid]
}

// release answers the current and future charges of a process, unless charges take a fixed time.
func (p *provider) release(pid int) {
	if p.takes == 0 {
		close(p.gate(pid))
	}
}

// count returns the number of task IDs, of charges, and of those in progress for a process.
func (p *provider) count(pid int) (ids, starts, open int) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, n := range p.starts {
		starts += n
	}
	return len(p.starts), starts, p.open[pid]
}

// shop is a cluster of processes whose payments call a provider.
type shop struct {
	*chaos.Processes
	t        *testing.T
	ctx      context.Context //nolint:containedctx // of one test
	dir, url string
	provider *provider
	client   *client.Client
	payments int
}

func startShop(t *testing.T, nodes int, takes time.Duration, flags ...string) *shop {
	t.Helper()
	s := newShop(t, 5*time.Minute)
	s.provider = &provider{takes: takes, starts: map[string]int{}, open: map[int]int{}, gates: map[int]chan struct{}{}}
	server := httptest.NewServer(s.provider)
	s.url = server.URL
	t.Cleanup(server.Close)
	s.start("ringmaster-payments", chaos.ProcessConfig{Nodes: nodes, Flags: flags})
	return s
}

// newShop returns a shop without nodes, whose waits fail after the time limit.
func newShop(t *testing.T, limit time.Duration) *shop {
	ctx, cancel := context.WithTimeout(t.Context(), limit)
	t.Cleanup(cancel)
	return &shop{t: t, ctx: ctx, dir: t.TempDir()}
}

// start starts the nodes with one of the programs of TestMain, and connects to them.
func (s *shop) start(program string, cfg chaos.ProcessConfig) {
	t, ctx := s.t, s.ctx
	t.Helper()
	path, err := exec.LookPath(program)
	s.must(err)
	cfg.Program, cfg.Dir, cfg.Partitions = path, s.dir, 12
	s.Processes, err = chaos.StartProcesses(ctx, cfg)
	t.Cleanup(func() {
		for _, node := range s.Nodes() {
			if t.Failed() {
				t.Logf("the log of %s:\n%s", node, s.log(node))
			}
		}
		if err := s.Close(); err != nil {
			t.Error(err)
		}
	})
	s.must(err)
	for _, node := range s.Nodes() {
		s.wait(node+" to be ready", func() bool { return s.Ready(ctx, node) })
	}
	s.client, err = client.Dial(ctx, s.Addresses())
	s.must(err)
	t.Cleanup(func() { s.client.Close() })
}

func (s *shop) must(err error) {
	s.t.Helper()
	if err != nil {
		s.t.Fatal(err)
	}
}

func (s *shop) wait(what string, holds func() bool) {
	s.t.Helper()
	for !holds() {
		if sched.Sleep(s.ctx, 20*time.Millisecond) != nil {
			s.t.Fatalf("timed out waiting for %s", what)
		}
	}
}

func (s *shop) log(node string) string {
	text, _ := os.ReadFile(filepath.Join(s.dir, node, "log")) // empty before the node starts
	return string(text)
}

// pay starts more payments, and waits until the provider has all of them.
func (s *shop) pay(count int) {
	s.t.Helper()
	for range count {
		_, err := pay.Call(s.ctx, s.client, strconv.Itoa(s.payments), wrapperspb.String(s.url))
		s.must(err)
		s.payments++
	}
	s.wait("the tasks to start", func() bool {
		ids, _, _ := s.provider.count(0)
		return ids >= s.payments
	})
}

// tasks returns the list of the first node that answers.
func (s *shop) tasks(query url.Values) (view apitypes.TasksView) {
	for _, address := range s.Addresses() {
		request, err := http.NewRequestWithContext(s.ctx, http.MethodGet,
			"http://"+address+apitypes.TasksPath+"?"+query.Encode(), http.NoBody)
		s.must(err)
		if response, err := http.DefaultClient.Do(request); err == nil {
			defer response.Body.Close()
			s.must(json.NewDecoder(response.Body).Decode(&view))
			break
		}
	}
	return view
}

// terminate sends SIGTERM, and returns once the node waits for its tasks or has stopped.
func (s *shop) terminate(node string) (pid int) {
	s.t.Helper()
	const line = "waiting for running tasks"
	pid = s.PID(node)
	before := strings.Count(s.log(node), line)
	s.must(syscall.Kill(pid, syscall.SIGTERM))
	s.wait(node+" to wait for its tasks", func() bool { return s.PID(node) == 0 || strings.Count(s.log(node), line) > before })
	return pid
}

// restart starts a node once it has stopped, and waits until it is ready.
func (s *shop) restart(node string) {
	s.t.Helper()
	s.wait(node+" to stop", func() bool { return s.PID(node) == 0 })
	s.must(s.Start(s.ctx, node))
	s.wait(node+" to be ready", func() bool { return s.Ready(s.ctx, node) })
}

// settle waits until all tasks have ended, checks that each payment has one result and one task
// ID, and returns the number of charges.
func (s *shop) settle() (starts int) {
	s.t.Helper()
	results := func(i int) int64 {
		n, err := paymentResults.Call(s.ctx, s.client, strconv.Itoa(i), &emptypb.Empty{})
		s.must(err)
		return n.GetValue()
	}
	for i := range s.payments {
		s.wait(fmt.Sprintf("the result of payment %d", i), func() bool { return results(i) > 0 })
	}
	s.wait("all tasks to end", func() bool {
		view := s.tasks(nil)
		return view.Tasks != nil && view.Total == 0 && len(view.Unanswered) == 0
	})
	for i := range s.payments {
		if n := results(i); n != 1 {
			s.t.Errorf("payment %d has %d results", i, n)
		}
	}
	ids, starts, _ := s.provider.count(0)
	if ids != s.payments {
		s.t.Errorf("%d payments have %d task IDs", s.payments, ids)
	}
	s.t.Logf("%d tasks, %d starts", ids, starts)
	return starts
}

// rollingRestart restarts each node while its tasks run. No task may start twice.
func (s *shop) rollingRestart() {
	s.t.Helper()
	for i, node := range s.Nodes() {
		if i == 0 || s.provider.takes > 0 { // timed tasks end during the first restart
			s.pay(paymentBatch)
		}
		pid := s.terminate(node)
		if _, _, open := s.provider.count(pid); s.provider.takes == 0 {
			if view := s.tasks(url.Values{"node": {node}, "state": {apitypes.TaskFinishing}}); view.Total != uint64(open) {
				s.t.Errorf("%s runs %d tasks, and lists %d as finishing", node, open, view.Total)
			}
		}
		s.provider.release(pid)
		s.restart(node)
	}
	if starts := s.settle(); starts != s.payments {
		s.t.Errorf("%d tasks started %d times", s.payments, starts)
	}
}

// crashes kills one node while its tasks run, and another while their results arrive.
func (s *shop) crashes() {
	s.t.Helper()
	s.pay(paymentBatch)
	running := func(node string) int {
		_, _, open := s.provider.count(s.PID(node))
		return open
	}
	// In a new cluster, a node may have no masters yet, and so no tasks.
	nodes := slices.SortedFunc(slices.Values(s.Nodes()), func(a, b string) int { return running(b) - running(a) })
	first, second := nodes[0], nodes[1]
	interrupted := running(first)
	s.must(s.Kill(first))
	s.wait("the interrupted tasks to run again", func() bool {
		_, starts, _ := s.provider.count(0)
		return starts >= s.payments+interrupted
	})
	s.restart(first)
	for _, node := range []string{first, nodes[2], second} {
		s.provider.release(s.PID(node))
	}
	s.must(s.Kill(second))
	s.restart(second)
	s.provider.release(s.PID(second))
	if starts := s.settle(); starts == s.payments {
		s.t.Error("the crashes interrupted no task")
	}
}

func TestRollingRestartStartsNoTaskTwice(t *testing.T) {
	testkit.Slow(t)
	t.Parallel()
	startShop(t, 3, 0).rollingRestart()
}

func TestResultsOfTasksTakeEffectOnceAfterKills(t *testing.T) {
	testkit.Slow(t)
	t.Parallel()
	startShop(t, 3, 0).crashes()
}

func TestRestartsWithTasksOf20Seconds(t *testing.T) {
	if os.Getenv("LONG") == "" {
		t.Skip("takes more than a minute: use 'make long'")
	}
	t.Parallel()
	for name, run := range map[string]func(*shop){"SIGTERM": (*shop).rollingRestart, "SIGKILL": (*shop).crashes} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			run(startShop(t, 3, 20*time.Second))
		})
	}
}

// The command must not call a node removable while it runs tasks, and their results must arrive.
func TestDecommissionWaitsForTasks(t *testing.T) {
	testkit.Slow(t)
	t.Parallel()
	s := startShop(t, 4, 0)
	s.pay(40)
	// The list comes from n1, which would know its own tasks in any case.
	all := s.tasks(nil).Tasks
	node := all[max(slices.IndexFunc(all, func(t apitypes.TaskView) bool { return t.Node != "n1" }), 0)].Node
	progress, err := os.Create(filepath.Join(s.dir, "progress"))
	s.must(err)
	defer progress.Close()
	command := exec.CommandContext(s.ctx, "ringmaster-payments", "node", "decommission", node,
		"--wait", "--addr", strings.Join(s.Addresses(), ","))
	command.Stdout, command.Stderr = progress, progress
	s.must(command.Start())
	var text []byte
	s.wait("the command to wait for tasks", func() bool {
		text, err = os.ReadFile(progress.Name())
		return err != nil || strings.Contains(string(text), "still runs") || strings.Contains(string(text), "you can stop it")
	})
	if !strings.Contains(string(text), node+" still runs") {
		t.Errorf("the command does not wait: %v\n%s", err, text)
	}
	s.wait("the list to include the removed node", func() bool { return s.tasks(nil).Total == uint64(s.payments) })
	for _, node := range s.Nodes() {
		s.provider.release(s.PID(node))
	}
	s.must(command.Wait())
	s.must(s.Kill(node))
	if starts := s.settle(); starts != s.payments {
		t.Errorf("%d tasks started %d times", s.payments, starts)
	}
}

func TestSingleNodeCommitsItsTasksBeforeItStops(t *testing.T) {
	testkit.Slow(t)
	t.Parallel()
	s := startShop(t, 1, 0)
	s.pay(3)
	s.provider.release(s.terminate("n1"))
	s.restart("n1")
	s.provider.release(s.PID("n1"))
	if starts := s.settle(); starts != s.payments {
		t.Errorf("%d tasks started %d times", s.payments, starts)
	}
}

// A second signal and the end of --task-handover interrupt the tasks, which then run again.
func TestStopWithoutWaitingForTasks(t *testing.T) {
	testkit.Slow(t)
	t.Parallel()
	for _, limit := range []string{"1h", "200ms", "0"} {
		t.Run(limit, func(t *testing.T) {
			t.Parallel()
			s := startShop(t, 1, 0, "--task-handover", limit)
			s.pay(3)
			if pid := s.terminate("n1"); limit == "1h" {
				s.must(syscall.Kill(pid, syscall.SIGTERM))
			}
			s.restart("n1")
			s.provider.release(s.PID("n1"))
			if starts := s.settle(); starts != 2*s.payments {
				t.Errorf("%d tasks started %d times, want twice each", s.payments, starts)
			}
		})
	}
}
