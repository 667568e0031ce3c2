//go:build linux

package main

import (
	"context"
	"errors"
	"math/rand/v2"
	"strconv"
	"time"

	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/actors"
	goclient "github.com/ringmaster/ringmaster/cluster/client"
	"github.com/ringmaster/ringmaster/internal/load"
	"github.com/ringmaster/ringmaster/internal/sched"
)

// An effect is a row of the table of -effects.
type effect struct {
	name, label string
	measure     func(*effectRun) (result, error)
}

// effects run in this order. Those that leave many rows behind come last.
var effects = []effect{
	{"read", "a query", calling(readTally)},
	{"lookup", "an index lookup with about one match", lookUpItems},
	{"page", "a query of a bucket's newest 20 entries", paging(func() string { return "" })},
	{"page-uncached", "the same with a new range each time", paging(func() string { return "z" + freshKey() })},
	{"chain", "one chain of sends", tokens{start: tallyHop, calls: 1, size: 1000, ends: 1, sends: 1001}.measure},
	{"chain-tag", "the same within a tag", tokens{start: tallyHopNear, calls: 1, size: 3000, ends: 1, sends: 3001}.measure},
	{"scatter", "100 sends per turn, and one from each receiver", scattered.measure},
	{"sends-tag", "256 chains of sends within a tag", chains(tallyHopNear).measure},
	{"sends", "256 chains of sends", chains(tallyHop).measure},
	{"plain", "a plain write", commanding(tallyAdd)},
	{"keyed", "a write with an idempotency key", calling(addWithKey)},
	{"ask", "a write with an ask", commanding(tallyAsk)},
	{"index", "a write of an indexed field", calling(setItem)},
	{"timer", "a write that moves a timer", commanding(tallyRemind)},
	{"emit", "a write with an event", commanding(tallyEmit)},
	{"append", "a write that appends to a bucket", commanding(tallyAppend)},
	{"change", "a write that reads and sets an entry", commanding(tallyChange)},
	{"create", "a write that creates its actor", calling(createTally)},
}

const (
	effectCallers = 256
	// bystanderRate is the number of plain writes per second whose latency is measured beside a load.
	bystanderRate = 20
	// finishPoll is the interval at which the finished tokens are counted, for up to tokensTimeout.
	finishPoll, tokensTimeout = 10 * time.Millisecond, time.Minute
)

// An effectRun is one cluster of Ringmaster that gets one load after another.
type effectRun struct {
	*run
	options  options
	conn     *goclient.Client
	hasPages bool
}

// priceOnRingmaster creates the actors, so that no load pays for that.
func priceOnRingmaster(r *run, o options) (pricer, error) {
	conn, err := dialGo(r)
	if err != nil {
		return nil, err
	}
	er := &effectRun{run: r, options: o, conn: conn}
	return func(e effect) (result, error) { return e.measure(er) }, er.callEach(tallyAdd, tallies, func(int) int { return 1 })
}

func anyTally() string { return strconv.Itoa(rand.IntN(tallies)) }

func freshKey() string { return strconv.FormatUint(rand.Uint64(), 36) }

func (r *effectRun) call(command tallyCommand, key string, n int) error {
	_, err := command.Call(r.ctx, r.conn, key, wrapperspb.UInt64(uint64(n)))
	return err
}

// callEach calls the first count actors once.
func (r *effectRun) callEach(command tallyCommand, count int, request func(key int) int) error {
	r.keys = count
	return r.fill(func(_ context.Context, key int) error { return r.call(command, strconv.Itoa(key), request(key)) })
}

func readTally(r *effectRun) error {
	_, err := tallyGet.Call(r.ctx, r.conn, anyTally(), nil)
	return err
}

func addWithKey(r *effectRun) error {
	_, err := tallyAdd.Call(r.ctx, r.conn, anyTally(), wrapperspb.UInt64(1), actors.Idempotent(freshKey()))
	return err
}

func setItem(r *effectRun) error { return r.call(itemSet, anyTally(), rand.IntN(tallies)) }

func createTally(r *effectRun) error { return r.call(tallyAdd, freshKey(), 1) }

func commanding(command tallyCommand) func(*effectRun) (result, error) {
	return calling(func(r *effectRun) error { return r.call(command, anyTally(), 1) })
}

func calling(call func(*effectRun) error) func(*effectRun) (result, error) {
	return func(r *effectRun) (result, error) { return r.measureCalls(func() error { return call(r) }) }
}

func paging(before func() string) func(*effectRun) (result, error) {
	return func(r *effectRun) (result, error) {
		readPage := func(ctx context.Context, key int) error {
			_, err := tallyPage.Call(ctx, r.conn, strconv.Itoa(key), wrapperspb.String(before()))
			return err
		}
		if !r.hasPages {
			r.hasPages = true
			// The warm-up is too short to reach each actor twice, which fills its cache.
			err := errors.Join(r.callEach(tallyAppend, tallies, func(int) int { return pageEntries }), r.fill(readPage), r.fill(readPage))
			if err != nil {
				return result{}, err
			}
		}
		return r.measureCalls(func() error { return readPage(r.ctx, rand.IntN(tallies)) })
	}
}

func lookUpItems(r *effectRun) (result, error) {
	lookUp := func(ctx context.Context) error {
		_, err := actors.ListStates[number](ctx, r.conn, actors.ListQuery{Kind: "item", Where: "value = " + anyTally(), Limit: pageEntries})
		return err
	}
	if err := r.callEach(itemSet, tallies, func(int) int { return rand.IntN(tallies) }); err != nil {
		return result{}, err
	}
	if err := r.cluster.await(r.ctx, lookUp); err != nil { // a new index may not be ready
		return result{}, err
	}
	return r.measureCalls(func() error { return lookUp(r.ctx) })
}

// measureCalls runs the callers beside a bystander, whose latency is that of the result.
func (r *effectRun) measureCalls(call func() error) (figures result, err error) {
	callers := startCallers(r.run, call)
	bystander := load.New(r.ctx, r.fail)
	bystander.Pace(bystanderRate, func(done func(error)) {
		go func() { done(r.call(tallyAdd, anyTally(), 1)) }()
	})
	callers.Wait(r.options.warmup)
	waits := bystander.During(func() {
		figures, err = r.timed(func() (int64, error) { return callers.Measure(r.options.duration).Calls(), nil })
	})
	figures.p50Millis = waits.Millis(50)
	bystander.Stop(r.ctx)
	callers.Stop(r.ctx)
	return figures, err
}

func startCallers(r *run, call func() error) *load.Load {
	callers := load.New(r.ctx, r.fail)
	for range effectCallers {
		callers.Go(call)
	}
	return callers
}

// timed returns the rate and the CPU time of the operations that work counts.
func (r *run) timed(work func() (int64, error)) (result, error) {
	before, errBefore := r.cluster.usage()
	began := time.Now()
	count, err := work()
	took := time.Since(began)
	after, errAfter := r.cluster.usage()
	if err := errors.Join(context.Cause(r.ctx), errBefore, err, errAfter); err != nil {
		return result{}, err
	}
	if count == 0 {
		return result{}, errNoCalls
	}
	var cpu time.Duration
	for i := range after {
		cpu += after[i].CPU - before[i].CPU
	}
	return result{perSecond: float64(count) / took.Seconds(), cpuMicros: float64(cpu.Microseconds()) / float64(count)}, nil
}

// tokens is a load of sends. Each of its calls has the request size, and causes sends, of which ends go to the finish line.
type tokens struct {
	start                    tallyCommand
	calls, size, ends, sends int
}

var scattered = tokens{start: tallyScatter, calls: effectCallers, size: 100, ends: 100, sends: 200}

func chains(start tallyCommand) tokens {
	return tokens{start: start, calls: effectCallers, size: 200, ends: 1, sends: 201}
}

// measure runs waves of tokens. A wave can't be cut short, so none starts in the second half of the duration.
func (t tokens) measure(r *effectRun) (result, error) {
	return r.timed(func() (sends int64, err error) {
		for began := time.Now(); err == nil && time.Since(began) < r.options.duration/2; {
			err = t.wave(r)
			sends += int64(t.calls * t.sends)
		}
		return sends, err
	})
}

// wave starts the tokens, and waits until all have finished.
func (t tokens) wave(r *effectRun) error {
	ctx, cancel := context.WithTimeout(r.ctx, tokensTimeout)
	defer cancel()
	finished, err := tallyGet.Call(ctx, r.conn, finishLine, nil)
	if err != nil {
		return err
	}
	want := finished.GetValue() + uint64(t.calls*t.ends)
	err = r.callEach(t.start, t.calls, func(int) int { return t.size })
	for err == nil && finished.GetValue() < want {
		_ = sched.Sleep(ctx, finishPoll) // the call reports the end of the context
		finished, err = tallyGet.Call(ctx, r.conn, finishLine, nil)
	}
	return err
}
