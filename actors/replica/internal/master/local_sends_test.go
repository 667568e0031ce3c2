package master

import (
	"errors"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/examples/counter/counterpb"
	"github.com/ringmaster/ringmaster/messages"
)

var (
	// hop counts, and sends itself on with a smaller delta until that is 0.
	hop = actors.NewCommand[*counterpb.AddRequest, *counterpb.Count]("counter", "Hop")
	// sendNext sends the sender's next number to takeNext, which expects them in order.
	sendNext = actors.NewCommand[*counterpb.AddRequest, *counterpb.Count]("counter", "SendNext")
	takeNext = actors.NewCommand[*counterpb.AddRequest, *counterpb.Count]("counter", "TakeNext")
)

type localSendFixture struct {
	*fixture
	level uint32
	// hops counts the runs of hop. takeNext fails the next failures times.
	hops, failures int
}

func newLocalSendFixture(t rapid.TB, limits shared.Limits) *localSendFixture {
	f := &localSendFixture{fixture: newFixture(t, limits), level: ring.Level6}
	f.env.Cfg.Table = func() *messages.Table { return &messages.Table{Level: f.level} }
	type tx = *actors.Tx[*counterpb.Counter]
	f.env.Cfg.Behaviors["counter"] = counter(
		actors.On(hop, func(tx tx, m *counterpb.AddRequest) (*counterpb.Count, error) {
			f.hops++
			tx.State.Value++
			if m.GetDelta() != 0 {
				hop.Send(tx, tx.Actor().Key, &counterpb.AddRequest{Delta: m.GetDelta() - 1})
			}
			return nil, nil
		}),
		actors.On(sendNext, func(tx tx, _ *counterpb.AddRequest) (*counterpb.Count, error) {
			tx.State.Value++
			takeNext.Send(tx, "receiver", &counterpb.AddRequest{Delta: tx.State.GetValue()})
			return nil, nil
		}),
		actors.On(takeNext, func(tx tx, m *counterpb.AddRequest) (*counterpb.Count, error) {
			if f.failures > 0 {
				f.failures--
				return nil, errors.New("broken")
			}
			tx.State.Value++
			if m.GetDelta() != tx.State.GetValue() {
				t.Errorf("send %d arrived as number %d", m.GetDelta(), tx.State.GetValue())
			}
			return nil, nil
		}))
	return f
}

// finishSends runs until the outbox is empty.
func (f *localSendFixture) finishSends() {
	f.log.holdEntries = false
	f.passes()
	for start := f.env.Tick; !f.outbox.Idle(); f.ticks(1) {
		if f.env.Tick > start+5000 {
			f.t.Fatalf("%d sends remain", f.outbox.Count())
		}
		f.deliverAll()
	}
}

func TestChainOfLocalSendsSharesOneEntry(t *testing.T) {
	f := newLocalSendFixture(t, shared.Limits{})
	before := len(f.log.entries)
	f.call(command("a", "Hop", 20, 1))
	if entries := len(f.log.entries) - before; entries != 1 || f.outbox.Count()+len(f.delivered) != 0 {
		t.Errorf("got %d entries, %d undelivered sends and %d routed ones", entries, f.outbox.Count(), len(f.delivered))
	}
	f.failOver() // the log lacks the report of the deliveries
	f.finishSends()
	if got := f.call(getOf("a")).value(); got != 21 {
		t.Errorf("got %d turns, want 21", got)
	}
}

func TestLeavingMasterLogsItsDeliveries(t *testing.T) {
	f := newLocalSendFixture(t, shared.Limits{})
	f.call(command("a", "Hop", 3, 1))
	f.mode.Set(shared.BlockLeaving, true)
	f.mode.Set(shared.BlockTransferring, true)
	f.env.Wake()
	f.passes()
	f.failOver()
	if len(f.delivered) != 0 {
		t.Errorf("the next master repeated %d sends", len(f.delivered))
	}
}

func TestEndlessChainLeavesRoomForCalls(t *testing.T) {
	f := newLocalSendFixture(t, shared.Limits{SendsToOne: 1000})
	f.log.holdEntries = true
	first := f.call(command("a", "Hop", -1, 1))
	other := f.call(command("a", "Add", 1000, 2))
	if f.hops != 65 || first.Reply != nil {
		t.Fatalf("before the commit, %d turns ran, and the caller got %v", f.hops, first.Reply)
	}
	f.mode.Set(shared.BlockTransferring, true)
	f.log.holdEntries = false
	f.passes()
	if other.value() != 1065 || f.Pending() != 0 {
		t.Errorf("the other caller got %v, and a transfer waits for %d requests", other.Reply, f.Pending())
	}
}

func TestLocalSendWaitsForItsCommit(t *testing.T) {
	for name, obstacle := range map[string]func(*localSendFixture){
		"during an upgrade":     func(f *localSendFixture) { f.level = ring.Level5 },
		"during a transfer":     func(f *localSendFixture) { f.mode.Set(shared.BlockTransferring, true) },
		"before a split":        func(f *localSendFixture) { f.mode.Set(shared.BlockDraining, true) },
		"in another group":      func(f *localSendFixture) { f.env.Cfg.PartitionOf = func(string, string) uint64 { return 2 } },
		"at a full window":      func(f *localSendFixture) { f.env.Cfg.Limits.SendWindow = 0 },
		"at a crowded receiver": func(f *localSendFixture) { f.env.Cfg.Limits.SendsToOne = 0 },
	} {
		t.Run(name, func(t *testing.T) {
			f := newLocalSendFixture(t, shared.Limits{})
			f.log.holdEntries = true
			f.send(command("a", "Hop", 1, 1))
			obstacle(f)
			f.passes()
			if f.hops != 1 || len(f.pipeline.inFlight) != 1 {
				t.Errorf("%d turns ran in %d entries, want only the sender's", f.hops, len(f.pipeline.inFlight))
			}
		})
	}
}

func TestFailedLocalSendKeepsItsSenderAndItsPause(t *testing.T) {
	f := newLocalSendFixture(t, shared.Limits{})
	f.failures = 1
	got := f.call(command("a", "SendNext", 0, 1))
	pending := f.PendingSends(f.state.Partitions()[0], actors.ActorID{Kind: "counter", Key: "a"}).GetSends()
	if got.GetCode() != messages.Code_CODE_OK || len(f.delivered) != 0 {
		t.Errorf("the sender got %v, and the send was repeated %d times at once", got.Reply, len(f.delivered))
	}
	if len(pending) != 1 || pending[0].GetAttempts() != 1 || pending[0].GetReason() == "" {
		t.Errorf("got the pending sends %v, want one with a failure", pending)
	}
}

func TestOnlyTheSoleAnswerOfASendOrKeyIsMarked(t *testing.T) {
	f := newLocalSendFixture(t, shared.Limits{})
	keyed := func(key string) {
		c := command("a", "Add", 1, 0)
		c.Request = &messages.RequestID{Client: []byte(key)}
		f.call(c)
	}
	f.call(command("a", "Hop", 2, 1))
	keyed("the first key...")
	f.level = ring.Level5
	keyed("the second key..")
	var got []bool
	f.state.EachWaiting(func(e *messages.Entry, _ uint64) {
		for _, turn := range e.GetTurns() {
			got = append(got, turn.GetSoleAnswer())
		}
	})
	if want := []bool{false, true, false, true, false}; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestLocalSendsArriveOnceAndInOrder(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		f := newLocalSendFixture(t, shared.Limits{
			SendBytes:  rapid.SampledFrom([]int{1, 8 << 10, 1 << 20}).Draw(t, "memory"),
			SendsToOne: rapid.IntRange(1, 8).Draw(t, "in flight"), TellTicks: 1,
		})
		t.Repeat(map[string]func(*rapid.T){
			"send": func(t *rapid.T) {
				for range rapid.IntRange(1, 5).Draw(t, "sends") {
					f.call(command("a", "SendNext", 0, 0))
				}
			},
			"deliver": func(*rapid.T) { f.deliverAll() },
			"hold":    func(*rapid.T) { f.log.holdEntries = !f.log.holdEntries },
			"fail":    func(*rapid.T) { f.failures = 1 },
			"flush":   func(*rapid.T) { f.flush() },
			"tick":    func(*rapid.T) { f.ticks(2) },
			"failover": func(*rapid.T) {
				f.log.holdEntries = false
				f.failOver()
			},
		})
		f.finishSends()
		sent := f.call(getOf("a")).value()
		if taken := f.call(getOf("receiver")).value(); taken != sent || f.Pending() != 0 {
			t.Fatalf("%d of %d sends arrived, and %d requests are pending", taken, sent, f.Pending())
		}
	})
}
