package actorstest_test

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/actorstest"
	"github.com/ringmaster/ringmaster/actors/workflow"
	"github.com/ringmaster/ringmaster/examples/bank"
	"github.com/ringmaster/ringmaster/examples/bank/bankpb"
	pb "github.com/ringmaster/ringmaster/examples/counter/counterpb"
)

// TestTransactionsAsInMemory in package cluster compares the errors and limits of a World with those of a cluster.

// chain is a job in which a sends to b and d, and b sends to c. All actors but d have each type of effect.
func chain(last actors.Command[*pb.AddRequest, *pb.Count], order *[]string) func(tx toyTx) {
	return func(tx toyTx) {
		key := tx.Actor().Key
		*order = append(*order, key+" from "+tx.From().Key)
		tx.State.Value++
		rows.Put(tx, "row", &pb.Count{Value: 1})
		tx.Emit(one(1))
		add.Send(tx, "other", one(1))
		add.Schedule(tx, one(10), actors.In(time.Hour))
		ask.Go(tx, one(1), add)
		switch key {
		case "a":
			do.Send(tx, "b", &pb.GetRequest{}, actors.Atomic())
			last.Send(tx, "d", one(5), actors.Atomic(), actors.ReplyTo(replied), actors.CorrelationID("last"))
		case "b":
			do.Send(tx, "c", &pb.GetRequest{}, actors.Atomic())
		}
	}
}

func TestTransactionHasAllEffects(t *testing.T) {
	b := newBench(t)
	var order, emitters []string
	b.in("a", chain(add, &order))
	if want := []string{"a from ", "b from a", "c from b"}; !slices.Equal(order, want) {
		t.Errorf("the handlers ran as %q, want %q", order, want)
	}
	for _, e := range b.Events() {
		emitters = append(emitters, e.Actor.Key)
	}
	if !slices.Equal(emitters, []string{"c", "b", "a"}) || len(b.Tasks()) != 3 {
		t.Errorf("got the events of %v, and %d tasks", emitters, len(b.Tasks()))
	}
	b.Restart()
	for _, key := range emitters {
		b.want(key, 1)
		if stored, err := b.ReadActor(t.Context(), id(key)); len(stored.GetBuckets()) != 1 || len(stored.GetTimers()) != 1 {
			t.Errorf("%s is %v, %v", key, stored, err)
		}
	}
	b.want("d", 5)
	b.want("other", 0)
	b.Settle()
	b.want("other", 3)
	if want := []string{`toy/d "last" 5`}; !slices.Equal(b.toy.replies, want) {
		t.Errorf("got the replies %q, want %q", b.toy.replies, want)
	}
}

func TestTransactionHasNoEffect(t *testing.T) {
	foreign := actors.NewCommand[*pb.AddRequest, *pb.Count]("foreign", "Add")
	for want, last := range map[string]actors.Command[*pb.AddRequest, *pb.Count]{
		"rejected (no): not 5": refuse,
		"failed: the transaction of Do at toy/a had no effect: Fail of toy/d: out of order": fail,
		"failed: the transaction of Do at toy/a had no effect: Boom of toy/d panicked":      boom,
		`give the behavior of kind "foreign" to actorstest.New`:                             foreign,
	} {
		b := newBench(t)
		b.toy.job = chain(last, new([]string))
		if _, err := do.Call(t.Context(), b, "a", &pb.GetRequest{}); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("got %v, want %s", err, want)
		}
		for _, key := range []string{"a", "b", "c", "d"} {
			b.want(key, 0)
			if stored, err := b.ReadActor(t.Context(), id(key)); err == nil {
				t.Errorf("%s: %s is %v", last, key, stored)
			}
		}
		if n := len(b.Events()) + len(b.Sent()) + len(b.Tasks()); n > 0 {
			t.Errorf("%s: %d events, sends and tasks are left", last, n)
		}
	}
}

// The rejection of a transaction is that of the send that started it.
func TestSendStartsATransaction(t *testing.T) {
	b := newBench(t)
	b.in("sender", func(tx toyTx) { do.Send(tx, "a", &pb.GetRequest{}, actors.IfRejected(back, one(7))) })
	b.toy.job = chain(refuse, new([]string))
	b.Settle()
	b.want("sender", 7)
	b.want("a", 0)
}

func TestExploreAWorkflowThatPays(t *testing.T) {
	type order = *bankpb.TransferRequest
	payout := workflow.New[order, *bankpb.Funds]("payout")
	behavior := workflow.Define(payout, func(r *workflow.Run, o order) (*bankpb.Funds, error) {
		undo := workflow.UndoCall(bank.Pay, o.GetTo(), &bankpb.TransferRequest{To: "alice", Amount: o.GetAmount()})
		if _, err := workflow.Call(r, "pay", bank.Pay, "alice", o, undo).Get(); err != nil {
			return nil, err
		}
		return workflow.Call(r, "fee", bank.Pay, "alice", &bankpb.TransferRequest{To: "nobody", Amount: 1}).Get()
	})
	actorstest.Explore(t, func(t *testing.T, w *actorstest.World) {
		keys := []string{"alice", "bob"}
		for _, key := range keys {
			if _, err := bank.Open.Call(t.Context(), w, key, &bankpb.OpenRequest{Deposit: 10}); err != nil {
				t.Fatal(err)
			}
		}
		if _, err := payout.Execute(t.Context(), w, "run", &bankpb.TransferRequest{To: "bob", Amount: 3}); err == nil {
			t.Error("the run paid an account that does not exist")
		}
		funds, err := bank.Balance.CallTogether(t.Context(), w, keys, &bankpb.BalanceRequest{})
		if err != nil || funds[0].GetBalance() != 10 || funds[1].GetBalance() != 10 {
			t.Errorf("got %v, %v", funds, err)
		}
	}, behavior, bank.Behavior())
}

func TestRejectedTransactionRestartsExpiry(t *testing.T) {
	bump := actors.NewCommand[*pb.AddRequest, *pb.Count]("brief", "Bump")
	w := actorstest.New(t, actors.Define("brief", actors.ExpireAfter(time.Hour),
		actors.On(bump, func(tx *actors.Tx[*pb.Counter], m *pb.AddRequest) (*pb.Count, error) {
			if tx.Actor().Key == "closed" {
				return nil, actors.Reject("closed", "it is closed")
			}
			if m.GetDelta() > 1 {
				bump.Send(tx, "closed", m, actors.Atomic())
			}
			tx.State.Value += m.GetDelta()
			return &pb.Count{Value: tx.State.GetValue()}, nil
		})))
	for _, step := range []struct{ delta, want int64 }{{1, 1}, {2, 0}, {1, 2}} {
		if got, err := bump.Call(t.Context(), w, "a", one(step.delta)); got.GetValue() != step.want {
			t.Errorf("adding %d: got %v, %v; want %d", step.delta, got, err, step.want)
		}
		w.Advance(50 * time.Minute)
	}
}

func TestTimerStartsTransaction(t *testing.T) {
	for want, last := range map[int64]actors.Command[*pb.AddRequest, *pb.Count]{2: add, 0: refuse} {
		b := newBench(t)
		b.in("a", func(tx toyTx) {
			do.Schedule(tx, nil, actors.In(time.Hour), actors.Every(time.Hour), actors.Named("pay"))
		})
		firings := 0
		b.toy.job = func(tx toyTx) {
			firings++
			tx.State.Value++
			last.Send(tx, "b", one(1), actors.Atomic())
		}
		b.Advance(2 * time.Hour)
		if firings != 2 {
			t.Errorf("the timer fired %d times in two periods", firings)
		}
		b.want("a", want)
		b.want("b", want)
	}
}

func TestResultStartsTransactionButProgressDoesNot(t *testing.T) {
	var reportErr error
	work := actors.NewTask[*pb.GetRequest, *pb.GetRequest]("toy", "Work")
	b := newBench(t, actors.Do(work, func(ctx context.Context, m *pb.GetRequest) (*pb.GetRequest, error) {
		reportErr = actors.Report(ctx, m)
		return m, nil
	}))
	b.in("a", func(tx toyTx) { work.Go(tx, &pb.GetRequest{}, do, actors.OnProgress(do)) })
	b.toy.job = func(tx toyTx) {
		tx.State.Value++
		add.Send(tx, "b", one(1), actors.Atomic())
	}
	b.RunTask(b.Tasks()[0])
	if reportErr == nil || !strings.Contains(reportErr.Error(), "progress can't start a transaction") {
		t.Errorf("the report got %v", reportErr)
	}
	b.want("a", 1)
	b.want("b", 1)
}
