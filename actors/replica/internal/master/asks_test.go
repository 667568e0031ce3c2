package master

import (
	"strconv"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/internal/topic"
	"github.com/ringmaster/ringmaster/actors/replica/internal/guard"
	"github.com/ringmaster/ringmaster/examples/counter/counterpb"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/internal/turnwatch"
	"github.com/ringmaster/ringmaster/messages"
)

type counterTx = *actors.Tx[*counterpb.Counter]

var (
	runJob = actors.NewCommand[*counterpb.AddRequest, *counterpb.Count]("counter", "Job")
	// pad replies with as many bytes as the request says. It rejects 0.
	pad  = actors.NewQuery[*wrapperspb.Int64Value, *wrapperspb.BytesValue]("counter", "Pad")
	news = actors.NewTopic[*counterpb.AddRequest]("news")
)

// newJobFixture has counters whose command Job calls a function with the request's number.
func newJobFixture(t *testing.T, job func(counterTx, int64), options ...actors.Option) *fixture {
	f := newLocalFixture(t)
	f.env.Cfg.Limits.UnwrittenBytes = requestBytesMin / requestsShare
	f.host.Turns.TaskOptions = nil
	f.env.Cfg.Behaviors[protocol.TopicKind] = topic.Behavior()
	f.deployJob(job, options...)
	return f
}

func (f *fixture) deployJob(job func(counterTx, int64), options ...actors.Option) {
	b := counter(append(options,
		actors.On(runJob, func(tx counterTx, m *counterpb.AddRequest) (*counterpb.Count, error) {
			job(tx, m.GetDelta())
			return nil, nil
		}),
		actors.Read(pad, func(_ actors.View[*counterpb.Counter], m *wrapperspb.Int64Value) (*wrapperspb.BytesValue, error) {
			if m.GetValue() == 0 {
				return nil, actors.Reject("empty", "nothing to pad")
			}
			return wrapperspb.Bytes(make([]byte, m.GetValue())), nil
		}))...)
	f.env.Cfg.Behaviors["counter"] = b
	f.env.Cfg.Turns = turnwatch.New([]*actors.Behavior{b})
	f.host.Turns.Host.CountIncident = f.env.Cfg.Turns.CountIncident
}

func (f *fixture) incidents(incident protocol.Incident) uint64 {
	return f.env.Cfg.Turns.Incidents[turnwatch.KindIncident{Kind: "counter", Incident: incident}].Count.Load()
}

// deliverFor passes some ticks, and delivers all sends and asks after each.
func (f *fixture) deliverFor(ticks int) {
	for range ticks {
		f.ticks(1)
		f.deliverAll()
	}
}

func wantSuccess(t *testing.T, calls ...*pending) {
	t.Helper()
	for i, p := range calls {
		if p.GetCode() != messages.Code_CODE_OK {
			t.Fatalf("call %d of %d: got %v", i, len(calls), p.Reply)
		}
	}
}

func TestConcurrentCommandsPublishToNumberedTopics(t *testing.T) {
	f := newJobFixture(t, func(tx counterTx, _ int64) {
		tx.State.Value++
		news.For(strconv.FormatInt(tx.State.Value, 10)).Publish(tx, nil)
	})
	var calls []*pending
	for range 60 {
		calls = append(calls, f.call(command("shop", "Job", 0, 0)))
	}
	f.deliverAll()
	wantSuccess(t, calls...)
	f.wantValues(t, map[string]int64{"shop": 60})
}

func TestLargeAnswersSlowTurnsDown(t *testing.T) {
	const large, count = 500_000, 200
	for _, sizes := range [][]int64{{large, 1}, {1, large}, {large, large + 1}} {
		f := newJobFixture(t, func(tx counterTx, _ int64) {
			for _, size := range sizes {
				pad.Ask(tx, "catalog", wrapperspb.Int64(size)).Get()
			}
		})
		var calls []*pending
		for i := range count {
			calls = append(calls, f.call(command(strconv.Itoa(i), "Job", 0, 0)))
		}
		peak := 0
		for range f.whileInNetwork() {
			f.deliverNext()
			peak = max(peak, f.env.Asks.Load())
		}
		wantSuccess(t, calls...)
		if left := f.env.Asks.Load(); len(f.delivered) > 3*count || peak > requestBytesMin || left != 0 {
			t.Errorf("%v: %d queries for %d turns, with up to %d bytes; %d remain", sizes, len(f.delivered), count, peak, left)
		}
	}
}

func TestFullMemoryOfAsksIsReportedAndSparesPublishers(t *testing.T) {
	f := newJobFixture(t, func(tx counterTx, bytes int64) {
		if bytes > 0 {
			pad.Ask(tx, "catalog", wrapperspb.Int64(bytes)).Get()
		}
		news.Publish(tx, nil)
	})
	var last *pending
	for i := range 200 {
		last = f.call(command(strconv.Itoa(i), "Job", 500_000, 0))
	}
	waiting := 200 - len(f.inNetwork)
	f.inNetwork = nil
	publisher := f.call(command("other", "Job", 0, 0))
	f.deliverAll()
	wantSuccess(t, publisher)

	f.ticks(int((askTimeMax + time.Second) / f.env.Cfg.Limits.Tick))
	if got := f.incidents(protocol.AskDelayed); last.GetCode() != actors.CodeOverloaded || got != uint64(waiting) {
		t.Errorf("got %v and %d delays, want a refusal and %d", last.Reply, got, waiting)
	}
	queued := f.call(command("late", "Job", 500_000, 0))
	f.End()
	if left := f.env.Asks.Load(); queued.GetCode() != messages.Code_CODE_NOT_MASTER || left != 0 {
		t.Errorf("after the mastership: got %v, and %d bytes remain", queued.Reply, left)
	}
}

func TestTurnsThatARejectedAskDropsAreCounted(t *testing.T) {
	for name, c := range map[string]struct {
		start func(counterTx)
		want  uint64
	}{
		"call":                 {func(tx counterTx) { pad.Ask(tx, "b", nil).Get() }, 0},
		"timer":                {func(tx counterTx) { runJob.Schedule(tx, nil, actors.In(time.Millisecond)) }, 1},
		"send":                 {func(tx counterTx) { runJob.Send(tx, "b", nil) }, 1},
		"send with IfRejected": {func(tx counterTx) { runJob.Send(tx, "b", nil, actors.IfRejected(add, nil)) }, 0},
		"message": {func(tx counterTx) {
			news.Subscribe(tx, runJob)
			news.Publish(tx, nil)
		}, 1},
	} {
		f := newJobFixture(t, func(tx counterTx, n int64) {
			if n == 1 {
				c.start(tx)
			} else {
				pad.Ask(tx, "b", nil).Get()
			}
		})
		f.call(command("a", "Job", 1, 0))
		f.deliverFor(5)
		if got := f.incidents(protocol.AskRejected); got != c.want {
			t.Errorf("%s: got %d, want %d", name, got, c.want)
		}
	}
}

func someAsk() []*protocol.Ask { return []*protocol.Ask{{Kind: "counter", Key: "b", Method: "Get"}} }

func (c guardCell) askMemory() bool {
	c.env.Asks.Add(requestBytesMax(c.env))
	c.asks.wait(c.act, c.turn, someAsk(), 0)
	return len(c.inNetwork) == 0
}

func (c guardCell) contendedAsks() bool {
	c.asks.holdCommands(c.act, c.asks.wait(c.act, c.turnOf(guard.Command), someAsk(), 0))
	return c.removes(c.asks.divert)
}

func TestConcurrentTurnsAskAboutTheirNextNumber(t *testing.T) {
	const count, each = 30, 3
	handled := map[string]int64{}
	f := newJobFixture(t, func(tx counterTx, n int64) {
		if tx.Actor().Key != "shop" {
			for i := range int64(each) {
				runJob.Send(tx, "shop", &counterpb.AddRequest{Delta: i})
			}
			return
		}
		tx.State.Value++
		pad.Ask(tx, "shop", wrapperspb.Int64(tx.State.Value)).Get()
		if from := tx.From().Key; from != "" && handled[from] != n {
			t.Errorf("send %d of %s ran after %d others", n, from, handled[from])
		}
		handled[tx.From().Key]++
	})
	var calls []*pending
	for i := range count {
		calls = append(calls, f.call(command("shop", "Job", 0, 0)), f.call(command(strconv.Itoa(i), "Job", 0, 0)))
	}
	f.deliverFor(2)
	wantSuccess(t, calls...)
	f.wantValues(t, map[string]int64{"shop": count + count*each})
}
