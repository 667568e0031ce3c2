package replica

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/internal/call"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/examples/counter/counterpb"
	"github.com/ringmaster/ringmaster/messages"
)

type (
	text   = *wrapperspb.StringValue
	textTx = *actors.Tx[text]
)

func orderCommand(name string) actors.Command[text, *counterpb.Count] {
	return actors.NewCommand[text, *counterpb.Count]("order", name)
}

// The policy of a test applies to charge. mail has the zero policy.
var (
	charge = actors.NewTask[text, text]("order", "Charge")
	mail   = actors.NewTask[text, text]("order", "Mail")
)

// orders is a group whose actors write down what their tasks report and return. The attempts are
// coroutines, which do what the test tells them.
type orders struct {
	*testGroup
	t      *testing.T
	policy actors.TaskPolicy
	// lacksCharge removes that task from the programs that are deployed later.
	lacksCharge bool
	// attempts are all that have started, in order. current is the one that runs.
	attempts []*testAttempt
	current  *testAttempt
	spawned  []*testAttempt
	outcomes []string
}

// testAttempt is one call of a task's function.
type testAttempt struct {
	actors.TaskInfo
	node       string
	ctx        context.Context
	checkpoint string
	// script is what it does next; reported has the errors of its reports.
	script   []func() (result text, err error)
	reported []error
	resume   func() (struct{}, bool)
	yield    func(struct{}) bool
}

func newOrders(t *testing.T, g *testGroup, level uint32, policy actors.TaskPolicy) *orders {
	t.Helper()
	o := &orders{testGroup: g, t: t, policy: policy}
	o.setLevel(level)
	for _, id := range o.order {
		o.deploy(id)
	}
	o.until("a master", func() bool { return o.master() != nil })
	return o
}

// threeNodes returns orders on three nodes, at the newest level.
func threeNodes(t *testing.T, policy actors.TaskPolicy) *orders {
	return newOrders(t, newGroup(t, 3, 3, Limits{}), ring.Level3, policy)
}

func (o *orders) setLevel(level uint32) {
	o.change(func(*messages.Assignment) { o.table.Level = level })
}

func (o *orders) behavior() *actors.Behavior {
	on := func(c actors.Command[text, *counterpb.Count], f func(textTx, text) error) actors.Option {
		return actors.On(c, func(tx textTx, m text) (*counterpb.Count, error) { return &counterpb.Count{}, f(tx, m) })
	}
	note := orderCommand("Note")
	failed := orderCommand("Failed")
	ifFailed := actors.IfFailed(failed, nil)
	task := charge
	if o.lacksCharge {
		task = actors.NewTask[text, text]("order", "Renamed")
	}
	return actors.Define("order",
		on(orderCommand("Charge"), func(tx textTx, m text) error { charge.Go(tx, m, note, ifFailed); return nil }),
		on(orderCommand("Mail"), func(tx textTx, m text) error { mail.Go(tx, m, note); return nil }),
		on(orderCommand("NoteOnly"), func(tx textTx, _ text) error { tx.State.Value += "only "; return nil }),
		on(orderCommand("NoteAndCharge"), func(tx textTx, m text) error {
			tx.State.Value += "charged "
			charge.Go(tx, m, note)
			return nil
		}),
		on(orderCommand("MailThenCharge"), func(tx textTx, m text) error { mail.Go(tx, m, orderCommand("NoteAndCharge")); return nil }),
		on(orderCommand("Stream"), func(tx textTx, m text) error {
			charge.Go(tx, m, note, ifFailed, actors.Labeled("x"), actors.OnProgress(note))
			return nil
		}),
		on(orderCommand("Await"), func(tx textTx, m text) error {
			charge.Go(tx, m, note, ifFailed, actors.Labeled("x"))
			actors.ForLibrary(tx).AwaitReturn()
			return nil
		}),
		on(orderCommand("Stop"), func(tx textTx, _ text) error { actors.ForLibrary(tx).StopTask("Charge", "x"); return nil }),
		on(orderCommand("StartAndStop"), func(tx textTx, m text) error {
			charge.Go(tx, m, note, ifFailed, actors.Labeled("x"))
			actors.ForLibrary(tx).StopTask("Charge", "x")
			return nil
		}),
		on(orderCommand("Cancel"), func(tx textTx, _ text) error { charge.Cancel(tx, "x"); return nil }),
		on(note, func(tx textTx, m text) error {
			switch m.GetValue() {
			case "rejected":
				return actors.Reject("no", "not this one")
			case "broken":
				return errors.New("out of order")
			}
			tx.State.Value += fmt.Sprintf("%.20s@%d ", m.GetValue(), tx.Task().Attempt)
			return nil
		}),
		on(failed, func(tx textTx, _ text) error {
			tx.State.Value += fmt.Sprintf("%s:%s@%d ", tx.Failure().GetCode(), tx.Failure().GetMessage(), tx.Task().Attempt)
			return nil
		}),
		actors.DoWith(task, o.policy, o.run), actors.Do(mail, o.run))
}

// run is the function of both tasks. It ignores its context, as a careless one would.
func (o *orders) run(ctx context.Context, _ text) (text, error) {
	a, last := o.current, &wrapperspb.StringValue{}
	if _, err := actors.LastReport(ctx, last); err != nil {
		o.t.Error(err)
	}
	a.TaskInfo = actors.RunningTask(ctx)
	a.ctx = ctx
	a.checkpoint = last.GetValue()
	o.attempts = append(o.attempts, a)
	for {
		for len(a.script) > 0 {
			do := a.script[0]
			a.script = a.script[1:]
			if result, err := do(); result != nil || err != nil {
				return result, err
			}
		}
		if !a.yield(struct{}{}) {
			return nil, context.Canceled
		}
	}
}

func (a *testAttempt) report(values ...string) {
	for _, v := range values {
		a.script = append(a.script, func() (text, error) {
			a.reported = append(a.reported, actors.Report(a.ctx, wrapperspb.String(v)))
			return nil, nil
		})
	}
}

func (a *testAttempt) finish(v string) {
	a.script = append(a.script, func() (text, error) { return wrapperspb.String(v), nil })
}

func (a *testAttempt) fail(err error) {
	a.script = append(a.script, func() (text, error) { return nil, err })
}

// deploy gives a running node the behavior.
func (o *orders) deploy(id string) {
	n := o.nodes[id]
	cfg := &n.host.node.Cfg
	cfg.Behaviors["order"] = o.behavior()
	cfg.Linked = func(node string) bool { return o.nodes[node].up }
	cfg.TaskAttempt = func(_, _, outcome string, _ time.Duration) { o.outcomes = append(o.outcomes, outcome) }
	cfg.Work = func(f func()) {
		a := &testAttempt{node: id}
		var stop func()
		a.resume, stop = iter.Pull(func(yield func(struct{}) bool) { a.yield = yield; f() })
		o.spawned = append(o.spawned, a)
		o.t.Cleanup(stop)
	}
	cfg.TaskWait = func(ctx context.Context, start func(wake func())) error {
		a, woken := o.current, false
		start(func() { woken = true })
		for !woken {
			if ctx.Err() != nil || !a.yield(struct{}{}) {
				return context.Canceled
			}
		}
		return nil
	}
}

func (o *orders) restart(id string) {
	o.start(id)
	o.deploy(id)
}

// resumeAll lets each attempt on a running node continue until it waits.
func (o *orders) resumeAll() {
	o.spawned = slices.DeleteFunc(o.spawned, func(a *testAttempt) bool {
		o.current = a
		if !o.nodes[a.node].up {
			return true
		}
		_, alive := a.resume()
		return !alive
	})
}

// wait lets time pass.
func (o *orders) wait(d time.Duration) {
	for range d / (50 * time.Millisecond) {
		o.resumeAll()
		o.ticks(1)
	}
	o.listed()
	o.check()
}

// await lets time pass until the condition holds, and returns how long that took.
func (o *orders) await(what string, holds func() bool) time.Duration {
	o.t.Helper()
	began := o.now
	o.until(what, func() bool { o.resumeAll(); return holds() })
	return time.Duration(o.now - began)
}

// attempt waits for the attempt that starts as the nth.
func (o *orders) attempt(n int) *testAttempt {
	o.t.Helper()
	o.await(fmt.Sprintf("attempt %d starts", n), func() bool { return len(o.attempts) >= n })
	return o.attempts[n-1]
}

func orderCall(key, method string) *messages.Call {
	return &messages.Call{Kind: "order", Key: key, Method: method}
}

// notes is what an actor has written down.
func (o *orders) notes(key string) string { return o.notesIn(o.master(), key) }

// notesIn reads the notes from the first partition of a replica.
func (o *orders) notesIn(r *Replica, key string) string {
	if r == nil {
		return "no master"
	}
	row, err := r.state.Partitions()[0].Actor(actors.ActorID{Kind: "order", Key: key})
	state := &wrapperspb.StringValue{}
	if err != nil || proto.Unmarshal(row.GetState(), state) != nil {
		o.t.Fatalf("read order/%s: %v", key, err)
	}
	return strings.TrimSpace(state.GetValue())
}

// expect waits until no task is open, and compares the notes of an actor and the number of attempts.
func (o *orders) expect(key, want string, attempts int) {
	o.t.Helper()
	o.await("all tasks end", func() bool { return o.master() != nil && o.master().report(true).GetWorksOpen() == 0 })
	o.wait(12 * time.Second)
	if o.notes(key) != want || len(o.attempts) != attempts || o.listed() != "" {
		o.t.Fatalf("got %q after %d attempts, want %q after %d; still listed: %q",
			o.notes(key), len(o.attempts), want, attempts, o.listed())
	}
}

// listed returns the states of the tasks that the running nodes list, sorted. Stuck attempts are no tasks.
func (o *orders) listed() string {
	var states []string
	listed, counted := call.TaskCounts{}, call.TaskCounts{}
	for _, n := range o.nodes {
		if n.up {
			n.host.EachTask(func(t call.Task) { states = append(states, t.State); listed[t.Class()]++ })
			n.host.CountTasks(counted)
		}
	}
	if !maps.Equal(listed, counted) {
		o.t.Errorf("the nodes list %v and count %v", listed, counted)
	}
	states = slices.DeleteFunc(states, func(state string) bool { return state == call.TaskStuck })
	slices.Sort(states)
	return strings.Join(states, " ")
}

// transfer moves the mastership to a node, or to the next one.
func (o *orders) transfer(to string) {
	o.t.Helper()
	if to == "" {
		to = o.order[(slices.Index(o.order, o.masterNode())+1)%len(o.order)]
	}
	r := o.master()
	r.env.Post(&messages.TransferMastership{Partition: groupPartition, ToReplica: o.nodes[to].row.GetReplicaId()})
	if took := o.await("the transfer", func() bool { return o.masterNode() == to }); took > time.Second {
		o.t.Errorf("the transfer took %v of virtual time", took)
	}
}
