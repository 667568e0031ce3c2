package master

import (
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/internal/call"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/examples/counter/counterpb"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

const expiryPeriod = 16 * time.Minute

// expiringCounter expires after a period, or never with 0. Its value is the sum of its state and of a bucket's
// entry. Remind sets a timer that adds 100 after some minutes.
func expiringCounter(period time.Duration) *actors.Behavior {
	type tx = *actors.Tx[*counterpb.Counter]
	copies := actors.NewBucket[*counterpb.Counter]("copies")
	value := func(from actors.Reader, state *counterpb.Counter) *counterpb.Count {
		entry, _ := copies.Get(from, "copy")
		return &counterpb.Count{Value: state.GetValue() + entry.GetValue()}
	}
	options := []actors.Option{
		actors.On(move, moveTo),
		actors.On(pass, func(tx tx, _ *counterpb.AddRequest) (*counterpb.Count, error) {
			move.Send(tx, "rejects", &wrapperspb.StringValue{}, actors.Atomic())
			tx.Delete()
			return nil, nil
		}),
		actors.On(add, func(tx tx, m *counterpb.AddRequest) (*counterpb.Count, error) {
			before := value(tx, tx.State)
			tx.State.Value += m.GetDelta()
			copies.Put(tx, "copy", tx.State)
			return before, nil
		}),
		actors.On(actors.NewCommand[*counterpb.AddRequest, *counterpb.Count]("counter", "Remind"),
			func(tx tx, m *counterpb.AddRequest) (*counterpb.Count, error) {
				add.Schedule(tx, &counterpb.AddRequest{Delta: 100}, actors.In(time.Duration(m.GetDelta())*time.Minute))
				return nil, nil
			}),
		actors.Read(get, func(v actors.View[*counterpb.Counter], _ *counterpb.GetRequest) (*counterpb.Count, error) {
			return value(v, v.State), nil
		}),
	}
	if period > 0 {
		options = append(options, actors.ExpireAfter(period))
	}
	return actors.Define("counter", options...)
}

// newExpiryFixture has the actor x, with the value 10 and the period expiryPeriod.
func newExpiryFixture(t *testing.T) (*fixture, *messages.Table) {
	f := newFixture(t, shared.Limits{})
	table := &messages.Table{}
	f.env.Cfg.Table = func() *messages.Table { return table }
	f.env.Cfg.Behaviors["counter"] = expiringCounter(expiryPeriod)
	f.host.Turns.TaskOptions = nil // expiry needs no feature level
	if got := f.call(command("x", "Add", 5, 0)); got.value() != 0 {
		t.Fatalf("got %v", got)
	}
	return f, table
}

// restart starts a new term with another period.
func (f *fixture) restart(period time.Duration) {
	f.flush()
	f.End()
	f.env.Cfg.Behaviors["counter"] = expiringCounter(period)
	f.elect()
	f.passes()
}

func readOf(key string) *messages.Call {
	return &messages.Call{Question: &messages.Question{
		Question: &messages.Question_Read{Read: &messages.ReadActor{Kind: "counter", Key: key}},
	}}
}

// readStale gives a call to the replica as if it were not the master.
func (f *fixture) readStale(c *messages.Call) *pending {
	p := &pending{}
	c.MaxLagMs = uint32((24 * time.Hour).Milliseconds())
	f.reader.WithoutMaster(&call.Request{Call: c, Done: func(reply *messages.Reply) { p.Reply = reply }})
	f.reader.Work()
	f.passes()
	return p
}

// No tick passes in this test, so the queue of timers fires nothing.
func TestRequestsDoNotFindAnExpiredActor(t *testing.T) {
	accesses := map[string]func(f *fixture) (found, missing bool){
		"query": func(f *fixture) (bool, bool) {
			got := f.call(getOf("x")).value()
			return got == 10, got == 0
		},
		"command": func(f *fixture) (bool, bool) {
			got := f.call(command("x", "Add", 1, 0)).value()
			return got == 10, got == 0 && f.call(getOf("x")).value() == 2
		},
		"send": func(f *fixture) (bool, bool) {
			c := command("x", "Add", 1, 1)
			c.Cause = &messages.Cause{Cause: &messages.Cause_Delivery{Delivery: &messages.Delivery{
				Source: 2, Sequence: 1, LowWater: 1, FromKind: "counter", FromKey: "y",
			}}}
			f.call(c)
			got := f.call(getOf("x")).value()
			return got == 12, got == 2
		},
		"read": func(f *fixture) (bool, bool) {
			got := f.call(readOf("x"))
			return got.Reply != nil && got.GetCode() == actors.CodeOK, got.GetCode() == actors.CodeNotFound
		},
		"stale query": func(f *fixture) (bool, bool) {
			got := f.readStale(getOf("x"))
			return got.value() == 10, got.GetCode() == messages.Code_CODE_NOT_MASTER
		},
		"stale read": func(f *fixture) (bool, bool) {
			got := f.readStale(readOf("x"))
			return got.Reply != nil && got.GetCode() == actors.CodeOK, got.GetCode() == messages.Code_CODE_NOT_MASTER
		},
	}
	for _, c := range []struct {
		name    string
		prepare func(f *fixture, table *messages.Table)
		idle    time.Duration
		expired bool
	}{
		{"within the period", func(*fixture, *messages.Table) {}, expiryPeriod, false},
		{"active", func(*fixture, *messages.Table) {}, time.Hour, true},
		{"after downtime", func(f *fixture, _ *messages.Table) { f.restart(expiryPeriod) }, time.Hour, true},
		{"period removed", func(f *fixture, _ *messages.Table) { f.restart(0) }, time.Hour, false},
		{"within a longer period", func(f *fixture, _ *messages.Table) { f.restart(time.Hour) }, time.Hour, false},
		{"after a longer period", func(f *fixture, _ *messages.Table) { f.restart(time.Hour) }, 2 * time.Hour, true},
		{"earlier timer", func(f *fixture, _ *messages.Table) { f.call(command("x", "Remind", 10, 0)) }, time.Hour, false},
		{"later timer", func(f *fixture, _ *messages.Table) { f.call(command("x", "Remind", 30, 0)) }, time.Hour, true},
		{"paused", func(_ *fixture, table *messages.Table) {
			table.PausedWork = &messages.PausedWork{Classes: []string{protocol.PauseTimers}}
		}, time.Hour, false},
	} {
		for name, access := range accesses {
			t.Run(c.name+"/"+name, func(t *testing.T) {
				f, table := newExpiryFixture(t)
				c.prepare(f, table)
				f.call(getOf("y")) // confirms the age of the state, for stale reads
				f.now += int64(c.idle)
				if found, missing := access(f); found == c.expired || missing != c.expired || f.Pending() > 0 {
					t.Errorf("found: %v, missing: %v, with %d pending requests; want expired: %v", found, missing, f.Pending(), c.expired)
				}
			})
		}
	}
}

func TestOverdueTimersSpareTheSuccessorOfAnExpiredActor(t *testing.T) {
	f, _ := newExpiryFixture(t)
	f.call(command("x", "Remind", 30, 0))
	f.now += int64(time.Hour)
	f.call(command("x", "Add", 1, 0))
	f.ticks(5)
	if got := f.call(getOf("x")).value(); got != 2 {
		t.Errorf("got %d, want 2", got)
	}
}

// A caller must not see a deletion that a failover can still undo.
func TestAnswersWaitForTheCommitOfAnExpiry(t *testing.T) {
	for _, commits := range []bool{true, false} {
		f, _ := newExpiryFixture(t)
		f.now += int64(time.Hour)
		f.log.holdEntries = true
		first := f.call(readOf("x"))
		query := f.call(getOf("x"))
		second := f.call(readOf("x"))
		if first.Reply != nil || query.Reply != nil || second.Reply != nil {
			t.Fatalf("answered before the commit: %v, %v, %v", first, query, second)
		}
		wantRead, wantQuery := actors.CodeNotFound, actors.CodeOK
		if commits {
			f.log.holdEntries = false
			f.passes()
		} else {
			f.End()
			wantRead, wantQuery = messages.Code_CODE_NOT_MASTER, messages.Code_CODE_NOT_MASTER
		}
		if first.GetCode() != wantRead || second.GetCode() != wantRead || query.GetCode() != wantQuery || f.Pending() > 0 {
			t.Errorf("commits: %v; got %v, %v, %v, with %d pending requests", commits, first, query, second, f.Pending())
		}
	}
}

func TestRejectedTransactionRestartsExpiry(t *testing.T) {
	for name, tc := range map[string]struct {
		call *messages.Call
		want int64
	}{
		"first actor":  {moveOf("x", "rejects", 1), 10},
		"middle actor": {moveOf("new", "x rejects", 1), 10},
		"deletion":     {command("x", "Pass", 0, 1), 10},
		"failure":      {moveOf("x", "fails", 1), 0},
	} {
		for _, failover := range []bool{false, true} {
			f := newTransactionFixture(t)
			f.restart(expiryPeriod)
			f.call(command("x", "Add", 5, 0))
			f.now += int64(expiryPeriod - time.Minute)
			f.call(tc.call)
			if failover {
				f.failOver()
			}
			f.deliverAll()
			if row, err := f.state.Partitions()[0].Actor(actors.ActorID{Kind: "counter", Key: "new"}); row != nil || err != nil {
				t.Errorf("%s, failover %v: the rejection created %v, error %v", name, failover, row, err)
			}
			for _, want := range []int64{tc.want, 0} {
				f.now += int64(expiryPeriod - time.Minute)
				if got := f.call(getOf("x")); got.value() != want {
					t.Errorf("%s, failover %v: got %v, want the value %d", name, failover, got.Reply, want)
				}
			}
		}
	}
}

func TestActorOutlivesTheAskOfATimelyCommand(t *testing.T) {
	for name, meanwhile := range map[string]func(f *fixture){
		"nothing": func(*fixture) {},
		"timer":   func(f *fixture) { f.ticks(5) },
		"query":   func(f *fixture) { f.call(getOf("x")) },
		"read":    func(f *fixture) { f.call(readOf("x")) },
	} {
		for _, answered := range []bool{true, false} {
			f := newJobFixture(t, func(tx counterTx, _ int64) {
				get.Ask(tx, "y", nil).Get()
				tx.State.Value++
			}, actors.ExpireAfter(time.Second))
			f.call(command("x", "Add", 5, 0))
			f.call(command("x", "Job", 0, 0))
			f.now += int64(2 * time.Second)
			meanwhile(f)
			want := int64(6)
			if answered {
				f.deliverAll()
			} else {
				want = 0
				f.inNetwork[0].Done(&messages.Reply{Code: actors.CodeUnavailable})
				f.passes()
			}
			if got := f.call(getOf("x")).value(); got != want {
				t.Errorf("%s, answered %t: got %d, want %d", name, answered, got, want)
			}
		}
	}
}

func TestActorOutlivesTheQueueOfATimelyCommand(t *testing.T) {
	f, _ := newExpiryFixture(t)
	f.send(getOf("x"))
	timely := f.send(command("x", "Add", 1, 0))
	f.now += int64(time.Hour)
	f.passes()
	if timely.value() != 10 {
		t.Errorf("behind a slow query, the command found %d, want 10", timely.value())
	}
}

func (c guardCell) timelyWork() bool {
	return c.runner.holdsExpiry(&turnRun{act: c.act, requests: []*turn{{arrived: 1}}}, c.turn, 2)
}
