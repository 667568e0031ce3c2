package clients_test

import (
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os/exec"
	"strconv"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/actors/testdata/statepb"
	"github.com/ringmaster/ringmaster/internal/dev/testnodes"
	"github.com/ringmaster/ringmaster/internal/sched"
	"github.com/ringmaster/ringmaster/messages/runpb"
)

// The spare addresses of the load balancer, and of the two workers behind it.
const balancerAddr, oldWorkerAddr, newWorkerAddr = 2, 3, 4

// function is the function of an attempt, which waits for its next order.
type function struct {
	attempt, process int
	order            chan string
}

// probeRun is a run whose task follows the test's orders.
type probeRun struct {
	id        string
	functions chan function
}

// serveOrder blocks a function until the test has an order for it.
func (s *stage) serveOrder(w http.ResponseWriter, r *http.Request) {
	f := function{order: make(chan string, 1)}
	f.attempt, _ = strconv.Atoi(r.PathValue("attempt"))
	f.process, _ = strconv.Atoi(r.PathValue("process"))
	run, _ := s.probes.Load(r.PathValue("run"))
	run.(probeRun).functions <- f
	select {
	case order := <-f.order:
		io.WriteString(w, order)
	case <-r.Context().Done():
	}
}

func (r probeRun) next(t *testing.T) function {
	t.Helper()
	select {
	case f := <-r.functions:
		return f
	case <-limited(t).Done():
		t.Fatalf("no function of %s has asked for an order", r.id)
		return function{}
	}
}

// start starts a run. variant is "" or "Limited".
func (s *suite) start(t *testing.T, name, variant string) probeRun {
	task := "Remote"
	if s.language == "Go" {
		task = "Local"
	}
	run := probeRun{t.Name() + "/" + name, make(chan function, 16)}
	s.probes.Store(run.id, run)
	_, err := probe.Start(limited(t), s.client, run.id, &statepb.Leaf{Text: task + variant})
	check(t, err)
	return run
}

// finish gives the same order to all further attempts of a run, and returns its result or the code of its failure.
func (s *suite) finish(t *testing.T, run probeRun, order string) (value kinds, code string, attempts []function) {
	ctx := limited(t)
	values := make(chan kinds, 1)
	go func() {
		value, _ := probe.Wait(ctx, s.client, run.id) // the status has the failure
		values <- value
	}()
	for {
		select {
		case f := <-run.functions:
			attempts = append(attempts, f)
			f.order <- order
		case value := <-values:
			info, err := probe.Status(ctx, s.client, run.id)
			check(t, err)
			return value, info.GetFailure().GetCode(), attempts
		}
	}
}

func (s *suite) testTasks(t *testing.T) {
	if s.program != nil {
		s.testShutdown(t)
	}
	t.Run("results", s.testResults)
	t.Run("failures", s.testFailures)
	t.Run("cancellation", s.testCancellation)
}

func (s *suite) testResults(t *testing.T) {
	for _, test := range s.values() {
		if test.Request {
			continue
		}
		t.Run(test.Name, func(t *testing.T) {
			value, code, attempts := s.finish(t, s.start(t, "run", ""), test.Name)
			if len(attempts) != 1 || (test.Stored == nil && code != "failed") || (test.Stored != nil && !test.accepts(t, value)) {
				t.Errorf("got %v and the code %q after %d attempts, want one of %q", value, code, len(attempts), test.Stored)
			}
		})
	}
}

func (s *suite) testFailures(t *testing.T) {
	for _, test := range s.Failures {
		t.Run(test.Order, func(t *testing.T) {
			if _, code, attempts := s.finish(t, s.start(t, "run", ""), test.Order); code != test.Code || len(attempts) != test.Attempts {
				t.Errorf("got the code %q after %d attempts, want %+v", code, len(attempts), test)
			}
		})
	}
}

// A canceled function keeps its permit, and delays the compensation, until it returns.
func (s *suite) testCancellation(t *testing.T) {
	canceled := s.start(t, "canceled", "Limited")
	canceled.next(t).order <- "await cancellation"
	waiting := s.start(t, "waiting", "Limited")
	_, err := probe.Cancel(limited(t), s.client, canceled.id, &runpb.CancelRequest{})
	check(t, err)
	lingering := canceled.next(t)
	for i := range 5 { // the cluster gets the chance to go on too early
		s.finish(t, s.start(t, fmt.Sprint("other", i), ""), anyValue)
	}
	info, err := probe.Status(limited(t), s.client, canceled.id)
	if err != nil || info.GetEnded() || len(waiting.functions) > 0 {
		t.Errorf("while the canceled function runs, %d more have started, and its run is %v, %v", len(waiting.functions), info, err)
	}
	lingering.order <- anyValue
	if _, code, attempts := s.finish(t, waiting, anyValue); code != "" || len(attempts) != 1 {
		t.Errorf("the next run got the code %q after %d attempts", code, len(attempts))
	}
}

func (s *suite) testGateways(t *testing.T) {
	b := newBalancer(t, s.nodes.SpareAddr(balancerAddr))
	for i, refusal := range s.Gateways {
		m := &mock{responses: []response{refusal, {Status: http.StatusBadGateway}, {Status: http.StatusBadGateway}}}
		gateway := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			w.Header().Set("Connection", "close")
			m.next(r.Header.Get("Webhook-Id")).write(w)
		}))
		t.Cleanup(gateway.Close)
		b.target.Store(gateway.Listener.Addr().String())
		s.finish(t, s.start(t, strconv.Itoa(i), ""), anyValue)
		m.checkAttempts(t)
	}
}

// testShutdown replaces a busy worker, which must cost no attempt. The new worker runs until the end of the test.
func (s *suite) testShutdown(t *testing.T) {
	const load = 20
	b := newBalancer(t, s.nodes.SpareAddr(balancerAddr))
	old := s.startWorker(t, b, oldWorkerAddr)
	var runs []probeRun
	var running []function
	for i := range load {
		runs = append(runs, s.start(t, fmt.Sprint("before", i), ""))
		running = append(running, runs[i].next(t))
	}
	successor := s.startWorker(t, b, newWorkerAddr)
	check(t, old.Process.Signal(syscall.SIGTERM))
	s.awaitWorker(t, oldWorkerAddr, false)
	for i, run := range runs {
		// The earlier runs have left idle connections to the old worker.
		_, code, attempts := s.finish(t, s.start(t, fmt.Sprint("after", i), ""), anyValue)
		if code != "" || len(attempts) != 1 || attempts[0].attempt != 1 || attempts[0].process != successor.Process.Pid {
			t.Errorf("a new run got the code %q after %+v, want one attempt in process %d", code, attempts, successor.Process.Pid)
		}
		running[i].order <- anyValue
		if _, code, attempts := s.finish(t, run, anyValue); code != "" || len(attempts) > 0 {
			t.Errorf("%s got the code %q after %d further attempts", run.id, code, len(attempts))
		}
	}
	check(t, old.Wait())
}

// startWorker starts a process, and sends all new connections to it.
func (s *suite) startWorker(t *testing.T, b *balancer, spare int) *exec.Cmd {
	_, port, _ := net.SplitHostPort(s.nodes.SpareAddr(spare))
	worker := s.command(limited(t), s.program[0], s.arguments(port)...)
	worker.Stderr = t.Output()
	check(t, worker.Start())
	t.Cleanup(func() { worker.Wait() })
	s.awaitWorker(t, spare, true)
	b.target.Store(s.nodes.SpareAddr(spare))
	return worker
}

func (s *suite) awaitWorker(t *testing.T, spare int, healthy bool) {
	for ctx := limited(t); testnodes.Answers(ctx, "http://"+s.nodes.SpareAddr(spare)) != healthy; {
		check(t, sched.Sleep(ctx, 20*time.Millisecond))
	}
}

// balancer passes each new TCP connection to its current target.
type balancer struct{ target atomic.Value }

func newBalancer(t *testing.T, address string) *balancer {
	listener, err := net.Listen("tcp", address)
	check(t, err)
	t.Cleanup(func() { listener.Close() })
	b := &balancer{}
	go func() {
		for {
			conn, err := listener.Accept()
			if err != nil {
				return
			}
			go b.forward(conn)
		}
	}()
	return b
}

func (b *balancer) forward(node net.Conn) {
	defer node.Close()
	target, _ := b.target.Load().(string)
	worker, err := net.Dial("tcp", target)
	if err != nil {
		return
	}
	go func() {
		io.Copy(worker, node)
		worker.Close()
	}()
	io.Copy(node, worker)
}
