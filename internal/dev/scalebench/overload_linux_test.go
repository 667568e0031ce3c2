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
func BenchmarkOverload(b *testing.B) {
	b.Run("writes", func(b *testing.B) {
		n := start(b, cluster.DefaultPartitions)
		n.overload(func() *messages.Call { return writeCall(rand.IntN(*active), valueBytes, *callTimeout) })
	})
	transfers := func(accounts load.Accounts) func(*testing.B) {
		return func(b *testing.B) {
			n := start(b, cluster.DefaultPartitions)
			n.openAccounts(accounts)
			n.overload(func() *messages.Call {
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

// overload reports the medians of the ratios to the peak, and the unknown outcomes and late answers among all failures.
func (n *nodes) overload(next func() *messages.Call) {
	debug.SetGCPercent(400) // as in "ringmaster bench"
	n.isolateCallers()
	c := n.dial()
	defer c.Close()
	var failed, unknown int64
	measure := func(rate, callers int) float64 {
		var refused, others atomic.Int64
		l := load.New(n.b.Context(), func(err error) {
			if isRefusal(err) {
				refused.Add(1)
			} else {
				others.Add(1)
			}
		})
		start := func(done func(error)) { callInTime(c, next(), done) }
		if rate > 0 {
			l.Pace(rate, start)
		}
		for range callers {
			l.Chain(start)
		}
		l.Wait(*warmup)
		before := n.cpu()
		perSecond := l.Measure(*duration).PerSecond()
		cores := (n.cpu() - before).Seconds() / duration.Seconds()
		l.Stop(n.b.Context())
		n.b.Logf("rate %d, %d callers: %.0f/s on %.2f cores; %d refused, %d unknown",
			rate, callers, perSecond, cores, refused.Load(), others.Load())
		failed += refused.Load() + others.Load()
		unknown += others.Load()
		return perSecond
	}
	// Each run measures the peak again. The best of several samples would be too high on a machine whose speed drifts.
	var best int
	var bestRate float64
	for _, callers := range peakCallers {
		if rate := measure(0, callers); rate > bestRate {
			best, bestRate = callers, rate
		}
	}
	var peaks, twice, crowd []float64
	for range *runs {
		withCrowd := measure(0, crowdCallers)
		peak := measure(0, best)
		peaks = append(peaks, peak)
		crowd = append(crowd, withCrowd/peak)
		twice = append(twice, measure(max(int(2*peak), 1), 0)/peak)
	}
	n.b.Logf("%d callers reach the peak; ratios at twice the rate %.2f, with the crowd %.2f", best, twice, crowd)
	n.b.ReportMetric(load.Median(peaks), "peak/s")
	n.b.ReportMetric(load.Median(twice), "twice-ratio")
	n.b.ReportMetric(load.Median(crowd), "crowd-ratio")
	n.b.ReportMetric(100*float64(unknown)/float64(max(failed, 1)), "%unknown")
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
