package scalebench

import (
	"flag"
	"math/rand/v2"
	"runtime/debug"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/cluster/client"
	"github.com/ringmaster/ringmaster/examples/register/registerpb"
	"github.com/ringmaster/ringmaster/messages"
)

var (
	callers  = flag.Int("callers", 256, "callers, each of which waits for its reply")
	active   = flag.Int("active", 10_000, "actors that the callers write to")
	warmup   = flag.Duration("warmup", 10*time.Second, "time under load before a measurement")
	duration = flag.Duration("duration", 10*time.Second, "length of a measurement")
)

const valueBytes = 64

// load writes to random registers.
type load struct {
	nodes   *nodes
	client  *client.Client
	keys    int
	payload func() []byte
	running sync.WaitGroup
	stopped atomic.Bool

	mu   sync.Mutex
	took []time.Duration
	// problem is the newest error of the failed calls.
	failed  int
	problem string
}

func (n *nodes) dial() *client.Client {
	c, err := client.Dial(n.b.Context(), n.Addresses())
	n.check(err)
	return c
}

// load starts the callers and warms up. With a rate, calls start at fixed intervals instead,
// however many are pending.
func (n *nodes) load(keys, rate int) *load {
	payload, err := proto.Marshal(&registerpb.WriteRequest{Value: strings.Repeat(".", valueBytes)})
	n.check(err)
	return n.loadWith(keys, rate, func() []byte { return payload })
}

// loadWith is load with other requests.
func (n *nodes) loadWith(keys, rate int, payload func() []byte) *load {
	debug.SetGCPercent(400) // as in "ringmaster bench"
	l := &load{nodes: n, client: n.dial(), keys: keys, payload: payload}
	if rate > 0 {
		l.running.Go(func() {
			for due := time.Now(); !l.stopped.Load(); due = due.Add(time.Second / time.Duration(rate)) {
				pause(time.Until(due))
				l.call(due, false)
			}
		})
	} else {
		for range *callers {
			l.call(time.Now(), true)
		}
	}
	pause(*warmup)
	return l
}

// call makes one call. With again, its reply starts the next.
func (l *load) call(began time.Time, again bool) {
	l.running.Add(1)
	call := &messages.Call{Kind: "register", Key: strconv.Itoa(rand.IntN(l.keys)), Method: "Write", Payload: l.payload(), TimeoutMs: 5000}
	l.client.Go(call, func(reply *messages.Reply) {
		defer l.running.Done()
		now := time.Now()
		l.mu.Lock()
		l.took = append(l.took, now.Sub(began))
		if reply.GetCode() != messages.Code_CODE_OK {
			l.failed++
			l.problem = reply.GetMessage()
		}
		l.mu.Unlock()
		if again && !l.stopped.Load() {
			l.call(now, true)
		}
	})
}

// stop ends the load. It fails the benchmark if a call failed.
func (l *load) stop() {
	l.stopped.Store(true)
	l.running.Wait()
	l.client.Close()
	if l.failed > 0 {
		l.nodes.b.Errorf("%d calls failed, the last one with: %s", l.failed, l.problem)
	}
}

// sample describes the calls that ended in a period.
type sample struct {
	took      []time.Duration
	perSecond float64
}

// during returns the calls that end while f runs.
func (l *load) during(f func()) sample {
	l.take()
	began := time.Now()
	f()
	took := l.take()
	return sample{took, float64(len(took)) / time.Since(began).Seconds()}
}

func (l *load) take() []time.Duration {
	l.mu.Lock()
	took := l.took
	l.took = nil
	l.mu.Unlock()
	return took
}

func (l *load) measure() sample { return l.during(func() { pause(*duration) }) }

// millis returns a percentile of the calls' times.
func (s sample) millis(p int) float64 { return percentile(s.took, p).Seconds() * 1000 }

func percentile[T time.Duration | float64](all []T, p int) T {
	slices.Sort(all)
	return all[(len(all)*p+99)/100-1]
}
