package scalebench

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"maps"
	"math/rand/v2"
	"net/http"
	"os"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster"
	"github.com/ringmaster/ringmaster/cluster/client"
	"github.com/ringmaster/ringmaster/internal/dev/testkit"
	"github.com/ringmaster/ringmaster/internal/dev/testnodes"
	"github.com/ringmaster/ringmaster/internal/load"
	"github.com/ringmaster/ringmaster/internal/sched"
)

// crowdCallers is the number of callers in the largest overload.
const crowdCallers = 4000

func isRefusal(err error) bool {
	return actors.CodeOf(err) == actors.CodeUnavailable || actors.CodeOf(err) == actors.CodeOverloaded
}

// slowLoop implements fault.Points. In virtual time, computing is free, so it makes a node's loop wait for each step instead.
type slowLoop struct{}

var stepTimes = map[string]time.Duration{
	"coordinator.take": 100 * time.Microsecond, "replica.turnsDone": time.Millisecond,
	"replica.prepare": time.Millisecond, "replica.decide": time.Millisecond,
}

func (slowLoop) Here(point string)   { spend(stepTimes[point]) }
func (slowLoop) Fails(string) bool   { return false }
func (slowLoop) Reached(string)      {}
func (slowLoop) Planted(string) bool { return false }

func spend(d time.Duration) {
	if d > 0 {
		_ = sched.Sleep(context.Background(), d) // the context never ends
	}
}

type (
	text  = *wrapperspb.StringValue
	count = *wrapperspb.Int64Value
)

var (
	// The request of each command names its receivers. In that of Chain, each receiver passes on the rest.
	addTally     = actors.NewCommand[text, text]("tally", "Add")
	chainTally   = actors.NewCommand[text, text]("tally", "Chain")
	slowTally    = actors.NewCommand[text, text]("tally", "Slow")
	forwardTally = actors.NewCommand[text, text]("tally", "Forward")
	payTally     = actors.NewCommand[text, text]("tally", "Pay")
	creditTally  = actors.NewCommand[text, text]("tally", "Credit")
	askTally     = actors.NewCommand[text, text]("tally", "Ask")
	readTally    = actors.NewQuery[text, text]("tally", "Read")
)

// slowHandlerTime is that of Slow and Read. creditTime is that of Credit, which Pay sends.
const slowHandlerTime, creditTime = 50 * time.Millisecond, 200 * time.Millisecond

// threeReceivers is a request of Pay whose handlers take most of a timeout of 1 s.
const threeReceivers = "stock tax shop"

func tallies() *actors.Behavior {
	type turn = *actors.Tx[count]
	return actors.Define("tally",
		actors.On(addTally, func(tx turn, m text) (text, error) {
			tx.State.Value++
			for key := range strings.FieldsSeq(m.GetValue()) {
				addTally.Send(tx, key, &wrapperspb.StringValue{}, actors.Atomic())
			}
			return nil, nil
		}),
		actors.On(chainTally, func(tx turn, m text) (text, error) {
			tx.State.Value++
			if key, rest, _ := strings.Cut(m.GetValue(), " "); key != "" {
				chainTally.Send(tx, key, wrapperspb.String(rest), actors.Atomic())
			}
			return nil, nil
		}),
		actors.On(slowTally, func(tx turn, _ text) (text, error) {
			spend(slowHandlerTime)
			tx.State.Value++
			return nil, nil
		}),
		actors.On(payTally, func(tx turn, m text) (text, error) {
			tx.State.Value++
			for key := range strings.FieldsSeq(m.GetValue()) {
				creditTally.Send(tx, key, &wrapperspb.StringValue{}, actors.Atomic())
			}
			return nil, nil
		}),
		actors.On(creditTally, func(tx turn, _ text) (text, error) {
			spend(creditTime)
			tx.State.Value++
			return nil, nil
		}),
		actors.On(forwardTally, func(tx turn, m text) (text, error) { return slowTally.Forward(tx, m.GetValue(), m) }),
		actors.On(askTally, func(tx turn, m text) (text, error) {
			tx.State.Value++
			return readTally.Ask(tx, m.GetValue(), m).Get(), nil
		}),
		actors.Read(readTally, func(actors.View[count], text) (text, error) {
			spend(slowHandlerTime)
			return nil, nil
		}))
}

// tallyLoad describes calls. In the key and the request, # is the number of the call, and each % a random number below hot.
// A | separates requests of which each call takes one.
type tallyLoad struct {
	method, key, request string
	hot                  int
	// callers reach the peak rate.
	callers int
	timeout time.Duration
	// overHTTP sends all calls to one node, and never pauses after a refusal.
	overHTTP bool
}

// bounds has the least shares of the peak at twice its rate and with the crowd, and the largest share of unknown outcomes among failures.
type bounds struct{ twice, crowd, unknown float64 }

var targets = bounds{0.9, 0.5, 0.01}

// looseBounds are for the loads that meet the targets with too little room for the scheduler's randomness, or miss them.
var looseBounds = map[string]bounds{
	"one receiver": {0.8, 0.5, 0.01}, "accounts": {0.8, 0.5, 0.01}, "tagged accounts": {0.85, 0.5, 0.01},
	"chains": {0.9, 0.5, 0.02}, "3 slow": {0.75, 0.5, 0.01},
	// Each master admits at least one transaction, and two in opposite orders waste a slow handler.
	"2 slow, any order": {0.6, 0.2, 0.01},
}

// These nodes are some twenty times slower than real ones, so the crowd is twenty times as large for them. Without admission control,
// most loads get no answer in time at all.
func TestMoreLoadMeansNoLessUsefulWork(t *testing.T) {
	testkit.Slow(t)
	const s = time.Second
	loads := map[string]tallyLoad{
		"votes":    {"Add", "k#", "candidate% district%", 60, 60, s, false},
		"forwards": {"Forward", "k#", "shop", 1, 4, s, false},
		"2 slow":   {"Pay", "k#", "stock shop", 1, 1, s, false},
	}
	if os.Getenv("LONG") != "" {
		maps.Copy(loads, map[string]tallyLoad{
			"commands":          {"Add", "k%", "", 10_000, 200, s, false},
			"pairs":             {"Add", "k#", "r%", 10_000, 100, s, false},
			"accounts":          {"Add", "k%", "k%", 100, 100, s, false},
			"tagged accounts":   {"Add", "{t}k%", "{t}k%", 100, 30, s, false},
			"one group":         {"Add", "{t}k#", "{t}a% {t}b%", 60, 30, s, false},
			"one receiver":      {"Add", "k#", "shop", 1, 100, s, false},
			"chains":            {"Chain", "k#", "order# candidate% district%", 10, 20, s, false},
			"slow actor":        {"Slow", "k", "", 1, 4, s, false},
			"2 slow, any order": {"Pay", "k#", "stock shop|shop stock", 1, 1, s, false},
			"3 slow":            {"Pay", "k#", threeReceivers, 1, 1, s, false},
			"slow query":        {"Read", "k", "", 1, 4, s, false},
			"asks":              {"Ask", "k#", "shop", 1, 4, s, false},
			"forwards via HTTP": {"Forward", "k#", "shop", 1, 4, 5 * s, true},
			"slow via HTTP":     {"Slow", "k%", "", 3, 12, 5 * s, true},
			"votes via HTTP":    {"Add", "k#", "candidate% district%", 60, 60, s, true},
		})
	}
	for name, l := range loads {
		want := cmp.Or(looseBounds[name], targets)
		t.Run(name, func(t *testing.T) { testnodes.InVirtualTime(t, func(t *testing.T) { l.compare(t, want) }) })
	}
}

func (l tallyLoad) compare(t *testing.T, want bounds) {
	local, err := cluster.StartLocal(t.Context(), 3, cluster.Config{
		Listen: "127.0.0.1:0", Behaviors: []*actors.Behavior{tallies()}, Partitions: 24, Loops: 1, Memory: 2 << 30, Faults: slowLoop{},
		Logger: slog.New(slog.DiscardHandler),
	})
	if err != nil {
		t.Fatal(err)
	}
	defer local.Kill()
	if err := local.Ready(t.Context()); err != nil {
		t.Fatal(err)
	}
	c, err := client.Dial(t.Context(), local.Addrs())
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	web := &http.Client{Transport: &http.Transport{DialContext: sched.Dial, MaxIdleConnsPerHost: crowdCallers}}
	defer web.CloseIdleConnections()
	var calls atomic.Int64
	call := func() error {
		number := strconv.FormatInt(calls.Add(1), 10)
		key := l.fill(l.key, number)
		requests := strings.Split(l.request, "|")
		request := l.fill(requests[rand.IntN(len(requests))], number)
		if request == key {
			request += "-savings" // an actor can't send to itself atomically
		}
		if l.overHTTP {
			return l.post(t.Context(), web, "http://"+local.Addrs()[0]+"/v1/actors/tally/"+key+"/"+l.method, request)
		}
		ctx, cancel := context.WithTimeout(t.Context(), l.timeout)
		defer cancel()
		if l.method == readTally.Name() {
			_, err := readTally.Call(ctx, c, key, wrapperspb.String(request))
			return err
		}
		_, err := actors.NewCommand[text, text]("tally", l.method).Call(ctx, c, key, wrapperspb.String(request))
		return err
	}
	peak := l.measure(t, want, call, 0, l.callers)
	if got := l.measure(t, want, call, int(2*peak), 0); got < want.twice*peak {
		t.Errorf("twice the peak rate: %.1f calls per second are answered in time, want %v of %.1f", got, want.twice, peak)
	}
	crowd := crowdCallers
	if l.overHTTP {
		crowd = 400 // the network in memory accepts no more connections at once
	} else if l.request == threeReceivers {
		crowd = crowdCallers / 20 // these nodes would need more time to read a larger wave of calls than the handlers leave
	}
	if got := l.measure(t, want, call, 0, crowd); got < want.crowd*peak {
		t.Errorf("%d callers: %.1f calls per second are answered in time, want %v of %.1f", crowd, got, want.crowd, peak)
	}
}

func (l tallyLoad) fill(pattern, number string) string {
	for strings.Contains(pattern, "%") {
		pattern = strings.Replace(pattern, "%", strconv.Itoa(rand.IntN(l.hot)), 1)
	}
	return strings.ReplaceAll(pattern, "#", number)
}

func (l tallyLoad) post(ctx context.Context, web *http.Client, url, body string) error {
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, url, strings.NewReader(strconv.Quote(body)))
	if err != nil {
		return err
	}
	request.Header.Set("Request-Timeout", l.timeout.String())
	response, err := web.Do(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	var reply any
	err = json.NewDecoder(response.Body).Decode(&reply)
	switch response.StatusCode {
	case http.StatusOK:
		return err
	case http.StatusTooManyRequests:
		return &actors.Error{Code: actors.CodeOverloaded}
	}
	return fmt.Errorf("%s: %v", response.Status, reply)
}

// measure returns the calls per second that succeed in time, and checks that the others are refusals.
func (l tallyLoad) measure(t *testing.T, want bounds, call func() error, rate, callers int) float64 {
	var mu sync.Mutex
	var failed, unknown int
	var example error
	running := load.New(t.Context(), func(err error) {
		mu.Lock()
		defer mu.Unlock()
		failed++
		if !isRefusal(err) {
			unknown++
			example = err
		}
	})
	if rate > 0 {
		running.Pace(rate, func(done func(error)) { go func() { done(call()) }() })
	}
	for range callers {
		running.Go(call)
	}
	running.Wait(2 * l.timeout)
	span := 3 * l.timeout
	if l.method == payTally.Name() {
		span *= 4 // only two calls end in a second
	}
	perSecond := running.Measure(span).PerSecond()
	succeeded := running.Stop(t.Context())
	t.Logf("rate %d, %d callers: %.1f/s; %d succeeded, %d failed, %d unknown", rate, callers, perSecond, succeeded, failed, unknown)
	allowed := want.unknown * float64(failed)
	if callers == l.callers { // at the peak, too few calls fail for a share of them to mean anything
		allowed = max(allowed, 1, float64(succeeded)/500)
	}
	if float64(unknown) > allowed {
		t.Errorf("%d of %d failures are no refusals, such as: %v", unknown, failed, example)
	}
	return perSecond
}
