package master

import (
	"context"
	"fmt"
	"log/slog"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/internal/library"
	"github.com/ringmaster/ringmaster/actors/replica/internal/apply"
	"github.com/ringmaster/ringmaster/actors/replica/internal/guard"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/actors/replica/turns"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/messages"
)

func TestActorGetsARowWithItsFirstData(t *testing.T) {
	for script, want := range map[string]string{
		"": "[0 0 0 0]", "send": "[0 0 0 0]", "a": "[1 2 1 2]", "put:a": "[1 1 1 1]", "timer": "[1 1 1 1]", "task": "[0 0 1 1]",
	} {
		var versions []uint64
		for behaviorVersion := range uint64(2) {
			p := newProbe(t, actors.Version(behaviorVersion+1))
			for range 2 {
				versions = append(versions, p.run(p.script(script))[0].GetVersion())
				p.failOver()
			}
		}
		if got := fmt.Sprint(versions); got != want {
			t.Errorf("%q: two turns of two versions of the behavior leave the versions %s, want %s", script, got, want)
		}
	}
}

func TestUnwrittenEffectsOutlastTheirActivation(t *testing.T) {
	p := newProbe(t)
	large := strings.Repeat("a", 4<<10)
	p.run(p.script(large), p.script("overwrite:b put:c"))
	p.want("delta", p.lastTurn().GetState().GetDelta() != nil, true)
	p.wantSettled()
	p.want("state", p.run(p.query()), "b"+large[1:]+"c")
	p.flush()
	p.want("unwritten states and buckets", len(p.active.unwritten.byActor)+len(p.active.buckets), 0)
	p.run(p.deletion())
	for _, next := range []func(){p.wantSettled, p.failOver} {
		next()
		p.want("after the deletion", p.run(p.query()), "OK")
	}
	p.want("next version", p.run(p.script("d"))[0].GetVersion(), 1)
}

// An entry that exceeded its estimate might not fit through a link.
func TestEstimateOfAnEntryIsCloseAboveItsSize(t *testing.T) {
	p := newProbe(t)
	large := strings.Repeat("a", 2<<10)
	key := strings.Repeat("k", 250)
	compensated := p.script("reject").sentBy(key, 2, 0)
	compensated.GetCause().GetDelivery().IfRejected = &messages.Compensation{Method: "Do", Payload: []byte(large)}
	for i, c := range []probeCall{
		p.script("").to(key), p.script("put:" + large), p.script("send:" + large), p.script("timer:" + large), p.script("task:" + large),
		p.script("").sentBy(key, 1, 0), compensated, p.script("").atomicFrom(key, 1),
		{outcomeOf(p.script("").withKey(1).Call)},
		p.script(large + large), p.script("overwrite:b"), p.script("atomic:" + large),
	} {
		p.log.holdEntries = true
		p.run(c)
		b := p.pipeline.inFlight[0]
		if size := proto.Size(b.entry.GetTurns()[0]); b.bytes < size || b.bytes > size+300 {
			t.Errorf("call %d: the turn has %d bytes, and counts for %d", i, size, b.bytes)
		}
		p.release()
	}
}

func TestFullEntryIsClosed(t *testing.T) {
	p := newProbe(t)
	p.env.Cfg.Limits.EntryBytes = 2 * (turnOverhead + len("x"))
	p.env.Cfg.Limits.RoundsInFlight = 1
	p.log.holdEntries = true
	for range 8 {
		p.run(p.script(""))
	}
	var counts []int
	for _, b := range p.pipeline.all() {
		counts = append(counts, len(b.entry.GetTurns()))
	}
	p.want("turns of the batches", counts, "[1 3 3 1]")
	p.want("batches in flight", len(p.pipeline.inFlight), 1)
	p.release()
	p.wantSettled()
}

// atomicFrom turns the call into the last atomic send of a transaction.
func (c probeCall) atomicFrom(key string, sequence uint64) probeCall {
	c.Cause = &messages.Cause{Cause: &messages.Cause_Atomic{Atomic: &messages.AtomicSend{
		FromKind: "probe", FromKey: key, Began: 1, Locked: []*messages.ActorName{{Kind: "probe", Key: key}},
	}}}
	return c.numbered(sequence, sequence)
}

func TestReceiverSendsEitherItsReplyOrTheCompensation(t *testing.T) {
	for _, tc := range []struct {
		script string
		atomic bool
		level  uint32
		want   string
	}{
		{"a", false, ring.Level6, "[ann Reply 7 a ]"},
		{"reject", false, ring.Level6, "[ann Undo 7 back no]"},
		{"reject", false, ring.Level2, "[ann Undo 7 back ]"},
		{"a", true, ring.Level6, "[ann Reply 7 a ]"},
		{"reject", true, ring.Level6, "[]"},
	} {
		p := newProbe(t)
		p.setLevel(tc.level)
		c := p.script(tc.script).sentBy("ann", 1, 0)
		d := c.GetCause().GetDelivery()
		d.ReplyTo, d.CorrelationId = "Reply", "7"
		d.IfRejected = &messages.Compensation{Method: "Undo", Payload: p.script("back").GetPayload()}
		if tc.atomic {
			a := c.atomicFrom("ann", 2).GetCause().GetAtomic()
			a.ReplyTo, a.CorrelationId = "Reply", "7"
		}
		p.run(c)
		logged := p.lastTurn()
		var got []string
		for _, s := range logged.GetSends() {
			got = append(got, s.GetKey(), s.GetMethod(), s.GetCorrelationId(), string(s.GetPayload()[2:]), s.GetRejection().GetCode())
		}
		p.want("sends", got, tc.want)
		p.want("second copy of the reply", logged.GetReply(), "[]")
		cause := logged.GetCause()
		p.want("logged sender", cause.GetDelivery().GetFromKey()+cause.GetAtomic().GetFromKey(), "ann")
		p.want("logged correlation", cause.GetDelivery().GetCorrelationId()+cause.GetAtomic().GetCorrelationId(), "")
	}
}

// endTasks runs the attempts that have started, and passes their results to the master.
func (p *probe) endTasks() {
	for _, attempt := range p.attempts {
		attempt()
	}
	p.attempts = nil
	p.passes()
}

func TestResultOfACanceledTaskDoesNotRun(t *testing.T) {
	for name, want := range map[string]string{"a": "aresult", "a cancel-task": "a", "erasure": "OK"} {
		p := newProbe(t)
		p.run(p.script("task:result"))
		c := p.script(name)
		if name == "erasure" {
			c = p.erasure()
		}
		_, finish := p.occupy(c)
		p.endTasks()
		p.want("queued results", len(p.activation().queue), 1)
		finish()
		p.want(name, p.run(p.query()), want)
		p.want("open tasks", p.tasks.Len(), 0)
		p.wantSettled()
	}
}

// probeTracer notes the names of spans and of their phases.
type probeTracer struct{ names []string }

type probeSpan struct {
	actors.TraceSpan
	tracer *probeTracer
	caller *messages.TraceContext
}

func (tr *probeTracer) StartSpan(caller *messages.TraceContext, _ actors.SpanKind, name string, _ ...any) actors.TraceSpan {
	return probeSpan{tracer: tr, caller: caller}.Phase(name)
}

func (s probeSpan) Phase(name string) actors.TraceSpan {
	s.tracer.names = append(s.tracer.names, name)
	return s
}

func (s probeSpan) Context() *messages.TraceContext        { return proto.CloneOf(s.caller) }
func (probeSpan) Into(ctx context.Context) context.Context { return ctx }
func (probeSpan) Set(string, any)                          {}
func (probeSpan) Fail(string)                              {}
func (probeSpan) End()                                     {}

func (p *probe) runTraced(c probeCall, hops uint32) *probeTracer {
	tracer := &probeTracer{}
	p.env.Cfg.Tracer = tracer
	c.Trace = &messages.TraceContext{Sampled: true, Hops: hops}
	p.run(c)
	return tracer
}

func TestTraceNamesWhatAReplyWaitsFor(t *testing.T) {
	p := newProbe(t)
	for want, c := range map[string]probeCall{
		"Do wait handler commit":           p.script("a"),
		"Do wait handler confirm master":   p.script("fail"),
		"Show wait handler confirm master": p.query(),
		"Do wait handler transaction":      p.script("atomic").to("other"),
	} {
		p.want("phases", p.runTraced(c, 0).names[:4], "[turn probe."+want+"]")
	}
}

func TestEffectsContinueATraceUpToItsLimit(t *testing.T) {
	for hops, want := range map[uint32]uint32{0: 1, library.HopsMax - 1: library.HopsMax, library.HopsMax: 0} {
		p := newProbe(t)
		p.runTraced(p.script("send timer task"), hops)
		e := p.lastTurn()
		p.want("hops of the send", e.GetSends()[0].GetTrace().GetHops(), want)
		p.want("hops of the timer", e.GetTimers()[0].GetTrace().GetHops(), want)
		p.want("hops of the task", e.GetWorks()[0].GetTrace().GetHops(), want)
	}
}

func TestOnlyTheFirstFiringOfATimerIsTraced(t *testing.T) {
	p := newProbe(t)
	tracer := p.runTraced(p.script("timer:timer:a"), 0)
	tracer.names = nil
	p.ticks(5)
	p.want("runs", len(p.ran), 3)
	p.want("phases", tracer.names, "[turn probe.Do wait handler commit]")
}

func TestEntriesHaveNoNewFieldsBeforeTheUpgrade(t *testing.T) {
	for _, upgraded := range []bool{false, true} {
		p := newProbe(t)
		p.env.Cfg.Release = "v1"
		if !upgraded {
			p.setLevel(ring.FirstLevel)
		}
		p.hook = func() { p.now += int64(time.Millisecond) }
		c := p.script("hook send").numbered(1, 1)
		c.Caller = "ann"
		p.runTraced(c, 0)
		p.want("release", p.lastEntry().GetRelease() != "", upgraded)
		p.want("tags", p.lastEntry().GetTagsAnswers(), upgraded)
		p.want("caller", p.lastTurn().GetCaller() != "", upgraded)
		p.want("duration", p.lastTurn().GetDurationUs() == 1000, upgraded)
		p.want("trace", p.lastTurn().GetSends()[0].GetTrace() != nil, upgraded)
	}
}

func TestReleaseIsNamedOncePerItsLengthAndAfterAPause(t *testing.T) {
	p := newProbe(t)
	p.env.Cfg.Release = "v1"
	var named []int
	for i := range 8 {
		p.submit(p.script(""))
		p.mode.Set(shared.BlockPaused, i == 5)
		p.passes()
		if p.lastEntry().GetRelease() == "v1" {
			named = append(named, i)
		}
	}
	p.want("entries with the release", named, "[0 4 6]")
}

func TestTurnsThatChangeTimersAreNoted(t *testing.T) {
	p := newProbe(t)
	for i, c := range []probeCall{p.script("a"), p.script("timer"), p.script("b"), p.script("cancel-timer"), p.script("c"), p.deletion()} {
		index := p.run(c)[0].GetIndex()
		p.want("timers are unchanged", p.TimersUnchanged(p.actorID(), index), i%2 == 0)
	}
	p.wantSettled()
	p.run(p.query())
	p.want("before the activation", p.TimersUnchanged(p.actorID(), p.state.Applied), false)
}

func TestTurnsOfTransactionsLogTheirDurationAndPartition(t *testing.T) {
	for _, receiver := range []uint64{probePartition, probePartition + 1} {
		p := newProbe(t)
		p.env.Cfg.PartitionOf = func(string, string) uint64 { return receiver }
		p.hook = func() { p.now += int64(time.Millisecond) }
		p.run(p.script("hook atomic:hook"))
		p.want("offset", p.lastTurn().GetOffset(), 1)
		p.deliverAll()
		for _, e := range p.lastEntry().GetTurns() {
			p.want("duration", e.GetDurationUs(), 1000)
			p.want("local", e.GetLocal() != nil, receiver == probePartition)
		}
	}
}

func TestTracesCountForTheirEntry(t *testing.T) {
	p := newProbe(t)
	p.env.Cfg.Tracer, p.log.holdEntries = &probeTracer{}, true
	c := p.script("send timer task")
	c.Trace = &messages.TraceContext{Sampled: true, State: strings.Repeat("a", 1000)}
	p.run(c)
	p.want("thousands of bytes", p.pipeline.inFlight[0].bytes/1000, 3)
}

func TestLargeStateIsLoggedOncePerActivation(t *testing.T) {
	p := newProbe(t)
	var logged strings.Builder
	p.env.Logger = slog.New(slog.NewTextHandler(&logged, nil))
	for i, script := range []string{"a", strings.Repeat("a", actors.StateBytesWarn), "a"} {
		p.run(p.script(script))
		p.env.Tick += warnTicks
		p.want("warnings", strings.Count(logged.String(), "large actor state"), min(i, 1))
	}
}

func TestReceiverSendsNothingBackUnasked(t *testing.T) {
	p := newProbe(t)
	atomic := p.script("b").atomicFrom("ann", 1)
	p.want("replies", p.run(p.script("a").sentBy("ann", 1, 0), p.script("reject").sentBy("ann", 2, 0), atomic), "a REJECTED ab")
	p.want("sends", len(p.delivered), 0)
}

func TestTurnOfATimerLogsItsCause(t *testing.T) {
	p := newProbe(t)
	p.run(p.script("timer:a"))
	p.ticks(2)
	p.want("timer", p.lastTurn().GetCause().GetFired().GetName(), "t")
}

func TestPreparedTurnCanFillAnEntry(t *testing.T) {
	p := newProbe(t)
	p.env.Cfg.Limits.EntryBytes = 1
	before := p.log.LastIndex()
	p.run(p.script("atomic"), p.script("atomic").to("y"))
	p.want("entries", p.log.LastIndex()-before, 2)
}

func TestCanceledTimerGetsNoTrace(t *testing.T) {
	p := newProbe(t)
	p.run(p.script("timer"))
	p.runTraced(p.script("cancel-timer"), 0)
	p.want("trace", p.lastTurn().GetTimers()[0].GetTrace(), "<nil>")
}

func TestTurnOfASubscriptionNotifiesItsDeliverer(t *testing.T) {
	p := newProbe(t)
	var notified []string
	p.env.Cfg.Subscription = func(key string) { notified = append(notified, key) }
	p.run(p.script("a"))
	id := actors.ActorID{Kind: actors.SubscriptionKind, Key: "cursor"}
	a := &activation{Activation: turns.Activation{ID: id, Behavior: counter()}, pt: p.partition()}
	p.recorder.record(a, p.turnOf(guard.Command), &actors.Effects{}, &messages.Reply{})
	p.want("notified", notified, "[cursor]")
}

func TestErrorOfATaskCountsForItsEntry(t *testing.T) {
	p := newProbe(t)
	done := &messages.WorkDone{}
	cause := &messages.Cause{Cause: &messages.Cause_Work{Work: done}}
	p.want("a success", p.recorder.recordCause(&messages.Turn{}, cause), causeOverhead)
	done.Error = &messages.Rejection{Message: "some reason"}
	p.want("a failure", p.recorder.recordCause(&messages.Turn{}, cause), causeOverhead+proto.Size(cause))
}

func TestIndexChangesShareTheEntryOfTheirTurn(t *testing.T) {
	p := newProbe(t, actors.Index("value"))
	for _, step := range []struct {
		call probeCall
		want []messages.IndexOperation
	}{
		{p.script("a"), []messages.IndexOperation{apply.IndexPut}},
		{p.script("b"), []messages.IndexOperation{apply.IndexDelete, apply.IndexPut}},
		{p.script("put:c"), nil},
		{p.deletion(), []messages.IndexOperation{apply.IndexDelete}},
	} {
		p.run(step.call)
		var got []messages.IndexOperation
		for _, c := range p.lastEntry().GetIndexes() {
			got = append(got, c.GetOperation())
			p.want("offset", c.GetOffset(), 1)
		}
		p.want(step.call.String(), got, step.want)
	}
}
