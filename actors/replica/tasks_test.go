package replica

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/internal/call"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/messages"
)

var errBusy = errors.New("busy")

// restartAll stops all nodes at once, and starts them again.
func (o *orders) restartAll() {
	for _, id := range o.order {
		o.kill(id)
	}
	o.resumeAll()
	for _, id := range o.order {
		o.restart(id)
	}
}

func TestAttemptsSurviveFailoverAndRestart(t *testing.T) {
	o := threeNodes(t, actors.TaskPolicy{MaxAttempts: 3, Backoff: 20 * time.Second})
	o.do(orderCall("a", "Charge"))
	o.attempt(1).fail(errBusy)
	failedAt := o.now
	o.await("the task waits", func() bool { return o.listed() == "retrying" })

	old := o.masterNode()
	o.kill(old)
	o.await("the next master has the task", func() bool { return o.listed() == "retrying" })
	o.nodes[o.masterNode()].host.EachTask(func(task call.Task) {
		if task.Attempt != 1 || task.Failures != 1 || task.LastError.GetMessage() != "busy" || task.ID != o.attempts[0].ID {
			t.Errorf("after the failover: %+v", task)
		}
	})
	o.restart(old)
	o.attempt(2)
	if delay := time.Duration(o.now - failedAt); delay < 10*time.Second || delay > 21*time.Second {
		t.Errorf("the second attempt started after %v of virtual time, want 10 to 20 s", delay)
	}

	// An interrupted attempt gets a successor with a new number, and is no failure.
	o.wait(6 * time.Second) // the rows are written
	o.restartAll()
	o.attempt(3).fail(errBusy)
	o.attempt(4).fail(errors.New("still busy"))
	o.expect("a", "failed:still busy@4", 4)
	for i, a := range o.attempts {
		if a.Attempt != i+1 || a.ID != o.attempts[0].ID {
			t.Errorf("attempt %d has the number %d and the ID %s", i+1, a.Attempt, a.ID)
		}
	}
}

func TestRefusedProposalsAreRepeatedOncePerTick(t *testing.T) {
	o := threeNodes(t, actors.TaskPolicy{})
	o.do(orderCall("a", "Charge"))
	o.attempt(1).finish("done")
	refused := 0
	o.fails = func(point string) bool {
		if point != "replica.refuseProposal" || refused == 1000 {
			return false
		}
		refused++
		return true
	}
	o.wait(time.Second)
	if refused == 0 || refused > 21 {
		t.Errorf("%d proposals were refused in 20 ticks", refused)
	}
	o.fails = nil
	o.expect("a", "done@1", 1)
}

func TestRefusedSplitIsRepeatedOncePerTick(t *testing.T) {
	g := newGroupOf(t, 2, 3, 3, Limits{})
	o := newOrders(t, g, ring.Level3, actors.TaskPolicy{})
	o.do(orderCall("a", "Charge"))
	o.attempt(1).finish("done")
	o.expect("a", "done@1", 1)
	refused := 0
	o.fails = func(point string) bool {
		if point != "replica.refuseProposal" || refused == 1000 {
			return false
		}
		refused++
		return true
	}
	const moved = groupPartition + 1
	o.change(func(*messages.Assignment) { o.table.Assignments[moved].Shared = false })
	o.wait(time.Second)
	if refused == 0 || refused > 21 {
		t.Errorf("%d proposals were refused in 20 ticks", refused)
	}
	o.fails = nil
	o.await("the split", func() bool { return g.nodes[g.order[0]].host.replicas[moved] != nil })
}

func TestPermanentErrorIsNotRetried(t *testing.T) {
	o := threeNodes(t, actors.TaskPolicy{MaxAttempts: actors.UnlimitedAttempts})
	o.do(orderCall("a", "Charge"))
	o.transfer("")
	o.attempt(1).fail(actors.Permanent(errors.New("no such card")))
	o.expect("a", "failed:no such card@1", 1)
}

func TestTimeoutEndsAnAttemptThatIgnoresIt(t *testing.T) {
	o := threeNodes(t, actors.TaskPolicy{MaxAttempts: 2, Timeout: 3 * time.Second, Concurrency: 1})
	o.do(orderCall("a", "Charge"))
	first := o.attempt(1)
	o.wait(2900 * time.Millisecond)
	if first.ctx.Err() != nil {
		t.Fatal("the context ended early")
	}
	o.wait(10 * time.Second)
	if !errors.Is(first.ctx.Err(), context.DeadlineExceeded) || o.listed() != "waiting" {
		t.Fatalf("context: %v, tasks: %q; want a timeout, and a retry that waits for the function's slot", first.ctx.Err(), o.listed())
	}
	first.finish("late")
	second := o.attempt(2)
	o.await("the second timeout", func() bool { return second.ctx.Err() != nil })
	second.fail(second.ctx.Err())
	o.expect("a", "timeout:the attempt timed out (TaskPolicy.Timeout)@2", 2)
	if want := []string{"timed_out", "timed_out"}; !slices.Equal(o.outcomes, want) {
		t.Errorf("outcomes: %v, want %v", o.outcomes, want)
	}
}

func TestWaitingTasksMoveWithTheMastership(t *testing.T) {
	o := threeNodes(t, actors.TaskPolicy{Concurrency: 2})
	for i := range 5 {
		o.do(orderCall(fmt.Sprint(i), "Charge"))
	}
	o.do(orderCall("m", "Mail"))
	o.wait(time.Second)
	if o.listed() != "running running running waiting waiting waiting" || len(o.spawned) != 3 { //nolint:dupword // a list of values
		t.Fatalf("tasks: %q, functions: %d; want two charges and the mail to run", o.listed(), len(o.spawned))
	}
	o.transfer("")
	o.wait(time.Second)
	if o.listed() != "finishing finishing finishing running running waiting" { //nolint:dupword // a list of values
		t.Fatalf("tasks after the transfer: %q", o.listed())
	}
	for n := range 6 {
		o.attempt(n + 1).finish("ok")
	}
	o.expect("4", "ok@1", 6)
}

func TestAttemptFinishesWhereItStarted(t *testing.T) {
	o := threeNodes(t, actors.TaskPolicy{})
	o.do(orderCall("a", "Stream"))
	a := o.attempt(1)
	want := ""
	for i := range 7 { // around the nodes twice, and on
		a.report(fmt.Sprint(i), fmt.Sprint(i, "b"))
		want += fmt.Sprintf("%d@1 %[1]db@1 ", i)
		o.transfer("")
		o.wait(15 * time.Second)
	}
	a.finish("done")
	o.expect("a", want+"done@1", 1)
	if err := errors.Join(a.reported...); err != nil {
		t.Error(err)
	}
}

func TestAttemptOutlivesItsReplica(t *testing.T) {
	o := newOrders(t, newGroup(t, 2, 1, Limits{}), ring.Level3, actors.TaskPolicy{})
	o.do(orderCall("a", "Stream"))
	a := o.attempt(1)
	o.move("B")
	o.arrived()
	o.wait(20 * time.Second)
	a.report("half")
	a.finish("done")
	o.expect("a", "half@1 done@1", 1)
}

func TestAttemptFollowsItsPartitionThroughASplit(t *testing.T) {
	o := newOrders(t, newGroupOf(t, 2, 3, 3, Limits{}), ring.Level3, actors.TaskPolicy{})
	const moved = groupPartition + 1
	o.master().env.Post(&call.Request{Partition: moved, Call: orderCall("a", "Stream"), Done: func(*messages.Reply) {}})
	a := o.attempt(1)
	a.report("before")
	o.change(func(*messages.Assignment) { o.table.Assignments[moved].Shared = false })
	n := o.nodes[a.node]
	o.await("the split", func() bool { return n.host.replicas[moved] != nil })
	o.wait(20 * time.Second)
	a.report("after")
	a.finish("done")
	o.wait(time.Second)
	if got := o.notesIn(n.replicaOf(moved), "a"); got != "before@1 after@1 done@1" || len(o.attempts) != 1 {
		t.Errorf("got %q after %d attempts", got, len(o.attempts))
	}
}

func TestEventsTakeEffectOnceOverALossyLink(t *testing.T) {
	o := threeNodes(t, actors.TaskPolicy{})
	o.do(orderCall("a", "Stream"))
	a := o.attempt(1)
	want, count := "", 0
	var sent []*messages.AttemptStatus
	o.lost = func(_, _ string, message any) bool {
		switch m := message.(type) {
		case *messages.AttemptStatus:
			sent = append(sent, m)
		case *messages.AttemptPoll:
		default:
			return false
		}
		count++
		return count%3 == 0
	}
	for i := range 12 {
		a.report(fmt.Sprint(i))
		want += fmt.Sprintf("%d@1 ", i)
		o.transfer("")
		o.wait(time.Duration(i%4) * 500 * time.Millisecond)
		for _, m := range slices.Backward(sent) { // late copies
			o.master().env.Post(m)
		}
	}
	a.finish("done")
	o.expect("a", want+"done@1", 1)
}

func TestTaskRestartsSoonAfterItsNodeFails(t *testing.T) {
	for name, test := range map[string]struct {
		fail   func(o *orders, node string)
		within time.Duration
	}{
		"dead":      {func(o *orders, node string) { o.kill(node) }, 3 * time.Second},
		"restarted": {func(o *orders, node string) { o.kill(node); o.resumeAll(); o.restart(node) }, time.Second},
		"silent":    {func(o *orders, node string) { o.cut(node, o.masterNode(), false) }, 6 * time.Second},
	} {
		t.Run(name, func(t *testing.T) {
			o := threeNodes(t, actors.TaskPolicy{})
			o.do(orderCall("a", "Stream"))
			first := o.attempt(1)
			first.report("half")
			o.transfer("")
			o.wait(time.Second)
			test.fail(o, first.node)
			if took := o.await("a second attempt", func() bool { return len(o.attempts) == 2 }); took > test.within {
				t.Errorf("it started after %v of virtual time, want at most %v", took, test.within)
			}
			o.heal()
			first.report("replaced")
			first.finish("replaced")
			o.wait(time.Second)
			second := o.attempt(2)
			second.finish("after " + second.checkpoint)
			o.expect("a", "half@1 after half@2", 2)
		})
	}
}

func TestHandoverHasALimit(t *testing.T) {
	for _, limit := range []time.Duration{-1, 30 * time.Second} {
		o := threeNodes(t, actors.TaskPolicy{})
		o.do(orderCall("a", "Charge"))
		first := o.attempt(1)
		o.nodes[first.node].host.node.Cfg.TaskHandover = limit
		o.transfer("")
		took := o.await("a second attempt", func() bool { return len(o.attempts) == 2 })
		if (took-limit).Abs() > time.Second || first.ctx.Err() == nil {
			t.Errorf("limit %v: the task restarted after %v of virtual time; first context: %v", limit, took, first.ctx.Err())
		}
		first.fail(first.ctx.Err())
		o.attempt(2).finish("done")
		o.expect("a", "done@2", 2)
	}
}

func TestResultTooLargeForAHandover(t *testing.T) {
	large := strings.Repeat("x", 16<<20)
	for _, transferFirst := range []bool{true, false} {
		o := threeNodes(t, actors.TaskPolicy{})
		o.lost = func(_, _ string, message any) bool { // as the transport does
			m, _ := message.(*messages.AttemptStatus)
			return len(m.GetEvent().GetPayload()) >= 16<<20
		}
		o.do(orderCall("a", "Charge"))
		first := o.attempt(1)
		if transferFirst {
			o.transfer("")
			o.wait(time.Second)
			first.finish(large)
		} else {
			o.nodes[first.node].host.node.Cfg.DiskFull = func() bool { return true } // the result waits, and the mastership leaves
			first.finish(large)
			o.resumeAll()
			o.await("another master", func() bool { return o.master() != nil && o.masterNode() != first.node })
		}
		if took := o.await("a second attempt", func() bool { return len(o.attempts) == 2 }); took > time.Second {
			t.Errorf("it started after %v of virtual time", took)
		}
		if cause := context.Cause(first.ctx); cause == nil || !strings.Contains(cause.Error(), "too large") {
			t.Errorf("the first attempt ended with: %v", cause)
		}
		o.attempt(2).finish(large) // the master's own node has no limit
		o.expect("a", large[:20]+"@2", 2)
	}
}

func TestTaskWhoseResultFailsIsListedAsRetrying(t *testing.T) {
	o := threeNodes(t, actors.TaskPolicy{})
	o.do(orderCall("a", "Charge"))
	o.attempt(1).finish("broken")
	o.await("the task is listed as retrying", func() bool { return o.listed() == call.TaskRetrying })
	o.nodes[o.masterNode()].host.EachTask(func(task call.Task) {
		if got := task.LastError.GetMessage(); !strings.Contains(got, "Note of order/a: out of order") {
			t.Errorf("the last error is %q", got)
		}
	})
}

func TestEndedAttemptsAreNotPolled(t *testing.T) {
	o := threeNodes(t, actors.TaskPolicy{})
	o.do(orderCall("a", "Charge"))
	o.attempt(1).finish("broken")
	o.wait(time.Second)
	statuses := 0
	system := o.nodes[o.masterNode()].host.node.Cfg.System
	system.Root = system.Root.Copy().WithSenderMiddleware(func(next actor.SenderFunc) actor.SenderFunc {
		return func(c actor.SenderContext, to *actor.PID, envelope *actor.MessageEnvelope) {
			if _, is := envelope.Message.(*messages.AttemptStatus); is {
				statuses++
			}
			next(c, to, envelope)
		}
	})
	o.wait(30 * time.Second)
	if statuses > 0 || len(o.attempts) > 1 {
		t.Errorf("while its result waited, the task caused %d messages and had %d attempts", statuses, len(o.attempts))
	}
	o.transfer("")
	o.wait(30 * time.Second)
	if o.listed() != "finishing" || len(o.attempts) > 1 {
		t.Errorf("after a transfer: %q, with %d attempts", o.listed(), len(o.attempts))
	}
}

// A node that closes breaks the calls of its tasks. Their errors say nothing about the tasks.
func TestOutcomeAfterTheNodeClosedIsIgnored(t *testing.T) {
	for _, moved := range []bool{false, true} {
		o := threeNodes(t, actors.TaskPolicy{})
		ctx, cancel := context.WithCancel(t.Context())
		o.nodes[o.masterNode()].host.node.Cfg.TaskContext = ctx //nolint:fatcontext // each round has a cluster and a context of its own
		o.do(orderCall("a", "Charge"))
		first := o.attempt(1)
		if moved {
			o.transfer("")
			o.wait(time.Second)
		}
		cancel()
		if first.ctx.Err() == nil {
			t.Error("the attempt's context has not ended")
		}
		first.fail(errors.New("the client was closed"))
		o.wait(time.Second)
		o.kill(first.node)
		o.attempt(2).finish("done")
		o.expect("a", "done@2", 2)
	}
}

func TestReportsThatTheActorRefuses(t *testing.T) {
	o := threeNodes(t, actors.TaskPolicy{MaxAttempts: 2})
	o.do(orderCall("a", "Stream"))
	a := o.attempt(1)
	o.transfer("")
	a.report("one", "rejected", "broken")
	a.fail(errBusy)
	second := o.attempt(2)
	if a.reported[0] != nil || actors.RejectionOf(a.reported[1]).GetCode() != "no" ||
		actors.CodeOf(a.reported[2]) != actors.CodeFailed || !strings.Contains(a.reported[2].Error(), "out of order") {
		t.Errorf("the reports returned %v", a.reported)
	}
	second.finish("after " + second.checkpoint)
	o.expect("a", "one@1 after one@2", 2)
}

func TestCancellation(t *testing.T) {
	for name, prepare := range map[string]func(*orders, *testAttempt){
		"running":   func(*orders, *testAttempt) {},
		"elsewhere": func(o *orders, _ *testAttempt) { o.transfer("") },
		"retrying": func(o *orders, a *testAttempt) {
			a.fail(errBusy)
			o.await("the task waits", func() bool { return o.listed() == "retrying" })
		},
		"with a failing result": func(o *orders, a *testAttempt) {
			a.finish("broken")
			o.await("failing work", func() bool { return o.master().report(true).GetBacklog().GetFailingTasks() == 1 })
		},
		"its stop is lost": func(o *orders, _ *testAttempt) {
			o.transfer("")
			o.lost = func(_, _ string, m any) bool { poll, _ := m.(*messages.AttemptPoll); return poll.GetStop() }
		},
	} {
		t.Run(name, func(t *testing.T) {
			o := newOrders(t, newGroup(t, 3, 3, Limits{SendFailures: 2}), ring.Level3, actors.TaskPolicy{MaxAttempts: 2})
			o.do(orderCall("a", "Stream"))
			a := o.attempt(1)
			prepare(o, a)
			o.do(orderCall("a", "Cancel"))
			a.report("late")
			o.await("its context ends", func() bool { return a.ctx.Err() != nil })
			a.finish("late")
			o.expect("a", "", 1)
			if o.master().report(true).GetBacklog() != nil {
				t.Error("the canceled task is still failing work")
			}
			o.restartAll()
			o.expect("a", "", 1)
		})
	}
}

// The result arrives up to a few messages before or after the turn that replaces its task.
func TestResultRacesWithCancellation(t *testing.T) {
	o := threeNodes(t, actors.TaskPolicy{})
	outcomes := map[string]bool{}
	for hops := range 8 {
		key := fmt.Sprint(hops)
		o.do(orderCall(key, "Stream"))
		o.attempt(2*hops + 1).finish("old")
		o.resumeAll()
		r := o.master()
		n := o.nodes[o.masterNode()]
		var replaced *messages.Reply
		o.after(n, hops, func() {
			r.env.Post(&call.Request{Call: orderCall(key, "Stream"), Done: func(m *messages.Reply) { replaced = m }})
		})
		o.attempt(2*hops + 2).finish("new")
		o.await("the task ends", func() bool { return strings.Contains(o.notes(key), "new") })
		// The replacing turn sees version 1 if the old result came first.
		if want := []string{"new@1", "old@1 new@1"}[replaced.GetVersion()]; o.notes(key) != want {
			t.Errorf("after %d hops: got %q, want %q", hops, o.notes(key), want)
		}
		outcomes[o.notes(key)] = true
	}
	if len(outcomes) != 2 {
		t.Errorf("only one order occurred: %v", outcomes)
	}
}

// after calls f on a node's loop, after the loop has run its queue that often.
func (o *orders) after(n *groupNode, rounds int, f func()) {
	n.loop.Schedule(func() {
		if rounds == 0 {
			f()
		} else {
			o.after(n, rounds-1, f)
		}
	})
}

func TestStoppingNodeFinishesItsAttempts(t *testing.T) {
	o := threeNodes(t, actors.TaskPolicy{})
	o.do(orderCall("a", "Charge"))
	first := o.attempt(1)
	finished := false
	o.nodes[first.node].host.FinishTasks(func() { finished = true })
	o.do(orderCall("a", "Mail"))
	o.transfer("")
	second := o.attempt(2)
	o.wait(time.Minute)
	if finished || second.node == first.node {
		t.Fatalf("finished: %v; the second task runs on %s, the first on %s", finished, second.node, first.node)
	}
	first.finish("first")
	o.await("the node may stop", func() bool { return finished })
	o.kill(first.node)
	second.finish("second")
	o.expect("a", "first@1 second@1", 2)
}

// Level 3 is finalized, and the members have not all reported that their stores are marked.
func TestTasksWhileLevel3IsEnabled(t *testing.T) {
	enabling := func(fromStart bool) *orders {
		o := newOrders(t, newGroup(t, 3, 3, Limits{}), ring.FirstLevel, actors.TaskPolicy{})
		o.change(func(*messages.Assignment) {
			o.table.Upgrade = &messages.Upgrade{Finalized: ring.Level3, FromStart: fromStart}
		})
		return o
	}
	created := enabling(true)
	created.do(orderCall("a", "Stream"))
	first := created.attempt(1)
	created.transfer("")
	first.finish("done")
	created.expect("a", "done@1", 1)

	// In an upgraded cluster, a slave may not know yet that it can't return to the older program.
	upgraded := enabling(false)
	upgraded.do(orderCall("a", "Charge"))
	upgraded.attempt(1)
	upgraded.transfer("")
	upgraded.attempt(2).finish("done")
	upgraded.expect("a", "done@1", 2)
}

func TestTasksBeforeLevel3(t *testing.T) {
	o := newOrders(t, newGroup(t, 3, 3, Limits{}), ring.Level2, actors.TaskPolicy{MaxAttempts: 3})
	for _, n := range o.nodes {
		n.host.node.Cfg.Applied = func(_, _, _ uint64, data []byte) {
			e := &messages.Entry{}
			proto.Unmarshal(data, e)
			for _, turn := range e.GetTurns() {
				cause := turn.GetCause()
				if (cause != nil && !proto.Equal(cause.GetWork(), &messages.WorkDone{Id: 1})) ||
					slices.ContainsFunc(turn.GetWorks(), func(w *messages.Work) bool { return w.GetUid() != "" || w.GetState() != nil }) {
					t.Errorf("an older program can't read %v", turn)
				}
			}
		}
	}
	o.do(orderCall("a", "Charge"))
	o.attempt(1).report("kept in memory")
	o.attempt(1).fail(errBusy)
	second := o.attempt(2)
	o.transfer("")
	third := o.attempt(3)
	if second.Attempt != 2 || second.checkpoint == "" || second.ctx.Err() == nil || third.Attempt != 1 || third.ID != second.ID {
		t.Errorf("before the transfer: %+v, context %v; after it: %+v", second.TaskInfo, second.ctx.Err(), third.TaskInfo)
	}
	second.finish("late")
	third.fail(actors.Permanent(errBusy))
	o.expect("a", "failed:busy@1", 3)
}
