package master

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/examples/counter/counterpb"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

var (
	arm  = actors.NewCommand[*counterpb.AddRequest, *counterpb.Count]("alarm", "Arm")
	bell = actors.NewCommand[*counterpb.GetRequest, *counterpb.Count]("alarm", "Bell")
	// armWith sets a timer that is due at once, and that fails with its request. armLater sets one for tomorrow.
	armWith  = actors.NewCommand[*wrapperspb.BytesValue, *counterpb.Count]("alarm", "ArmWith")
	armLater = actors.NewCommand[*wrapperspb.BytesValue, *counterpb.Count]("alarm", "ArmLater")
	fail     = actors.NewCommand[*wrapperspb.BytesValue, *counterpb.Count]("alarm", "Fail")
	mail     = actors.NewCommand[*wrapperspb.BytesValue, *counterpb.Count]("alarm", "Mail")
)

// alarms is a master with actors that each set one timer.
type alarms struct {
	*fixture
	// rung counts the runs of the timer's handler by key. They fail while broken is set.
	rung   map[string]int
	broken bool
}

// dueLimit is the most failing timers that such a master keeps in memory.
const dueLimit = 2048

// firstWindow is how much background work a node starts before its throttle has adapted.
const firstWindow = 128

func newAlarms(t *testing.T) *alarms {
	t.Helper()
	a := &alarms{fixture: newFixture(t, shared.Limits{ActivationBytes: 1 << 20}), rung: map[string]int{}}
	type tx = *actors.Tx[*counterpb.Counter]
	a.env.Cfg.Behaviors["alarm"] = actors.Define("alarm",
		actors.On(arm, func(tx tx, m *counterpb.AddRequest) (*counterpb.Count, error) {
			bell.Schedule(tx, &counterpb.GetRequest{}, actors.In(time.Duration(m.GetDelta())))
			return &counterpb.Count{}, nil
		}),
		actors.On(bell, func(tx tx, _ *counterpb.GetRequest) (*counterpb.Count, error) {
			if a.broken {
				return nil, errors.New("broken")
			}
			a.rung[tx.Actor().Key]++
			return &counterpb.Count{}, nil
		}),
		actors.On(armWith, func(tx tx, m *wrapperspb.BytesValue) (*counterpb.Count, error) {
			fail.Schedule(tx, m, actors.In(0))
			return &counterpb.Count{}, nil
		}),
		actors.On(armLater, func(tx tx, m *wrapperspb.BytesValue) (*counterpb.Count, error) {
			fail.Schedule(tx, m, actors.In(24*time.Hour), actors.Named(fmt.Sprint(len(m.GetValue()))))
			return &counterpb.Count{}, nil
		}),
		actors.On(fail, func(tx, *wrapperspb.BytesValue) (*counterpb.Count, error) { return nil, errors.New("broken") }),
		actors.On(mail, func(tx tx, m *wrapperspb.BytesValue) (*counterpb.Count, error) {
			mail.Send(tx, "receiver", m, actors.IfRejected(mail, m))
			return &counterpb.Count{}, nil
		}))
	a.host = NewHost(a.env.Node)
	a.elect()
	a.passes()
	a.ticks(1)
	return a
}

func (a *alarms) arm(key string, in time.Duration) {
	c := command(key, "Arm", int64(in), 0)
	c.Kind = "alarm"
	if reply := a.call(c); reply.GetCode() != messages.Code_CODE_OK {
		a.t.Fatalf("arm %s: %v", key, reply.Reply)
	}
}

// armAll sets timers for the same instant. The rows have the first two thirds of them.
func (a *alarms) armAll(count int) {
	for i := range count {
		a.arm(fmt.Sprint(i), 0)
		if i == count*2/3 {
			a.flush()
		}
	}
}

// due counts the loaded timers that are due.
func (a *alarms) due() int { return len(slices.Collect(a.firing.queue.DueBefore(a.env.Tick + 1))) }

// drain ticks until count timers have rung once each.
func (a *alarms) drain(count int) {
	for ticks := 0; len(a.rung) < count; ticks++ {
		a.ticks(1)
		if ticks > 2000 {
			a.t.Fatalf("%d of %d timers rang", len(a.rung), count)
		}
	}
	a.ticks(5)
	for key, n := range a.rung {
		if n != 1 {
			a.t.Fatalf("the timer of %s rang %d times", key, n)
		}
	}
}

func TestBacklogOfTimersStaysInTheRows(t *testing.T) {
	const count = 18_000 // more than a master keeps as hints
	a := newAlarms(t)
	a.armAll(count)
	a.log.holdEntries = true
	a.ticks(3)
	if len(a.rung) != firstWindow || a.due() > count*3/4 {
		t.Fatalf("without a commit, %d timers fired and %d are loaded; want %d, and a part of all", len(a.rung), a.due(), firstWindow)
	}
	a.log.holdEntries = false
	a.arm("prompt", time.Millisecond)
	a.ticks(2)
	if a.rung["prompt"] != 1 || len(a.rung) > count/2 {
		t.Fatalf("a new timer rang %d times, after %d of the backlog; want once, before most of them", a.rung["prompt"], len(a.rung))
	}
	a.elect()
	a.passes()
	a.drain(count + 1)
}

func TestBacklogOfFailingTimersStaysInTheRows(t *testing.T) {
	const count = 2 * dueLimit
	a := newAlarms(t)
	a.armAll(count)
	a.broken = true
	a.ticks(40)
	if a.due() != dueLimit {
		t.Fatalf("%d failing timers are in memory, want %d", a.due(), dueLimit)
	}
	a.broken = false
	a.drain(count)
}

func alarmCall(key, method string, payloadBytes int) *messages.Call {
	payload := rows.PutMessage(nil, wrapperspb.Bytes(make([]byte, payloadBytes))).Value
	return &messages.Call{Kind: "alarm", Key: key, Method: method, Payload: payload}
}

func TestFailingTimersCountForTheirPayloads(t *testing.T) {
	const payloadBytes = 4000
	a := newAlarms(t)
	for i := range dueLimit / 2 {
		a.call(alarmCall(fmt.Sprint(i), "ArmWith", payloadBytes))
	}
	a.flush()
	a.ticks(40)
	if got := a.due() * payloadBytes; got == 0 || got > 1<<20 {
		t.Errorf("the failing timers keep %d bytes of payloads", got)
	}
}

func TestHintsOfTimersFollowTheMemory(t *testing.T) {
	a := newAlarms(t)
	a.armAll(4 * dueLimit)
	a.log.holdEntries = true
	a.ticks(3)
	if a.due() > 2*dueLimit {
		t.Errorf("%d timers are in memory", a.due())
	}
}

// One small change keeps all timers of an actor in memory, until the rows are written.
func TestTimersOfPassivatedActorsCauseAWrite(t *testing.T) {
	const count, payloadBytes = 20, 200 << 10
	a := newAlarms(t)
	for i := range count {
		a.call(alarmCall(fmt.Sprint(i), "ArmLater", payloadBytes))
	}
	a.flush()
	a.env.Cfg.Limits.UnwrittenBytes = 1 << 20
	for i := range count {
		a.call(alarmCall(fmt.Sprint(i), "ArmLater", 1))
	}
	a.ticks(1)
	if a.log.flushes == 0 {
		t.Errorf("the master wants no write of rows, with %d released bytes", a.env.Released.Load())
	}
}

func TestLongPollsCountForTheirClaims(t *testing.T) {
	const count, claimBytes = 10, 4000
	f := newFixture(t, shared.Limits{})
	c := getOf("a")
	c.Follow = &messages.Follow{WaitMs: 1000}
	c.Claims = protocol.EncodeClaims(true, map[string][]string{"x": {strings.Repeat("y", claimBytes)}})
	for range count {
		f.send(c)
	}
	if got := f.env.LiveBytes.Load(); got < count*claimBytes {
		t.Errorf("the long polls count for %d bytes", got)
	}
	f.End()
	if got := f.env.LiveBytes.Load(); got != 0 {
		t.Errorf("%d bytes count after the mastership", got)
	}
}

func TestBacklogOfTimersIsReported(t *testing.T) {
	const count = 1000
	a := newAlarms(t)
	a.armAll(count)
	a.log.holdEntries = true
	a.ticks(1 + int(overdueAfter/a.env.Cfg.Limits.Tick))
	if a.backlog() != nil {
		t.Fatalf("reported too early: %v", a.backlog())
	}
	a.ticks(1)
	if a.backlog().GetOverdueTimers() != count {
		t.Fatalf("got %v, want %d overdue timers", a.backlog(), count)
	}
}

func TestWaitingSendsLeaveTheirRequestsInTheRows(t *testing.T) {
	a := newAlarms(t)
	var answer []func(*messages.Reply)
	a.env.Cfg.Submit = func(c *messages.Call, done func(*messages.Reply)) {
		a.delivered = append(a.delivered, c)
		answer = append(answer, done)
	}
	payload := rows.PutMessage(nil, wrapperspb.Bytes(bytes.Repeat([]byte("x"), 10_000))).Value
	a.call(&messages.Call{Kind: "alarm", Key: "sender", Method: "Mail", Payload: payload})
	a.flush()
	for i, restart := range []func(){
		func() { answer[0](&messages.Reply{Code: messages.Code_CODE_UNAVAILABLE}) },
		a.elect,
	} {
		restart()
		a.ticks(10)
		a.outbox.EachStored(0, func(s *messages.Send) {
			if proto.Size(s) > 100 {
				t.Errorf("a waiting send takes %d bytes", proto.Size(s))
			}
		})
		if len(a.delivered) != i+2 || !bytes.Equal(a.delivered[0].GetPayload(), payload) || !proto.Equal(a.delivered[i+1], a.delivered[0]) {
			t.Fatalf("attempt %d of %d differs from the first one", i+2, len(a.delivered))
		}
	}
}

func TestSendsOfClientsNeedNoSlot(t *testing.T) {
	const count = 1000
	f := newFixture(t, shared.Limits{SendsToOne: count})
	for i := range count {
		f.call(command(fmt.Sprint(i), "Pass", 1, 0))
	}
	if len(f.delivered) != count {
		t.Fatalf("%d of %d new sends are in flight", len(f.delivered), count)
	}
	f.delivered = nil
	f.elect()
	f.passes()
	if len(f.delivered) != firstWindow {
		t.Fatalf("a new master has %d sends in flight, want %d", len(f.delivered), firstWindow)
	}
	f.ticks(40)
	if len(f.delivered) != count {
		t.Fatalf("%d of %d sends are in flight after their slots expired", len(f.delivered), count)
	}
}

func TestReadsOfSubscriptionsWaitForSlots(t *testing.T) {
	f := newFixture(t, shared.Limits{})
	read := func() (list []*pending) {
		for range 100 {
			watch := &messages.Question_Watch{Watch: &messages.WatchEvents{Kind: "counter", CountPassed: true}}
			list = append(list, f.send(&messages.Call{Partition: 1, Question: &messages.Question{Question: watch}}))
		}
		return list
	}
	want := func(list []*pending, code messages.Code) {
		for i, p := range list {
			if p.GetCode() != code {
				t.Fatalf("read %d: %v, want %v", i, p.Reply, code)
			}
		}
	}
	list := read()
	if f.Pending() != firstWindow/eventReadCost {
		t.Errorf("%d reads are in progress, want %d", f.Pending(), firstWindow/eventReadCost)
	}
	f.env.Wake()
	f.passes()
	want(list, messages.Code_CODE_OK)
	list = read()
	f.End()
	want(list, messages.Code_CODE_NOT_MASTER)
}

func TestLargeRequestsAreRefusedForMemory(t *testing.T) {
	a := newAlarms(t)
	a.env.Cfg.Limits.UnwrittenBytes = 1 << 20
	large := &messages.Call{Kind: "alarm", Key: "a", Method: "Mail", Payload: make([]byte, 1<<20)}
	for i := range requestBytesMin >> 20 {
		if p := a.send(large); p.Reply != nil {
			t.Fatalf("request %d: %v", i, p.Reply)
		}
	}
	if p := a.send(large); p.GetCode() != messages.Code_CODE_OVERLOADED {
		t.Errorf("a further large request: %v, want a refusal", p.Reply)
	}
	if p := a.call(command("b", "Add", 1, 0)); p.value() != 1 {
		t.Errorf("a small request: %v", p.Reply)
	}
	if p := a.send(large); p.Reply != nil {
		t.Errorf("a large request after the others have ended: %v", p.Reply)
	}
}
