package scalebench

import (
	"context"
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"runtime"
	"runtime/debug"
	"strconv"
	"sync/atomic"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster"
	"github.com/ringmaster/ringmaster/cluster/client"
	"github.com/ringmaster/ringmaster/examples/bank"
	"github.com/ringmaster/ringmaster/examples/bank/bankpb"
	"github.com/ringmaster/ringmaster/internal/load"
	"github.com/ringmaster/ringmaster/messages"
)

var callTimeout = flag.Duration("call-timeout", time.Second, "timeout of each call in BenchmarkOverload")

// peakCallers are the numbers of callers with which BenchmarkOverload looks for the peak.
var peakCallers = []int{64, 256, 1024, crowdCallers}

// BenchmarkOverload compares the calls that are answered in time under overload with the peak, which is the best rate of any number
// of callers. One overload has 4,000 callers. The other starts calls at twice the peak rate, however many are open.
//
// The speed of a virtual machine can halve within seconds. So a second cluster shares the cores, and runs at its peak meanwhile.
func BenchmarkOverload(b *testing.B) {
	b.Run("writes", func(b *testing.B) {
		overload(b, func(*nodes) {}, func() *messages.Call { return writeCall(rand.IntN(*active), valueBytes, *callTimeout) })
	})
	transfers := func(accounts load.Accounts) func(*testing.B) {
		return func(b *testing.B) {
			overload(b, func(n *nodes) { n.openAccounts(accounts) }, func() *messages.Call {
				from, to := accounts.Transfer()
				request := &bankpb.TransferRequest{To: accounts.Key(to), Amount: 1}
				return accountCall(accounts.Key(from), bank.Pay.Name(), request, *callTimeout)
			})
		}
	}
	b.Run("transfers", transfers(load.Accounts{Count: *active}))
	b.Run("one-receiver", transfers(load.Accounts{Count: *active, Receivers: 1}))
	b.Run("100-accounts", transfers(load.Accounts{Count: 100}))
	b.Run("100-tagged", transfers(load.Accounts{Count: 100, Tags: 1}))
}

func accountCall(key, method string, request proto.Message, timeout time.Duration) *messages.Call {
	payload, _ := proto.Marshal(request)
	return &messages.Call{Kind: "account", Key: key, Method: method, Payload: payload, TimeoutMs: uint32(timeout.Milliseconds())}
}

func (n *nodes) openAccounts(accounts load.Accounts) {
	c := n.dial()
	defer c.Close()
	replies := make(chan *messages.Reply, accounts.Count)
	for i := range accounts.Count {
		open := accountCall(accounts.Key(i), bank.Open.Name(), &bankpb.OpenRequest{Deposit: 1e9}, time.Minute)
		c.Go(open, func(reply *messages.Reply) { replies <- reply })
	}
	for range accounts.Count {
		n.check(actors.FromReply(<-replies))
	}
}

// target is a cluster under load, with the failures of its calls.
type target struct {
	client          *client.Client
	next            func() *messages.Call
	failed, unknown atomic.Int64
}

// offer starts calls at a rate, and those of some callers.
func (t *target) offer(ctx context.Context, rate, callers int) *load.Load {
	l := load.New(ctx, func(err error) {
		t.failed.Add(1)
		if !isRefusal(err) {
			t.unknown.Add(1)
		}
	})
	start := func(done func(error)) { callInTime(t.client, t.next(), done) }
	if rate > 0 {
		l.Pace(rate, start)
	}
	for range callers {
		l.Chain(start)
	}
	return l
}

// overload reports the medians of the ratios to the peak, and the unknown outcomes and late answers among all failures.
func overload(b *testing.B, prepare func(*nodes), next func() *messages.Call) {
	debug.SetGCPercent(400) // as in "ringmaster bench"
	clusters := []*nodes{start(b, cluster.DefaultPartitions), start(b, cluster.DefaultPartitions)}
	for _, n := range clusters {
		prepare(n)
	}
	tested := &target{client: clusters[0].dial(), next: next}
	defer tested.client.Close()
	reference := &target{client: clusters[1].dial(), next: next}
	defer reference.client.Close()
	for _, n := range clusters {
		n.isolateCallers()
	}
	best := peakCallers[0]
	// compare returns the rate of the tested cluster as a share of the other one's, and that rate.
	compare := func(rate, callers int) (ratio, peak float64) {
		l := tested.offer(b.Context(), rate, callers)
		beside := reference.offer(b.Context(), 0, best)
		l.Wait(*warmup)
		var got float64
		peak = beside.During(func() { got = l.Measure(*duration).PerSecond() }).PerSecond()
		beside.Stop(b.Context())
		l.Stop(b.Context())
		b.Logf("rate %d, %d callers: %.0f/s; %d callers: %.0f/s", rate, callers, got, best, peak)
		return got / peak, peak
	}
	for _, callers := range peakCallers[1:] {
		if ratio, _ := compare(0, callers); ratio > 1 {
			best = callers
		}
	}
	var peaks, twice, crowd []float64
	for range *runs {
		withCrowd, peak := compare(0, crowdCallers)
		atTwice, _ := compare(max(int(2*peak), 1), 0)
		peaks = append(peaks, peak)
		crowd = append(crowd, withCrowd)
		twice = append(twice, atTwice)
	}
	b.Logf("%d callers reach the peak; ratios at twice the rate %.2f, with the crowd %.2f", best, twice, crowd)
	b.ReportMetric(load.Median(peaks), "peak/s")
	b.ReportMetric(load.Median(twice), "twice-ratio")
	b.ReportMetric(load.Median(crowd), "crowd-ratio")
	b.ReportMetric(100*float64(tested.unknown.Load())/float64(max(tested.failed.Load(), 1)), "%unknown")
}

// isolateCallers gives the callers the first core, and the nodes all others. At twice the rate, the callers would otherwise take
// processor time that the nodes had at the peak.
func (n *nodes) isolateCallers() {
	last := runtime.NumCPU() - 1
	if last == 0 {
		n.b.Skip("needs two cores")
	}
	pin := func(pid, from, to int) {
		n.check(exec.Command("taskset", "--all-tasks", "--cpu-list", "--pid", fmt.Sprint(from, "-", to), strconv.Itoa(pid)).Run())
	}
	for _, name := range n.Nodes() {
		pin(n.PID(name), 1, last)
	}
	pin(os.Getpid(), 0, 0)
	n.b.Cleanup(func() { pin(os.Getpid(), 0, last) })
}

// callInTime makes a call. A success after its timeout counts as an unknown outcome, which is what a caller with a context would get.
func callInTime(c *client.Client, call *messages.Call, done func(error)) {
	began := time.Now()
	c.Go(call, func(reply *messages.Reply) {
		err := actors.FromReply(reply)
		if err == nil && time.Since(began) > *callTimeout {
			err = &actors.Error{Code: actors.CodeOutcomeUnknown, Err: context.DeadlineExceeded}
		}
		done(err)
	})
}
