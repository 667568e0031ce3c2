package actorstest_test

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/actorstest"
	"github.com/ringmaster/ringmaster/actors/workflow"
	"github.com/ringmaster/ringmaster/messages/runpb"
)

func TestUnapprovedOrderIsRefunded(t *testing.T) {
	w := actorstest.New(t, define(checkout), stock())
	bank := newBank()
	actorstest.Fake(w, charge, bank.Charge)
	actorstest.Fake(w, refund, bank.Refund)

	_, err := Checkout.Execute(t.Context(), w, "order-7", wrapperspb.Int64(900)) // takes 30 days
	if actors.RejectionOf(err).GetCode() != "expired" || bank.Total() != 0 {
		t.Errorf("the run ended with %v, and the customer paid %d", err, bank.Total())
	}
	if took := w.Now().Sub(actorstest.Start); took != 30*day {
		t.Errorf("the run took %v of the World's time, want 30 days", took)
	}
}

func TestAfterActsDuringAWait(t *testing.T) {
	w := actorstest.New(t, define(checkout), stock())
	ctx := t.Context()
	w.After(2*day, func() { Approve.Call(ctx, w, "order-7", wrapperspb.String("ann")) })
	w.After(3*day, func() { t.Error("a callback ran after the wait had ended") })
	if _, err := Checkout.Execute(ctx, w, "order-7", wrapperspb.Int64(900)); err != nil || w.Now().Sub(actorstest.Start) != 2*day {
		t.Errorf("the run ended with %v at %v, want a result after two days", err, w.Now())
	}
}

func TestCallbacksRunInOrderAfterTheTimersOfTheirTime(t *testing.T) {
	b := newBench(t)
	b.in("a", func(tx toyTx) { add.Schedule(tx, one(1), actors.In(2*second)) })
	var seen []int64
	look := func() { seen = append(seen, int64(b.Now().Sub(actorstest.Start)/second), b.value("a")) }
	b.After(9*second, look)
	b.After(2*second, look)
	b.After(second, func() { b.After(-second, look) })
	b.Advance(5 * second)
	b.Downtime(5 * second)
	if want := []int64{1, 0, 2, 1, 10, 1}; !slices.Equal(seen, want) {
		t.Errorf("the callbacks saw the times and values %v, want %v", seen, want)
	}
}

func TestFakeBelongsToItsWorld(t *testing.T) {
	behavior := define(func(r *workflow.Run, price Cents) (Text, error) {
		return workflow.Task(r, "charge", charge, price).Get()
	})
	faked := actorstest.New(t, behavior)
	plain := actorstest.New(t, behavior)
	actorstest.Fake(faked, charge, func(ctx context.Context, _ Cents) (Text, error) {
		if actors.RunningTask(ctx).Attempt < 3 {
			panic("the policy retries this")
		}
		return wrapperspb.String("fake"), nil
	})
	faked.Deploy(behavior)
	for want, w := range map[string]*actorstest.World{"fake": faked, "real": plain} {
		if got, err := Checkout.Execute(t.Context(), w, "order-7", nil); got.GetValue() != want {
			t.Errorf("got %v, %v, want %q", got, err, want)
		}
	}
	fails(t, "no behavior of this World has the task checkout.Charge",
		func(b *bench) { actorstest.Fake(b.World, charge, newBank().Charge) })
}

// renamed is a checkout whose first step has another name.
func renamed(r *workflow.Run, price Cents) (Text, error) {
	return workflow.Task(r, "pay", charge, price).Get()
}

func TestRollback(t *testing.T) {
	w := actorstest.New(t, define(checkout), stock())
	ctx := t.Context()
	w.After(1*day, func() { w.Deploy(define(renamed)) })
	w.After(2*day, func() { Approve.Call(ctx, w, "order-7", wrapperspb.String("ann")) }) // parks the run
	w.After(3*day, func() { w.Deploy(define(checkout)) })
	_, err := Checkout.Execute(ctx, w, "order-7", wrapperspb.Int64(900))
	if took := w.Now().Sub(actorstest.Start); err != nil || took < 3*day || took > 3*day+time.Hour {
		t.Errorf("the run ended with %v after %v, want a result soon after the rollback", err, took)
	}
}

func TestDeployFollowsDeclaredSchedules(t *testing.T) {
	every := func(key string, d time.Duration) actors.Option {
		return actors.Schedule(add, key, one(1), actors.Every(d))
	}
	b := newBench(t, every("same", 10*second), every("changed", 10*second), every("removed", 10*second))
	b.Advance(5 * second)
	b.Deploy(b.toy.behavior(every("same", 10*second), every("changed", 2*second), every("new", second)))
	b.Advance(5 * second)
	for key, want := range map[string]int64{"same": 1, "changed": 2, "removed": 0, "new": 5} {
		b.want(key, want)
	}
}

func TestDeployRefusesWhatAClusterWould(t *testing.T) {
	fails(t, "version 2 has written toy/a, so a cluster would not serve it with version 1", func(b *bench) {
		b.Deploy(b.toy.behavior(actors.Version(2)))
		b.in("a", func(tx toyTx) { tx.State.Value++ })
		b.Deploy(b.toy.behavior())
	})
	fails(t, `Deploy: two behaviors have the kind "toy"`, func(b *bench) { b.Deploy(b.toy.behavior(), b.toy.behavior()) })
}

func TestDeadlineEndsTheWaitForAParkedChild(t *testing.T) {
	part := workflow.New[Cents, Text]("part")
	w := actorstest.New(t,
		define(func(r *workflow.Run, in Cents) (Text, error) {
			return workflow.Child(r, "part", part, "p", in).Get()
		}, workflow.Deadline(time.Hour)),
		workflow.Define(part, func(*workflow.Run, Cents) (Text, error) { panic("out of tea") }))
	_, err := Checkout.Execute(t.Context(), w, "order-7", nil)
	if took := w.Now().Sub(actorstest.Start); actors.RejectionOf(err).GetCode() != workflow.CodeTimedOut || took != time.Hour {
		t.Errorf("the run ended with %v after %v, want a timeout after an hour", err, took)
	}
}

func TestWaitForAStuckRunFailsTheTest(t *testing.T) {
	waitForever := func(r *workflow.Run, _ Cents) (Text, error) { return Approve.Next(r, "approval").Get() }
	asChild := func(run func(*workflow.Run, Cents) (Text, error)) *actors.Behavior {
		return define(func(r *workflow.Run, in Cents) (Text, error) {
			if r.ID() == "part" {
				return run(r, in)
			}
			return workflow.Child(r, "part", Checkout, "part", in).Get()
		})
	}
	panics := func(r *workflow.Run, _ Cents) (Text, error) {
		r.Sleep("nap", day)
		panic("out of tea")
	}
	panicsAtOnce := func(*workflow.Run, Cents) (Text, error) { panic("out of tea") }
	monthly := (&toy{}).behavior(actors.Schedule(add, "a", one(1), actors.Every(30*day)))
	endlessCharge := actors.DoWith(charge, actors.TaskPolicy{MaxAttempts: actors.UnlimitedAttempts},
		func(context.Context, Cents) (Text, error) { return nil, errors.New("503") })
	endless := workflow.Define(Checkout, renamed, endlessCharge)
	endlessItem := workflow.Define(Checkout, installments, endlessCharge, actors.Do(refund, newBank().Refund))
	for name, c := range map[string]struct {
		behaviors []*actors.Behavior
		want      []string
	}{
		"parked": {
			[]*actors.Behavior{define(panics)},
			[]string{`checkout/order-7 is parked at step "nap" (panic)`, "out of tea", "workflow_test.go"},
		},
		"parked at once": {[]*actors.Behavior{define(panicsAtOnce)}, []string{"checkout/order-7 is parked (panic)"}},
		"parked child":   {[]*actors.Behavior{asChild(panics)}, []string{"checkout/part is parked", "checkout/order-7: running"}},
		"signal": {
			[]*actors.Behavior{define(waitForever)}, []string{`checkout/order-7 waits forever for step "approval" (signal Approve)`},
		},
		"signal of child": {[]*actors.Behavior{asChild(waitForever)}, []string{`checkout/part waits forever for step "approval"`}},
		"other timers":    {[]*actors.Behavior{define(waitForever), monthly}, []string{`waits forever for step "approval"`}},
		"unknown kind": {
			[]*actors.Behavior{define(checkout)}, []string{`step "reserve" (call stock/tea Change), whose kind "stock" New was not given`},
		},
		"compensation": {
			[]*actors.Behavior{define(checkout), stock()},
			[]string{`step "undo charge" of checkout/order-7 has failed 2000 times: the bank is closed`},
		},
		"item": {[]*actors.Behavior{endlessItem}, []string{"Charge has failed 2000 times: 503", "open, 0 of 3 items done, 1 running"}},
		"task": {[]*actors.Behavior{endless}, []string{"the task checkout/order-7 Charge has failed 2000 times: 503"}},
	} {
		t.Run(name, func(t *testing.T) {
			defer func() {
				s, _ := recover().(stopped)
				for _, want := range c.want {
					if !strings.Contains(s.text, want) {
						t.Errorf("the test was failed with\n%s\nwant %q", s.text, want)
					}
				}
			}()
			Checkout.Execute(t.Context(), actorstest.New(silent{strict{t}}, c.behaviors...), "order-7", wrapperspb.Int64(900))
		})
	}
}

// silent is a test without a log.
type silent struct{ testing.TB }

func (silent) Logf(string, ...any) {}

func TestWaitGivesAParkedRunTimeForNewCode(t *testing.T) {
	w := actorstest.New(t, define(func(*workflow.Run, Cents) (Text, error) { panic("bug") }))
	ctx := t.Context()
	if info, err := Checkout.Start(ctx, w, "order-7", nil); info.GetStatus() != workflow.StatusParked {
		t.Fatalf("got %v, %v, want a parked run", info, err)
	}
	w.Advance(day)
	w.Deploy(define(renamed))
	if _, err := Checkout.Wait(ctx, w, "order-7"); err != nil {
		t.Error(err)
	}
}

func TestCancelDuringAWait(t *testing.T) {
	w := actorstest.New(t, define(checkout), stock())
	ctx := t.Context()
	actorstest.Fake(w, refund, newBank().Refund)
	w.After(day, func() { Checkout.Cancel(ctx, w, "order-7", &runpb.CancelRequest{}) })
	_, err := Checkout.Execute(ctx, w, "order-7", wrapperspb.Int64(900))
	if left := actorstest.State[Cents](w, tea).GetValue(); actors.RejectionOf(err).GetCode() != "canceled" || left != 0 {
		t.Errorf("the run ended with %v, and changed the stock by %d", err, left)
	}
}
