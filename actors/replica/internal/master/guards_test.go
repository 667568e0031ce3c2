package master

import (
	"context"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/internal/call"
	"github.com/ringmaster/ringmaster/actors/replica/internal/guard"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/actors/replica/internal/timers"
	"github.com/ringmaster/ringmaster/actors/replica/turns"
	"github.com/ringmaster/ringmaster/examples/counter/counterpb"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// guardCells has a column for each class, in the order of their declaration: the question, three queries, five calls, the
// atomic send, five sends, four timers, and the step of a task.
var guardCells = [guard.Count]struct {
	applies, overtakes string
	// holds brings about the guard's condition, and reports whether the master then holds or refuses the turn.
	holds func(guardCell) bool
}{
	guard.Pause:            {". ... ..... . ..... +..+ .", ". +++ +++++ + +++++ .++. +", guardCell.pause},
	guard.TimerSlots:       {". ... ..... . ..... ++++ .", ". +++ +++++ + +++++ .+.. +", guardCell.timerSlots},
	guard.SendWindow:       {". ... ..... . +..+. .... .", ". +++ +++++ + .++.+ ++++ +", guardCell.sendWindow},
	guard.BusyReceiver:     {". ... ..... . +++++ .... .", ". +++ +++++ + .++.+ ++++ +", guardCell.busyReceiver},
	guard.SendOrder:        {". ... ..... . +++++ .... .", ". +++ +++++ + .+... ++++ +", guardCell.sendOrder},
	guard.FullDisk:         {". ... +.+.+ + ++++. +++. +", ". +++ +++++ + +++++ ++++ +", guardCell.fullDisk},
	guard.RequestMemory:    {"+ +.+ +++++ + +++++ .... .", ". +++ +++++ + +++++ ++++ +", guardCell.requestMemory},
	guard.QueuedRequests:   {"+ +.. +++.. . +.++. .... .", ". +++ +++++ + +++++ ++++ +", guardCell.queuedRequests},
	guard.TopicPace:        {". ... ..... . ...+. .... .", ". +++ +++++ + +++++ ++++ +", guardCell.topicPace},
	guard.UndeliveredSends: {". ... +.... . ..... .... .", ". +++ +++++ + +++++ ++++ +", guardCell.undeliveredSends},
	guard.Quarantine:       {". ... +.+.. . ..... .... .", ". +++ +++++ + +++++ ++++ +", guardCell.quarantine},
	guard.Congestion:       {". +.. +++.. . ..... .... .", ". .++ ...++ + +++++ ++++ +", guardCell.congestion},
	guard.Deadline:         {". +.+ +.... + ..... .... .", ". +++ +++++ + +++++ ++++ +", guardCell.deadline},
	guard.Busy:             {". +++ +++++ + +++++ ++++ +", ". +++ ..... . ..... .... .", guardCell.busy},
	guard.Transaction:      {". +++ +++++ + +++++ ++++ +", ". +++ ..... + ..... .... .", guardCell.transaction},
	guard.AskOrder:         {". ... ..... . +++++ ++++ .", ". +++ +++++ + .+... .+.. +", guardCell.askOrder},
	guard.ContendedAsks:    {". ... +.... . +.... +... +", ". +++ .++++ + .++++ .+++ .", guardCell.contendedAsks},
	guard.Backoff:          {". +++ +...+ + +..++ +.+. +", ". +++ +++++ + +++++ ++++ +", guardCell.backoff},
	guard.Crowd:            {". +++ +++++ . +++++ ++++ +", ". +++ +++++ + ..... ++++ +", guardCell.crowd},
	guard.TaskLoading:      {". ... +++++ + +++++ ++++ +", ". ... ..... . ..... .... .", guardCell.taskLoading},
	guard.StateLoading:     {". +++ +++++ + +++++ ++++ +", ". ... ..... . ..... .... .", guardCell.stateLoading},
	guard.ReadLock:         {". ... +++++ + +++++ ++++ +", ". +++ ..... . ..... .... .", guardCell.readLock},
	guard.Unreadable:       {". +++ +...+ + ++.++ +.+. +", ". +++ +++++ + +++++ ++++ +", guardCell.unreadable},
	guard.TimelyWork:       {". ... ..... . ..... +... .", ". +++ +++++ + +++++ ++++ +", guardCell.timelyWork},
	guard.AskMemory:        {". ... +.... . ++... +... +", ". +++ +++++ + +++++ ++++ +", guardCell.askMemory},
	guard.EffectMemory:     {". ... ++++. + +++.. ++.+ +", ". +++ +++++ + +++++ ++++ +", guardCell.effectMemory},
}

func TestEachCellOfTheGuards(t *testing.T) {
	for g := range guard.Count {
		row := guardCells[g]
		applies := strings.ReplaceAll(row.applies, " ", "")
		overtakes := strings.ReplaceAll(row.overtakes, " ", "")
		for column := range len(applies) {
			class := guard.Class(1) << column
			want := applies[column] == '+'
			if got := row.holds(newGuardCell(t, class)); got != want || g.AppliesTo(class) != want {
				t.Errorf("%v: column %d: the master says %t, the table %t; want %t", g, column, got, g.AppliesTo(class), want)
			}
			if got := g.OvertakenBy(class); got != (overtakes[column] == '+') {
				t.Errorf("%v: column %d: overtakes = %t", g, column, got)
			}
		}
	}
}

func TestBuiltInKindsAreReserved(t *testing.T) {
	for _, kind := range []string{actors.SystemKind, actors.SubscriptionKind, protocol.TopicKind, protocol.LeaseKind} {
		if !actors.ReservedKind(kind) {
			t.Errorf("%s is not reserved", kind)
		}
	}
}

// guardCell is a master with one turn in the queue of an actor.
type guardCell struct {
	*fixture
	act  *activation
	turn *turn
}

func newGuardCell(t *testing.T, class guard.Class) guardCell {
	f := newFixture(t, shared.Limits{})
	c := guardCell{fixture: f, turn: f.turnOf(class)}
	if got := c.turn.class(); got != class {
		t.Fatalf("%v has the class %b, want %b", c.turn.req.Call, got, class)
	}
	c.act = f.active.get(c.turn.pt, c.turn.actor(), counter())
	c.act.ID = c.turn.actor()
	if class != guard.Question {
		c.act.queue = []*turn{c.turn}
	}
	return c
}

// turnOf returns a pending turn of a class.
func (f *fixture) turnOf(class guard.Class) *turn {
	c := command("a", "Add", 1, 2)
	d := &messages.Delivery{FromKind: "counter", FromKey: "a", Sequence: 2, After: 1}
	fired := &messages.Fired{Name: "t", GiveUp: class == guard.Discard}
	switch class {
	case guard.Ask:
		c.Cause = askedCause
	case guard.AtomicSend:
		c.Cause = &messages.Cause{Cause: &messages.Cause_Atomic{Atomic: &messages.AtomicSend{}}}
	case guard.Send, guard.Departure, guard.UpkeepSend, guard.HiddenSend, guard.ControlSend:
		c.Cause = &messages.Cause{Cause: &messages.Cause_Delivery{Delivery: d}}
	case guard.Timer, guard.UpkeepTimer, guard.HiddenTimer, guard.Discard:
		c.Cause = &messages.Cause{Cause: &messages.Cause_Fired{Fired: fired}}
	case guard.TaskStep:
		c.Cause = &messages.Cause{Cause: &messages.Cause_Work{}}
	}
	switch class {
	case guard.Question:
		c.Question = &messages.Question{}
	case guard.Query, guard.LiveQuery, guard.Ask:
		c.Method, c.Query = "Get", true
	case guard.Deletion:
		c.Delete = true
	case guard.Repair:
		c.Method = messages.MethodPut
	case guard.UpkeepCall:
		c.Method = protocol.RightsMethod
	case guard.UpkeepSend:
		c.Method = protocol.LeaseExpiredMethod
	case guard.UpkeepTimer:
		fired.Name = protocol.PresenceTimer
	case guard.Departure:
		d.CorrelationId = protocol.DeparturePrefix
	case guard.HiddenCall, guard.HiddenTimer:
		c.Kind = protocol.TopicKind
	case guard.ControlSend:
		c.Kind, c.Method = protocol.TopicKind, protocol.TopicErase
	case guard.HiddenSend:
		c.Kind, c.Method = protocol.TopicKind, protocol.TopicContinue
	}
	req := &call.Request{Call: c, Evaluation: class == guard.LiveQuery, Done: func(*messages.Reply) {}}
	f.ledger.started(req)
	t := f.ledger.newTurn(req)
	t.Fired = c.GetCause().GetFired()
	t.Method = &actors.Method{Kind: c.GetKind(), Name: c.GetMethod(), Query: c.GetQuery()}
	return t
}

func (c guardCell) refused() bool { return c.overLimit(c.act.ID, c.turn) != nil }

// removes reports whether a step takes the turn out of its queue.
func (c guardCell) removes(step func(*activation)) bool {
	before := len(c.act.queue)
	step(c.act)
	return len(c.act.queue) < before
}

func (c guardCell) staysQueued() bool {
	c.runner.start(c.act)
	return slices.Contains(c.act.queue, c.turn)
}

// timerWaits queues a timer of the actor, and reports whether it can't fire.
func (c guardCell) timerWaits(name string) bool {
	q := c.firing.queue
	q.Enqueue(&timers.Due{Hint: timers.Hint{Actor: c.act.ID, Name: name}})
	return !q.HasReady() || q.TakeReady().Name != name
}

func (c guardCell) pause() bool {
	c.firing.queue.SetPaused(true)
	return c.turn.Fired != nil && c.timerWaits(c.turn.Fired.GetName())
}

func (c guardCell) timerSlots() bool {
	for range timers.PerActor {
		c.timerWaits(c.turn.Fired.GetName())
	}
	return c.turn.Fired != nil && c.timerWaits(c.turn.Fired.GetName())
}

// queueSend gives the outbox the send that the turn handles.
func (c guardCell) queueSend(sequence uint64) {
	c.outbox.Committed(&messages.Turn{Kind: "counter", Key: "a", Sends: []*messages.Send{{
		Partition: 1, Sequence: sequence, Kind: c.act.ID.Kind, Key: "a", Method: c.turn.Name(),
		CorrelationId: c.turn.Delivery.GetCorrelationId(),
	}}}, 1)
	c.outbox.Pump()
}

func (c guardCell) sendWindow() bool {
	c.env.Cfg.Limits.SendWindow = 1
	earlier := &messages.Send{Partition: 1, Sequence: 1, Kind: c.act.ID.Kind, Key: "a", Method: "Add"}
	c.outbox.Committed(&messages.Turn{Kind: "counter", Key: "b", Sends: []*messages.Send{earlier}}, 1)
	c.outbox.Pump()
	c.inNetwork[0].Done(&messages.Reply{Code: messages.Code_CODE_UNAVAILABLE})
	c.passes()
	c.queueSend(2)
	return c.turn.Delivery != nil && len(c.inNetwork) == 1
}

func (c guardCell) busyReceiver() bool {
	c.env.Cfg.Limits.SendsToOne = 1
	c.queueSend(1)
	c.queueSend(2)
	return c.turn.Delivery != nil && len(c.inNetwork) == 1
}

func (c guardCell) sendOrder() bool { return !c.dedup.check(c.turn) }

type fullLog struct{ Log }

func (fullLog) NoSpace() string { return "the disk is full" }

func (c guardCell) fullDisk() bool {
	c.runner.log = fullLog{c.log}
	return c.refused()
}

func (c guardCell) requestMemory() bool {
	c.turn.Payload = make([]byte, largeRequest)
	c.ledger.addLarge(2 * requestBytesMax(c.env))
	return c.refused()
}

func (c guardCell) queuedRequests() bool {
	*c.ledger.counterOf(c.turn.req) += c.env.Cfg.Limits.QueuedRequests
	return c.refused()
}

// addSends gives the actor undelivered sends, to many partitions.
func (c guardCell) addSends(count uint64) {
	e := &messages.Turn{Kind: c.act.ID.Kind, Key: c.act.ID.Key, Cause: &messages.Cause{}}
	for i := range count {
		e.Sends = append(e.Sends, &messages.Send{Kind: "counter", Key: actors.OrderedKey(i), Partition: i, Sequence: 1})
	}
	c.outbox.Committed(e, 1)
	c.outbox.Pump()
}

func (c guardCell) topicPace() bool {
	c.env.Cfg.Limits.SendsWaiting = 10_000
	c.addSends(5000)
	return c.refused()
}

func (c guardCell) undeliveredSends() bool {
	c.env.Cfg.Limits.SendsWaiting = 2
	c.addSends(2)
	return c.refused()
}

func (c guardCell) quarantine() bool {
	for range c.env.Cfg.Limits.PoisonAfter {
		c.runner.countFailure(c.act, c.turn, false, "it panicked")
	}
	c.turn.Method, _ = c.act.Behavior.Method(map[bool]string{true: "Get", false: "Add"}[c.turn.Query()]) // metrics need a real one
	return c.runner.quarantined(c.act.ID, c.turn) != nil
}

func (c guardCell) congestion() bool {
	c.ledger.congestion.inProgress = windowStart
	return c.ledger.congestion.holds(c.turn, c.act.Behavior)
}

func (c guardCell) deadline() bool {
	c.turn.deadline = c.env.Cfg.Steady() + 1
	c.runner.limitWait(c.turn)
	c.now += int64(time.Second)
	return c.removes(c.runner.refuseOverdue)
}

func (c guardCell) busy() bool {
	c.act.running = &turnRun{}
	return c.staysQueued()
}

func (c guardCell) transaction() bool {
	c.act.prepared = &preparedTurn{}
	c.act.requeue([]*turn{c.turnOf(guard.Command)})
	c.act.promoteWaiting(true)
	if first := c.act.queue[0] == c.turn; first != c.turn.mayOvertake(guard.Transaction) {
		c.t.Errorf("after a transaction, %v overtakes a command: %t", c.turn.req.Call, first)
	}
	return c.staysQueued()
}

func (c guardCell) askOrder() bool {
	c.asks.wait(c.act, c.turnOf(c.turn.class()), []*protocol.Ask{{Kind: "counter", Key: "b", Method: "Get"}}, 0)
	return c.removes(c.asks.divert)
}

func (c guardCell) backoff() bool { return len(c.act.takeRefused(c.act.backsOffFrom)) > 0 }

func (c guardCell) crowd() bool {
	c.act.crowd = &crowd{method: c.turn.Method, until: c.env.Tick}
	return c.removes(c.crowds.divert)
}

func (c guardCell) taskLoading() bool {
	echo := func(_ context.Context, m *counterpb.Count) (*counterpb.Count, error) { return m, nil }
	c.act.Behavior = counter(actors.Do(actors.NewTask[*counterpb.Count, *counterpb.Count]("counter", "Echo"), echo))
	c.act.pt.Base.LastWork = 1
	c.tasks.Load(c.act.pt)
	c.turn.cancelsTasks = true
	return c.runner.awaitsTasks(c.act)
}

func (c guardCell) stateLoading() bool {
	c.env.Cfg.Background = func(func()) {}
	c.turnOf(guard.Command) // a lone request would read on the loop
	return c.staysQueued()
}

func (c guardCell) readLock() bool {
	c.act.readLocks = []readLock{{}}
	c.act.takeBatch()
	return len(c.act.queue) > 0
}

func (c guardCell) unreadable() bool { return len(c.act.takeRefused((*turn).needsReadableState)) > 0 }

func (c guardCell) effectMemory() bool {
	c.env.Prepared.Add(2 * c.env.Cfg.Limits.ActivationBytes)
	done := &turns.Turn{Ran: true, Effects: actors.Effects{Atomic: []*messages.Send{{}}}}
	return c.runner.refuseEffects(c.act, c.turn, done) != nil
}
