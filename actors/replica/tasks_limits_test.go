package replica

import (
	"cmp"
	"context"
	"fmt"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/internal/call"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/internal/attempt"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// oneNode returns orders on a single node, whose attempts may take some bytes.
func oneNode(t *testing.T, taskBytes int, policy actors.TaskPolicy) *orders {
	return newOrders(t, newGroup(t, 1, 1, Limits{TaskBytes: taskBytes, ScanRows: 8, SendFailures: 2}), ring.Level3, policy)
}

// startMany calls a command of the actors 0, 1, 2, ... with a request of some bytes.
func (o *orders) startMany(method string, count, bytes int) {
	for i := range count {
		c := orderCall(fmt.Sprint(i), method)
		c.Payload, _ = proto.Marshal(wrapperspb.String(strings.Repeat("x", bytes)))
		o.do(c)
	}
}

// count returns the number of tasks in a state on all nodes.
func (o *orders) count(state string) (total int) {
	for _, n := range o.nodes {
		counts := call.TaskCounts{}
		if n.up {
			n.host.CountTasks(counts)
		}
		for class, n := range counts {
			if class.State == state {
				total += n
			}
		}
	}
	return total
}

func (o *orders) stalls() string { return fmt.Sprint(o.nodes[o.masterNode()].host.StalledTasks()) }

// liveBytes is the heap without the rows of the stores, which stand for the disks.
func (o *orders) liveBytes() (bytes int) {
	disk := o.nodes["A"].disk
	disk.Rows = disk.Rows.Crash(0) // drops the memory of deleted rows
	runtime.GC()
	var m runtime.MemStats
	runtime.ReadMemStats(&m)
	disk.Scan([]byte{0}, []byte{0xff}, func(_, value []byte) error { bytes += len(value); return nil })
	return int(m.HeapAlloc) - bytes
}

func TestWaitingTasksStayOnDisk(t *testing.T) {
	const count, size = 200, 256 << 10
	o := oneNode(t, 1<<20, actors.TaskPolicy{MaxAttempts: 2, Backoff: time.Hour})
	before := o.liveBytes()
	o.startMany("Charge", count, size)
	for restarts := range 2 {
		if restarts > 0 {
			o.restartAll()
		}
		o.wait(7 * time.Second)
		if o.count(call.TaskRunning) != 2 || o.count(call.TaskWaiting) != count-2 {
			t.Fatalf("tasks: %s; want two requests to fill the memory", o.listed())
		}
		held := o.liveBytes() - before
		if held > count*size/2 {
			t.Errorf("after %d restarts, the node holds %d KiB for requests of %d KiB", restarts, held>>10, count*size>>10)
		}
	}
	for n := range count {
		o.attempt(n + 3).fail(errBusy)
	}
	o.await("all tasks wait for their retry", func() bool { return o.count(call.TaskRetrying) == count })
}

// A new master serves other kinds while it reads the tasks, and loses no cancellation.
func TestCancellationWhileTasksAreLoaded(t *testing.T) {
	const count = 200
	o := oneNode(t, 0, actors.TaskPolicy{Concurrency: 1})
	o.startMany("Stream", count, 0)
	o.wait(6 * time.Second)
	o.do(orderCall("150", "Cancel")) // not in the rows at the restart
	o.restartAll()
	o.add("other")
	if open := o.master().report(true).GetWorksOpen(); open == 0 || open >= count/2 {
		t.Errorf("the master knew %d of %d tasks when it answered its first call", open, count)
	}
	o.do(orderCall("199", "Cancel"))
	o.do(orderCall("198", "Stream"))
	var keys []string
	for n := 2; n < count; n++ {
		a := o.attempt(n)
		a.finish("done")
		keys = append(keys, a.Actor.Key)
	}
	o.expect("198", "done@1", count-1)
	if slices.Contains(keys, "150") || slices.Contains(keys, "199") {
		t.Errorf("a canceled task ran: %v", keys)
	}
}

func TestSelectionOfWaitingTasks(t *testing.T) {
	o := oneNode(t, 0, actors.TaskPolicy{Concurrency: 1})
	for i := range 9 {
		o.do(orderCall(fmt.Sprint(i), "Stream"))
		o.wait(time.Second)
	}
	for q, want := range map[call.TaskQuery]string{
		{Limit: 3}:                          "9: 0 1 2",
		{Limit: 2, State: call.TaskWaiting}: "8: 1 2",
		{Limit: 5, Key: "4"}:                "1: 4",
		{Key: "4"}:                          "1:",
		{Limit: 5, Name: "Mail"}:            "0:",
	} {
		counts, list := o.nodes["A"].host.SelectTasks(q)
		total, keys := 0, ""
		for _, n := range counts {
			total += n
		}
		for _, task := range list {
			keys += " " + task.Actor.Key
			if task.Label != "x" || task.ID == "" {
				t.Errorf("incomplete task: %+v", task)
			}
		}
		if got := fmt.Sprintf("%d:%s", total, keys); got != want {
			t.Errorf("%+v selects %q, want %q", q, got, want)
		}
	}
}

func TestResultsThatNoCommandTakesCannotPileUp(t *testing.T) {
	o := oneNode(t, 64<<10, actors.TaskPolicy{})
	o.startMany("Charge", 30, 0)
	for done := 0; done < len(o.attempts) || done == 0; o.wait(time.Second) {
		o.attempt(done + 1).finish("broken")
		done++
	}
	const want = "[{order Charge the task's share of the memory for attempts (--memory) is in use (attempts: " +
		"12 with an uncommitted result)}]"
	o.wait(31 * time.Second)
	if o.stalls() != want {
		t.Errorf("stalled: %s, want %s", o.stalls(), want)
	}
	o.do(orderCall("m", "Mail"))
	if a := o.attempt(len(o.attempts) + 1); a.Name != "Mail" {
		t.Errorf("task %s started, want Mail", a.Name)
	}
}

func TestTasksWithoutAFunctionAreAllCounted(t *testing.T) {
	const count = 40
	o := oneNode(t, 64<<10, actors.TaskPolicy{Concurrency: 1})
	o.startMany("Charge", count, 0)
	o.wait(6 * time.Second)
	o.kill("A")
	o.resumeAll()
	o.start("A")
	o.await("failing work", func() bool {
		return o.master() != nil && o.master().report(true).GetBacklog().GetFailingTasks() == count
	})
	if got := (&jobs{testGroup: o.testGroup}).failing(&messages.AskFailing{}).GetTotal(); got != 16 {
		t.Errorf("%d tasks are in memory as failing work, want the 16 that fit", got)
	}
}

func TestStuckAttemptsAreReported(t *testing.T) {
	o := oneNode(t, 0, actors.TaskPolicy{Timeout: time.Second, Concurrency: 2})
	o.startMany("Charge", 3, 0)
	const want = "[{order Charge the task's Concurrency of 2 is in use (attempts: 2 stuck)}]"
	o.wait(10 * time.Second)
	if o.count(call.TaskStuck) != 2 || o.stalls() != "[]" {
		t.Errorf("%d stuck attempts, want 2; stalled too early: %s", o.count(call.TaskStuck), o.stalls())
	}
	o.wait(21 * time.Second)
	if o.stalls() != want {
		t.Errorf("stalled: %s, want %s", o.stalls(), want)
	}
	o.attempt(1).fail(context.Canceled)
	o.attempt(3).finish("done")
	o.wait(time.Second)
	if o.count(call.TaskStuck) != 1 || o.stalls() != "[]" || o.notes("2") != "done@1" {
		t.Errorf("after one function returned: %d stuck, stalled %s, notes %q", o.count(call.TaskStuck), o.stalls(), o.notes("2"))
	}
}

func TestAttemptThatWaitsForTheClusterKeepsItsConcurrency(t *testing.T) {
	o := oneNode(t, 0, actors.TaskPolicy{Concurrency: 1})
	o.startMany("Charge", 2, 0)
	defer attempt.Await(o.attempt(1).ctx)()
	const want = "[{order Charge the task's Concurrency of 1 is in use (attempts: 1 waiting for actors or workflows)}]"
	o.wait(31 * time.Second)
	if o.stalls() != want {
		t.Errorf("stalled: %s, want %s", o.stalls(), want)
	}
}

func TestWaitingTasksWithDamagedRows(t *testing.T) {
	for _, failover := range []bool{false, true} {
		o := threeNodes(t, actors.TaskPolicy{Concurrency: 1})
		o.startMany("Stream", 4, 0)
		o.wait(6 * time.Second)
		node := o.masterNode()
		if failover {
			node = o.order[(slices.Index(o.order, node)+1)%len(o.order)]
		}
		for id := uint64(2); id <= 3; id++ {
			o.nodes[node].disk.Corrupt(rows.WorkKey(o.master().state.Partitions()[0].Space, id))
		}
		if failover {
			o.transfer(node)
		}
		o.do(orderCall("2", "Cancel"))
		for n := range 3 {
			o.attempt(n + 1).finish("done")
		}
		o.expect("1", "done@1", 3)
		if o.notes("2") != "" || o.masterNode() != node {
			t.Errorf("the canceled task noted %q; the master is on %s, want %s", o.notes("2"), o.masterNode(), node)
		}
	}
}

func TestTaskWithoutAGoodCopyStopsNoOther(t *testing.T) {
	o := oneNode(t, 0, actors.TaskPolicy{Concurrency: 1})
	o.startMany("Stream", 3, 0)
	o.wait(6 * time.Second)
	o.nodes["A"].disk.Corrupt(rows.WorkKey(o.master().state.Partitions()[0].Space, 2))
	o.restartAll()
	o.attempt(2).finish("done")
	o.attempt(3).finish("done")
	o.do(orderCall("new", "Charge"))
	o.attempt(4).finish("done")
	o.expect("2", "done@1", 4)
}

func TestBacklogOfTasksStartsInSteps(t *testing.T) {
	const count = 600
	o := oneNode(t, 0, actors.TaskPolicy{})
	o.change(func(*messages.Assignment) {
		o.table.PausedWork = &messages.PausedWork{Classes: []string{protocol.PauseTasks}}
	})
	o.startMany("Charge", count, 0)
	o.do(orderCall("m", "Mail"))
	first, mailAt, started := 0, 0, 0
	o.nodes["A"].host.node.Cfg.Applied = func(_, _, _ uint64, data []byte) {
		e := &messages.Entry{}
		proto.Unmarshal(data, e)
		first = cmp.Or(first, len(e.GetTurns())) // later steps grow while the loop has time
		for _, turn := range e.GetTurns() {
			started++
			if turn.GetKey() == "m" {
				mailAt = started
			}
		}
	}
	o.change(func(*messages.Assignment) { o.table.PausedWork = nil })
	o.await("all tasks start", func() bool { return len(o.attempts) == count+1 })
	if first > count/2 || mailAt > 2 {
		t.Errorf("the first entry started %d of %d tasks, and the task of another name was number %d", first, count, mailAt)
	}
}

func TestTasksAreLoadedInTheBackground(t *testing.T) {
	const count = 40
	o := oneNode(t, 0, actors.TaskPolicy{Concurrency: 1})
	o.startMany("Stream", count, 0)
	o.wait(6 * time.Second)
	o.restartAll()
	var reads []func()
	o.nodes["A"].host.node.Cfg.Background = func(f func()) { reads = append(reads, f) }
	o.await("a master", func() bool { return o.master() != nil })
	reply := o.try(orderCall("39", "Cancel"))
	o.wait(time.Second)
	if reply() != nil {
		t.Fatalf("a cancellation ran before its task was loaded: %v", reply())
	}
	o.await("the cancellation", func() bool {
		for ; len(reads) > 0; reads = reads[1:] {
			reads[0]()
		}
		return reply() != nil
	})
	if open := o.master().report(true).GetWorksOpen(); reply().GetCode() != messages.Code_CODE_OK || open != count-1 {
		t.Errorf("reply: %v; %d tasks are open, want %d", reply(), open, count-1)
	}
}
