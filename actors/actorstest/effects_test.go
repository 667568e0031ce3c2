package actorstest_test

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/actorstest"
	"github.com/ringmaster/ringmaster/examples/bank"
	"github.com/ringmaster/ringmaster/examples/bank/bankpb"
	pb "github.com/ringmaster/ringmaster/examples/counter/counterpb"
	"github.com/ringmaster/ringmaster/messages"
)

func sent(b *bench) []string {
	var all []string
	for _, s := range b.Sent() {
		all = append(all, s.String())
	}
	return all
}

func TestSendsWaitForTheTest(t *testing.T) {
	b := newBench(t)
	b.in("a", func(tx toyTx) {
		add.Send(tx, "b", one(1))
		add.Send(tx, "c", one(2))
		add.Send(tx, "b", one(3))
	})
	want := []string{`toy/a -> toy/b Add {"delta":"1"}`, `toy/a -> toy/c Add {"delta":"2"}`, `toy/a -> toy/b Add {"delta":"3"}`}
	if diff := cmp.Diff(want, sent(b)); diff != "" {
		t.Errorf("sent (-want +got):\n%s", diff)
	}
	b.want("b", 0)
	d, ok := b.Deliver()
	if m := new(pb.AddRequest); !ok || d.Err != nil || d.To != id("b") || d.Decode(m) != nil || m.GetDelta() != 1 {
		t.Errorf("delivered %v %v, %t", d.Send, d.Err, ok)
	}
	b.want("b", 1)
	b.Settle()
	b.want("b", 4)
	b.want("c", 2)
	if d, ok := b.Deliver(); ok {
		t.Errorf("delivered %v of nothing", d.Send)
	}
}

func TestTurnsThatFailSendNothing(t *testing.T) {
	b := newBench(t)
	b.toy.job = func(tx toyTx) {
		add.Send(tx, "b", one(1))
		add.Send(tx, "a", one(1), actors.In(second))
		rows.Put(tx, "x", &pb.Count{})
		ask.Go(tx, one(1), add)
		tx.Emit(&pb.Count{})
		panic("after all")
	}
	if _, err := do.Call(t.Context(), b, "a", &pb.GetRequest{}); actors.CodeOf(err) != messages.Code_CODE_FAILED {
		t.Fatal(err)
	}
	if len(b.Sent())+len(b.Tasks())+len(b.Events())+len(b.Timers(id("a"))) != 0 {
		t.Errorf("a turn that panicked left %v, %v, %v, %v", b.Sent(), b.Tasks(), b.Events(), b.Timers(id("a")))
	}
}

func TestRejectionsAreCompensated(t *testing.T) {
	b := newBench(t)
	b.in("a", func(tx toyTx) { refuse.Send(tx, "b", one(5), actors.IfRejected(back, one(5))) })
	d, _ := b.Deliver()
	if actors.RejectionOf(d.Err).GetCode() != "no" {
		t.Errorf("got %v, want the rejection", d.Err)
	}
	if diff := cmp.Diff([]string{`toy/b -> toy/a Back {"delta":"5"}`}, sent(b)); diff != "" {
		t.Errorf("sent (-want +got):\n%s", diff)
	}
	b.Settle()
	b.want("a", 5)
	b.want("b", 0)
	// Without IfRejected, a rejection ends the send.
	b.in("a", func(tx toyTx) { refuse.Send(tx, "b", one(5)) })
	b.Settle()
	if len(b.Sent()) != 0 {
		t.Errorf("left: %v", sent(b))
	}
}

// The sender gets the reply of a command or query in a turn of its own, and nothing after a
// rejection.
func TestReplies(t *testing.T) {
	b := newBench(t)
	b.in("a", func(tx toyTx) {
		add.Send(tx, "b", one(5), actors.ReplyTo(replied), actors.CorrelationID("sum"))
		refuse.Send(tx, "b", one(5), actors.ReplyTo(replied))
		get.Send(tx, "b", &pb.GetRequest{}, actors.ReplyTo(replied))
	})
	b.Settle()
	want := []string{`toy/b "sum" 5`, `toy/b "" 5`}
	if diff := cmp.Diff(want, b.toy.replies); diff != "" {
		t.Errorf("replies (-want +got):\n%s", diff)
	}
}

// A test can reply for a kind that New was not given.
func TestReplyOfTheTest(t *testing.T) {
	elsewhere := actors.NewCommand[*pb.AddRequest, *pb.Count]("elsewhere", "Add")
	b := newBench(t)
	b.in("a", func(tx toyTx) {
		for range 2 {
			elsewhere.Send(tx, "x", one(1), actors.ReplyTo(replied))
		}
	})
	b.Reply(b.Sent()[0], &pb.Count{Value: 7})
	b.Accept(b.Sent()[0])
	b.Settle()
	want := []string{`elsewhere/x "" 7`, `elsewhere/x "" 0`}
	if diff := cmp.Diff(want, b.toy.replies); diff != "" {
		t.Errorf("replies (-want +got):\n%s", diff)
	}
}

// Sends to a failing receiver are retried while others continue. After eight failures, the
// sender gets a rejection.
func TestFailingReceivers(t *testing.T) {
	for _, broken := range []actors.Command[*pb.AddRequest, *pb.Count]{fail, boom} {
		b := newBench(t)
		b.in("a", func(tx toyTx) {
			broken.Send(tx, "b", one(1), actors.IfRejected(back, one(1)))
			add.Send(tx, "b", one(10))
			add.Send(tx, "c", one(10))
		})
		d, _ := b.Deliver()
		if actors.CodeOf(d.Err) != messages.Code_CODE_FAILED || d.Failures != 1 {
			t.Errorf("got %v after %d failures", d.Err, d.Failures)
		}
		if d, _ := b.Deliver(); d.To != id("c") {
			t.Errorf("behind a send that failed came %v, want that to c", d.Send)
		}
		b.want("b", 0)
		b.Settle()
		b.want("b", 10)
		b.want("a", 1)
		if d.Failures != 8 {
			t.Errorf("%s was tried %d times, want 8", d.Send, d.Failures)
		}
	}
}

func TestSendsToForeignKinds(t *testing.T) {
	elsewhere := actors.NewCommand[*pb.AddRequest, *pb.Count]("elsewhere", "Add")
	b := newBench(t)
	send := func(n int64) *actorstest.Send {
		b.in("a", func(tx toyTx) { elsewhere.Send(tx, "x", one(n), actors.IfRejected(back, one(n))) })
		b.Settle()
		if len(b.Sent()) != 1 {
			t.Fatalf("pending: %v", sent(b))
		}
		return b.Sent()[0]
	}
	s := send(3)
	if got := s.String(); got != "toy/a -> elsewhere/x Add 2 bytes" {
		t.Errorf("got %q", got)
	}
	b.Accept(s)
	b.Settle()
	b.want("a", 0)
	b.Reject(send(4))
	b.Settle()
	b.want("a", 4)
}

func TestFromNamesTheSender(t *testing.T) {
	b := newBench(t)
	var from []actors.ActorID
	b.in("a", func(tx toyTx) { do.Send(tx, "b", &pb.GetRequest{}) })
	b.toy.job = func(tx toyTx) { from = append(from, tx.From()) }
	b.Settle()
	b.in("b", b.toy.job)
	if want := []actors.ActorID{id("a"), {}}; !slices.Equal(from, want) {
		t.Errorf("got %v, want %v", from, want)
	}
}

func TestTimersFireInOrderWhenDue(t *testing.T) {
	b := newBench(t)
	type firing struct {
		key string
		at  time.Duration
	}
	var fired []firing
	note := func(tx toyTx) { fired = append(fired, firing{tx.Actor().Key, tx.Now().Sub(actorstest.Start)}) }
	set := func(key string, options ...actors.SendOption) {
		b.in(key, func(tx toyTx) { do.Send(tx, key, &pb.GetRequest{}, options...) })
	}
	set("a", actors.In(5*second))
	set("b", actors.In(2*second), actors.Named("late"))
	set("c", actors.At(actorstest.Start.Add(3*second)))
	set("d", actors.Every(2*second), actors.Named("beat"))
	want := []actorstest.Timer{{Name: "late", Due: actorstest.Start.Add(2 * second), Method: "Do"}}
	if diff := cmp.Diff(want, b.Timers(id("b"))); diff != "" {
		t.Errorf("timers (-want +got):\n%s", diff)
	}
	if got := b.Timers(id("a")); len(got) != 1 || got[0].Name != "" {
		t.Errorf("got %v, want one without a name", got)
	}
	b.toy.job = note
	b.Advance(second)
	if fired != nil {
		t.Errorf("too early: %v", fired)
	}
	b.Advance(4 * second)
	if diff := cmp.Diff([]firing{{"b", 2 * second}, {"d", 2 * second}, {"c", 3 * second}, {"d", 4 * second}, {"a", 5 * second}},
		fired, cmp.AllowUnexported(firing{})); diff != "" {
		t.Errorf("fired (-want +got):\n%s", diff)
	}
	if got := b.Now(); !got.Equal(actorstest.Start.Add(5 * second)) {
		t.Errorf("it is %v", got)
	}
	b.in("d", func(tx toyTx) {
		if !tx.Cancel("beat") || tx.Cancel("late") {
			t.Error("a timer that is set is canceled, and no other")
		}
	})
	b.toy.job = note
	fired = nil
	b.Advance(time.Hour)
	if fired != nil {
		t.Errorf("after all were canceled or fired: %v", fired)
	}
}

// A timer that is set by a timer fires in the same Advance, when it is due.
func TestTimersThatSetTimers(t *testing.T) {
	b := newBench(t)
	n := 0
	b.toy.job = func(tx toyTx) {
		n++
		if n < 4 {
			do.Send(tx, "a", &pb.GetRequest{}, actors.In(second))
		}
	}
	b.in("a", b.toy.job)
	b.Advance(2 * second)
	if n != 3 {
		t.Errorf("ran %d times in 2 s, want 3", n)
	}
	b.Advance(time.Hour)
	if n != 4 {
		t.Errorf("ran %d times, want 4", n)
	}
}

func TestDowntime(t *testing.T) {
	for name, test := range map[string]struct {
		policy actors.DowntimePolicy
		fired  int64
	}{
		"once": {actors.FireOnce, 1},
		"skip": {actors.Skip, 0},
		"all":  {actors.All, 5},
	} {
		b := newBench(t)
		b.in("a", func(tx toyTx) {
			add.Send(tx, "a", one(1), actors.Every(10*second), actors.OnDowntime(test.policy), actors.Named("beat"))
			add.Send(tx, "once", one(1))
		})
		b.Downtime(55 * second)
		b.want("a", test.fired)
		b.Advance(5 * second)
		b.want("a", test.fired+1)
		if got := b.Timers(id("a"))[0].Due.Sub(actorstest.Start); got != 70*second {
			t.Errorf("%s: it is due at %v, want 70s", name, got)
		}
	}
}

// The handler of a timer is retried, and then the firing is dropped.
func TestFailingTimers(t *testing.T) {
	b := newBench(t)
	runs := 0
	b.in("a", func(tx toyTx) { do.Send(tx, "a", &pb.GetRequest{}, actors.Every(second), actors.Named("beat")) })
	b.toy.job = func(toyTx) { runs++; panic("again") }
	b.Advance(second)
	if runs != 8 {
		t.Errorf("tried %d times, want 8", runs)
	}
	b.toy.job = func(toyTx) { runs++ }
	b.Advance(second)
	if runs != 10 {
		t.Errorf("ran %d times, want once for the kept firing and once for the next", runs)
	}
}

func TestTasks(t *testing.T) {
	b := newBench(t)
	asked := func() *actorstest.Work {
		b.in("a", func(tx toyTx) { ask.Go(tx, one(3), add, actors.IfFailed(back, one(100))) })
		tasks := b.Tasks()
		if len(tasks) != 1 || tasks[0].String() != "toy/a Ask" {
			t.Fatalf("asked for %v", tasks)
		}
		return tasks[0]
	}
	b.toy.answer = func(m *pb.AddRequest) (*pb.AddRequest, error) { return one(m.GetDelta() * 2), nil }
	b.RunTask(asked())
	b.want("a", 6)
	k := asked()
	if m := new(pb.AddRequest); k.Decode(m) != nil || m.GetDelta() != 3 {
		t.Errorf("asked with %v", m)
	}
	b.Finish(k, one(4))
	b.want("a", 10)
	b.Fail(asked(), errors.New("no answer"))
	b.want("a", 110)
	b.toy.answer = func(*pb.AddRequest) (*pb.AddRequest, error) { panic("no answer") }
	asked()
	b.RunTasks()
	b.want("a", 210)
	if len(b.Tasks()) != 0 {
		t.Errorf("left: %v", b.Tasks())
	}
}

// The result of a task is dropped if the actor fails to process it eight times.
func TestFailingResultCommands(t *testing.T) {
	b := newBench(t)
	b.in("a", func(tx toyTx) { ask.Go(tx, one(3), boom) })
	b.Finish(b.Tasks()[0], one(1))
	b.want("a", 0)
	if len(b.Tasks()) != 0 {
		t.Errorf("left: %v", b.Tasks())
	}
	_ = b.DeleteActor(t.Context(), id("a"))
}

func TestBank(t *testing.T) {
	w := actorstest.New(t, bank.Behavior())
	ctx := t.Context()
	for _, key := range []string{"alice", "bob"} {
		if _, err := bank.Open.Call(ctx, w, key, &bankpb.OpenRequest{Deposit: 100}); err != nil {
			t.Fatal(err)
		}
	}
	balance := func(key string) int64 {
		f, err := bank.Balance.Call(ctx, w, key, &bankpb.BalanceRequest{})
		if err != nil {
			t.Fatal(err)
		}
		return f.GetBalance()
	}
	pay := func(to string, amount int64) error {
		_, err := bank.Transfer.Call(ctx, w, "alice", &bankpb.TransferRequest{To: to, Amount: amount})
		return err
	}
	if err := pay("bob", 30); err != nil {
		t.Fatal(err)
	}
	a := balance("alice")
	if b := balance("bob"); a != 70 || b != 100 {
		t.Errorf("on the way: %d and %d", a, b)
	}
	w.Settle()
	a = balance("alice")
	if b := balance("bob"); a != 70 || b != 130 {
		t.Errorf("after it: %d and %d", a, b)
	}
	if err := pay("nobody", 70); err != nil {
		t.Fatal(err)
	}
	w.Settle()
	if a := balance("alice"); a != 70 {
		t.Errorf("after a refund alice has %d, want 70", a)
	}
	if err := pay("bob", 71); actors.RejectionOf(err).GetCode() != "insufficient_funds" {
		t.Errorf("got %v", err)
	}
}

// A send that no behavior can take fails its turn, with the same error as on a cluster.
func TestComplete(t *testing.T) {
	y := &toy{}
	b := &bench{actorstest.New(t, y.behavior(), bank.Behavior()), t, y}
	nobody := actors.NewCommand[*pb.AddRequest, *pb.Count]("nobody", "Add")
	noMethod := actors.NewCommand[*pb.AddRequest, *pb.Count]("account", "Ad")
	try := func(to actors.Command[*pb.AddRequest, *pb.Count], want string) {
		t.Helper()
		b.toy.job = func(tx toyTx) { to.Send(tx, "b", one(1)) }
		_, err := do.Call(t.Context(), b, "a", &pb.GetRequest{})
		if (want == "" && err != nil) ||
			(want != "" && (actors.CodeOf(err) != messages.Code_CODE_FAILED || !strings.Contains(err.Error(), want))) {
			t.Errorf("a send to %v: got %v, want %q", to, err, want)
		}
	}
	try(noMethod, "the behavior of kind account has no command Ad")
	try(nobody, "")
	if sent := b.Sent(); len(sent) != 1 {
		t.Errorf("waiting: %v", sent)
	}
	b.Complete()
	try(nobody, "no behavior of kind nobody is defined")
	b.Restart()
	try(nobody, "no behavior of kind nobody is defined")
}
