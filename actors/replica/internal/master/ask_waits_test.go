package master

import (
	"slices"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/internal/call"
	"github.com/ringmaster/ringmaster/actors/replica/internal/guard"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/examples/counter/counterpb"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// askingActor is an actor whose turns the test sets aside. It is always busy, so resumed turns stay in its queue.
type askingActor struct {
	*fixture
	act *activation
	// made has all turns so far. Errors name a turn by its index.
	made []*turn
}

func newAskingActor(t *testing.T, options ...actors.Option) *askingActor {
	a := &askingActor{fixture: newJobFixture(t, nil, options...)}
	a.act = a.active.get(a.state.Partitions()[0], actors.ActorID{Kind: "counter", Key: "a"}, a.env.Cfg.Behaviors["counter"])
	a.act.running = &turnRun{}
	return a
}

// newTurn returns a turn of the method Add.
func (a *askingActor) newTurn(class guard.Class) *turn {
	t := a.turnOf(class)
	if t.Name() == "Add" {
		t.Method, _ = a.act.Behavior.Method("Add")
	}
	a.made = append(a.made, t)
	return t
}

// arrive queues a turn, unless a wait holds it up.
func (a *askingActor) arrive(class guard.Class) *turn {
	t := a.newTurn(class)
	a.act.queue = append(a.act.queue, t)
	a.asks.divert(a.act)
	return t
}

// ask makes a turn wait for queries whose requests have some sizes.
func (a *askingActor) ask(t *turn, sizes ...int) *askWait {
	var missing []*protocol.Ask
	for _, size := range sizes {
		missing = append(missing, &protocol.Ask{Kind: "counter", Key: "b", Method: "Get", Payload: make([]byte, size)})
	}
	return a.asks.wait(a.act, t, missing, 7)
}

// answerAsks answers the oldest queries with replies of some sizes.
func (f *fixture) answerAsks(sizes ...int) {
	for _, size := range sizes {
		f.inNetwork[0].Done(&messages.Reply{Code: messages.Code_CODE_OK, Payload: make([]byte, size)})
		f.inNetwork = f.inNetwork[1:]
	}
	f.passes()
}

// wantQueued checks the actor's queue, and empties it.
func (a *askingActor) wantQueued(want ...*turn) {
	a.t.Helper()
	indexes := func(turns []*turn) (list []int) {
		for _, t := range turns {
			list = append(list, slices.Index(a.made, t))
		}
		return list
	}
	if !slices.Equal(a.act.queue, want) {
		a.t.Fatalf("the turns %v are queued, want %v", indexes(a.act.queue), indexes(want))
	}
	a.act.queue = nil
}

func (a *askingActor) wantNoWaits() {
	a.t.Helper()
	as := a.asks
	as.ticked()
	if len(as.waits)+len(as.ready)+len(as.sequences)+len(as.contended)+len(as.expiring) > 0 {
		a.t.Errorf("ended waits remain in %+v", *as)
	}
}

// A busy actor diverts nothing, so the second send is still in its queue when the first one returns.
func TestSendThatAskedStaysAheadAtABusyActor(t *testing.T) {
	var handled []int64
	f := newJobFixture(t, func(tx counterTx, n int64) {
		switch n {
		case 0:
			runJob.Send(tx, "shop", &counterpb.AddRequest{Delta: 1})
			runJob.Send(tx, "shop", &counterpb.AddRequest{Delta: 2})
		case 1:
			get.Ask(tx, "catalog", nil).Get()
		}
		handled = append(handled, n)
	})
	f.call(command("buyer", "Job", 0, 0))
	f.deliverNext()
	second, query := f.inNetwork[0], f.inNetwork[1]
	query.Done(&messages.Reply{Code: messages.Code_CODE_OK})
	f.send(command("shop", "Add", 1, 0))
	f.Request(second)
	f.passes()
	if !slices.Equal(handled, []int64{0, 1, 2}) {
		t.Errorf("the turns ended in the order %v", handled)
	}
}

func TestAnsweredTurnWaitsForABlockedMaster(t *testing.T) {
	for name, reason := range map[string]shared.BlockReason{
		"backup": shared.BlockPaused, "transfer": shared.BlockTransferring, "split": shared.BlockDraining,
	} {
		t.Run(name, func(t *testing.T) {
			var drawn []uint64
			f := newJobFixture(t, func(tx counterTx, _ int64) {
				drawn = append(drawn, tx.Rand().Uint64())
				get.Ask(tx, "b", nil).Get()
			})
			p := f.call(command("a", "Job", 0, 0))
			f.mode.Set(reason, true)
			f.answerAsks(0)
			if len(drawn) != 1 || f.Pending() != 0 {
				t.Fatalf("the handler ran %d times, and the master waits for %d requests; want 1 and 0", len(drawn), f.Pending())
			}
			f.mode.Set(reason, false)
			f.ticks(1)
			wantSuccess(t, p)
			if len(drawn) != 2 || drawn[0] != drawn[1] {
				t.Errorf("the runs drew %v, want the same number twice", drawn)
			}
		})
	}
}

func TestOrderedTurnsResumeAheadOfTheQueue(t *testing.T) {
	for class, otherLane := range map[guard.Class]guard.Class{guard.Send: guard.Departure, guard.Timer: guard.UpkeepTimer} {
		a := newAskingActor(t)
		first := a.newTurn(class)
		a.ask(first, 0)
		client := a.arrive(guard.Command)
		second := a.arrive(class)
		unrelated := a.arrive(otherLane)
		third := a.arrive(class)
		a.answerAsks(0)
		a.wantQueued(first, second, third, client, unrelated)
		a.wantNoWaits()
	}
}

// A client's command has no sender, like the runtime's timers, but it is not in their sequence.
func TestCommandResumesBehindTheQueue(t *testing.T) {
	a := newAskingActor(t)
	client := a.newTurn(guard.Command)
	a.ask(client, 0)
	timer := a.arrive(guard.UpkeepTimer)
	a.wantQueued(timer)
	a.ask(timer, 0)
	later := a.arrive(guard.Command)
	a.answerAsks(0)
	nextTimer := a.arrive(guard.UpkeepTimer)
	a.wantQueued(later, client)
	a.answerAsks(0)
	a.wantQueued(timer, nextTimer)
}

func TestFirstContendedWaitHoldsCommands(t *testing.T) {
	a := newAskingActor(t)
	holder := a.newTurn(guard.Command)
	rival := a.newTurn(guard.Command)
	rivalsWait := a.ask(rival, 0)
	a.asks.holdCommands(a.act, a.ask(holder, 0))
	a.asks.holdCommands(a.act, rivalsWait)

	client := a.arrive(guard.Command)
	a.wantQueued(a.arrive(guard.Discard))
	a.wantQueued(a.arrive(guard.UpkeepSend))
	send := a.arrive(guard.Send)
	behindSend := a.arrive(guard.UpkeepSend)
	a.answerAsks(0)
	query := a.arrive(guard.Query)
	a.answerAsks(0)
	a.wantQueued(holder, client, send, behindSend, rival, query)
	a.wantNoWaits()
}

func TestActorWithTurnsAtAGateHoldsNoCommands(t *testing.T) {
	a := newAskingActor(t)
	a.act.crowd = &crowd{waiting: 1}
	a.asks.holdCommands(a.act, a.ask(a.newTurn(guard.Command), 0))
	a.wantQueued(a.arrive(guard.Send))
	a.answerAsks(0)
	a.wantNoWaits()
}

func TestWaitLastsUntilItsLastAnswer(t *testing.T) {
	for expiring, options := range [][]actors.Option{nil, {actors.ExpireAfter(time.Hour)}} {
		a := newAskingActor(t, options...)
		client := a.newTurn(guard.Command)
		a.ask(client, 0, 1)
		a.answerAsks(0)
		a.asks.ticked()
		a.wantQueued()
		if got := len(a.asks.expiring[a.act.ID]); got != expiring || a.host.Rounds.plan.asking != 1 {
			t.Errorf("%d waits hold the expiry, and %d the round; want %d and 1", got, a.host.Rounds.plan.asking, expiring)
		}
		a.answerAsks(0)
		a.wantQueued(client)
		a.wantNoWaits()
		if got := a.host.Rounds.plan.asking; got != 0 {
			t.Errorf("the round still waits for %d turns", got)
		}
	}
}

func TestQueryOfAnAskEndsBeforeItsCallersDeadline(t *testing.T) {
	for left, wantMs := range map[time.Duration]uint32{0: 5000, time.Minute: 5000, time.Second: 750, -time.Second: 1} {
		a := newAskingActor(t)
		client := a.newTurn(guard.Command)
		if left != 0 {
			client.deadline = a.now + int64(left)
		}
		a.ask(client, 1)
		want := getOf("b")
		want.Payload, want.Cause, want.TimeoutMs = []byte{0}, askedCause, wantMs
		asker := client.actor()
		want.AskerKind, want.AskerKey = asker.Kind, asker.Key
		if got := a.delivered[0]; !proto.Equal(got, want) {
			t.Errorf("with %v left: got {%v}, want {%v}", left, got, want)
		}
	}
}

// askSpan is a span that only knows its phase.
type askSpan struct {
	actors.TraceSpan
	phase string
}

func (askSpan) Phase(name string) actors.TraceSpan { return askSpan{phase: name} }

func (s askSpan) Context() *messages.TraceContext {
	return &messages.TraceContext{SpanId: []byte(s.phase)}
}

func TestQueryOfAnAskJoinsTheTrace(t *testing.T) {
	a := newAskingActor(t)
	client := a.newTurn(guard.Command)
	client.req.Span = askSpan{}
	a.ask(client, 0)
	if got := string(a.delivered[0].GetTrace().GetSpanId()); got != "ask" {
		t.Errorf("the query's parent is %q", got)
	}
}

func TestWaitingTurnsGoToTheNextMaster(t *testing.T) {
	runs := 0
	f := newJobFixture(t, func(tx counterTx, _ int64) {
		runs++
		get.Ask(tx, "b", nil).Get()
	})
	calls := []*pending{f.call(command("a", "Job", 0, 1)), f.call(command("a", "Job", 0, 1)), f.call(command("c", "Job", 0, 0))}
	if got := f.asks.waitingRequests(); got != 3 {
		t.Errorf("%d requests wait, want 3 with the repeated one", got)
	}
	// A reset keeps the mode and the ledger, so late answers could still use them.
	f.reset()
	f.ticks(2)
	f.answerAsks(0, 2*firstEstimate)
	for i, p := range calls {
		if p.GetCode() != messages.Code_CODE_NOT_MASTER {
			t.Errorf("call %d: got %v", i, p.Reply)
		}
	}
	if runs != 2 || f.env.Asks.Load() != 0 {
		t.Errorf("after the late answers, handlers have run %d times, and %d bytes remain; want 2 and 0", runs, f.env.Asks.Load())
	}
}

func TestLogNamesEachAskedQueryOnce(t *testing.T) {
	asking := &turn{}
	asking.askedBefore = "stock.Level"
	if got := asking.asked(); got != "stock.Level" {
		t.Errorf("a turn that an earlier master has prepared: got %q", got)
	}
	asking.Earlier = &call.EarlierRuns{Answers: protocol.Answers{Asks: []*protocol.Ask{
		{Kind: "item", Key: "a", Method: "Price"},
		{Kind: protocol.TopicKind, Method: protocol.TopicRoom},
		{Kind: "buyer", Method: "Discount"},
		{Kind: "item", Key: "b", Method: "Price"},
	}}}
	if got := asking.asked(); got != "item.Price buyer.Discount" {
		t.Errorf("got %q", got)
	}
}

func TestTurnsBehindAWaitCountAsWaiting(t *testing.T) {
	a := newAskingActor(t)
	a.ask(a.newTurn(guard.Send), 0)
	a.arrive(guard.Send)
	wantExactly(t, "requests", a.asks.waitingRequests(), 2)
}

func TestTickForgetsTheEndedWaitsOfAllActors(t *testing.T) {
	a := newAskingActor(t)
	for _, key := range []string{"a", "b"} {
		a.asks.expiring[counterNamed(key)] = []*askWait{{}}
	}
	a.wantNoWaits()
}

func TestTurnsResumeInTheOrderOfTheirAnswersAfterAPause(t *testing.T) {
	a := newAskingActor(t, actors.ExpireAfter(time.Hour))
	for range 2 {
		a.ask(a.newTurn(guard.Command), 0)
	}
	wantExactly(t, "waits that hold the expiry", len(a.asks.expiring[a.act.ID]), 2)
	a.mode.Set(shared.BlockPaused, true)
	a.answerAsks(0, 0)
	a.mode.Set(shared.BlockPaused, false)
	a.asks.ticked()
	a.wantQueued(a.made...)
}
