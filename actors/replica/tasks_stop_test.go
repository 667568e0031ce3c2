package replica

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/internal/call"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// stoppedNote is what an order writes down about a stopped task, before the number of its attempt.
const stoppedNote = "canceled:the task was canceled@"

func level4Orders(t *testing.T, policy actors.TaskPolicy) *orders {
	return newOrders(t, newGroup(t, 3, 3, Limits{}), ring.Level4, policy)
}

// stopRunning stops the running task of order/a, and checks that the task stays open.
func (o *orders) stopRunning(a *testAttempt) {
	o.t.Helper()
	o.do(orderCall("a", "Stop"))
	o.await("the context ends", func() bool { return a.ctx.Err() != nil })
	o.wait(4 * time.Second)
	stopping := 0
	o.nodes[a.node].host.EachTask(func(t call.Task) {
		if t.Stopping {
			stopping++
		}
	})
	if o.notes("a") != "" || stopping != 1 {
		o.t.Fatalf("while the function runs: notes %q, and %d tasks listed as stopping", o.notes("a"), stopping)
	}
}

func TestStoppedTaskEndsWhenItsFunctionReturns(t *testing.T) {
	for want, end := range map[string]func(*orders, *testAttempt){
		"paid@1":            func(_ *orders, a *testAttempt) { a.finish("paid") },
		"failed:declined@1": func(_ *orders, a *testAttempt) { a.fail(errors.New("declined")) },
		stoppedNote + "1":   func(_ *orders, a *testAttempt) { a.fail(context.Canceled) },
		"":                  func(o *orders, _ *testAttempt) { o.do(orderCall("a", "Cancel")) },
	} {
		for _, moves := range []string{"never", "before", "after"} {
			t.Run(want+"/"+moves, func(t *testing.T) {
				o := level4Orders(t, actors.TaskPolicy{MaxAttempts: 5, Timeout: 2 * time.Second})
				o.do(orderCall("a", "Stream"))
				a := o.attempt(1)
				if moves == "before" {
					o.transfer("")
				}
				o.stopRunning(a)
				if moves == "after" {
					o.transfer("")
				}
				end(o, a)
				o.expect("a", want, 1)
			})
		}
	}
}

func TestStoppedTaskEndsWhenItsAttemptIsLost(t *testing.T) {
	o := level4Orders(t, actors.TaskPolicy{MaxAttempts: 5})
	o.do(orderCall("a", "Stream"))
	o.stopRunning(o.attempt(1))
	o.restartAll()
	o.expect("a", stoppedNote+"1", 1)
}

func TestStoppedTaskWithoutAnAttemptEndsAtOnce(t *testing.T) {
	t.Run("same turn", func(t *testing.T) {
		o := level4Orders(t, actors.TaskPolicy{})
		o.do(orderCall("a", "Stop")) // there is no task yet
		o.do(orderCall("a", "StartAndStop"))
		o.expect("a", stoppedNote+"0", 0)
	})
	t.Run("retrying", func(t *testing.T) {
		o := level4Orders(t, actors.TaskPolicy{MaxAttempts: 5, Backoff: time.Hour})
		o.do(orderCall("a", "Stream"))
		o.attempt(1).fail(errors.New("declined"))
		o.await("the task waits", func() bool { return o.listed() == call.TaskRetrying })
		o.do(orderCall("a", "Stop"))
		o.expect("a", stoppedNote+"1", 1)
	})
	t.Run("paused and stored", func(t *testing.T) {
		o := level4Orders(t, actors.TaskPolicy{})
		o.change(func(*messages.Assignment) {
			o.table.PausedWork = &messages.PausedWork{Classes: []string{protocol.PauseTasks}}
		})
		o.do(orderCall("a", "Stream"))
		o.wait(12 * time.Second)
		o.restartAll()
		o.await("a master", func() bool { return o.master() != nil })
		o.do(orderCall("a", "Stop"))
		o.expect("a", stoppedNote+"0", 0)
	})
}

func TestStoppedTaskWithADamagedRowNeverRuns(t *testing.T) {
	o := level4Orders(t, actors.TaskPolicy{Concurrency: 1})
	o.startMany("Stream", 2, 0)
	o.wait(6 * time.Second)
	o.nodes[o.masterNode()].disk.Corrupt(rows.WorkKey(o.master().state.Partitions()[0].Space, 2))
	o.do(orderCall("1", "Stop"))
	o.attempt(1).finish("done")
	o.expect("1", stoppedNote+"0", 1)
}

func TestStoppedTaskThatNoProgramHasEnds(t *testing.T) {
	o := level4Orders(t, actors.TaskPolicy{})
	o.do(orderCall("a", "Stream"))
	o.attempt(1)
	o.lacksCharge = true
	o.restartAll()
	o.await("failing work", func() bool { return o.master() != nil && o.master().report(true).GetBacklog().GetFailingTasks() == 1 })
	o.wait(time.Minute)
	o.do(orderCall("a", "Stop"))
	o.wait(time.Second)
	got := o.notes("a")
	if failing := o.master().report(true).GetBacklog().GetFailingTasks(); got != stoppedNote+"1" || failing > 0 {
		t.Errorf("got %q, and %d failing tasks", got, failing)
	}
}

func TestStoppedTaskFollowsASplit(t *testing.T) {
	o := newOrders(t, newGroupOf(t, 2, 3, 3, Limits{}), ring.Level4, actors.TaskPolicy{MaxAttempts: 5})
	const moved = groupPartition + 1
	post := func(method string) {
		o.master().env.Post(&call.Request{Partition: moved, Call: orderCall("a", method), Done: func(*messages.Reply) {}})
	}
	post("Stream")
	a := o.attempt(1)
	post("Stop")
	o.await("the context ends", func() bool { return a.ctx.Err() != nil })
	o.change(func(*messages.Assignment) { o.table.Assignments[moved].Shared = false })
	n := o.nodes[a.node]
	o.await("the split", func() bool { return n.host.replicas[moved] != nil })
	o.wait(20 * time.Second)
	a.fail(errors.New("declined"))
	o.wait(time.Second)
	if got := o.notesIn(n.replicaOf(moved), "a"); got != "failed:declined@1" || len(o.attempts) != 1 {
		t.Errorf("got %q after %d attempts", got, len(o.attempts))
	}
}

func TestFailureAwaitsTheFunction(t *testing.T) {
	const timedOut = "timeout:the attempt timed out (TaskPolicy.Timeout)@1"
	for _, c := range []struct {
		name, want    string
		stop, returns bool
	}{
		{"last failure", timedOut, false, true},
		{"last failure, never returns", timedOut, false, false},
		{"stop", stoppedNote + "1", true, true},
		{"stop, never returns", stoppedNote + "1", true, false},
	} {
		t.Run(c.name, func(t *testing.T) {
			policy := actors.TaskPolicy{Timeout: time.Second}
			if c.stop {
				policy.MaxAttempts, policy.Backoff = 5, time.Hour
			}
			o := level4Orders(t, policy)
			o.do(orderCall("a", "Await"))
			a := o.attempt(1)
			o.wait(5 * time.Second)
			if c.stop {
				o.do(orderCall("a", "Stop"))
			}
			o.wait(50 * time.Second)
			if o.notes("a") != "" {
				t.Fatalf("got %q while the function runs", o.notes("a"))
			}
			if c.returns {
				a.finish("late")
				o.wait(time.Second)
			} else {
				o.wait(11 * time.Second)
			}
			if o.notes("a") != c.want {
				t.Errorf("got %q, want %q", o.notes("a"), c.want)
			}
		})
	}
}

func TestStopNeedsLevel4(t *testing.T) {
	o := threeNodes(t, actors.TaskPolicy{})
	for _, method := range []string{"Stop", "Await"} {
		reply := o.try(orderCall("a", method))
		o.await("the reply", func() bool { return reply() != nil })
		if !strings.Contains(reply().GetMessage(), "needs feature level 4") {
			t.Errorf("%s at level 3: %v", method, reply())
		}
	}
}
