package crashes

import (
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/messages"
)

// testNode is a node whose process can end. It is its own recorder.
type testNode struct {
	*Guard
	name  string
	now   *int64
	label string
	slots map[int]Running
	alive int64
	saved *messages.CrashRecords
}

func (n *testNode) Label(label string)                  { n.label = label }
func (n *testNode) Write(slot int, work Running)        { n.slots[slot] = work }
func (n *testNode) Alive(now int64)                     { n.alive = now }
func (n *testNode) Save(records *messages.CrashRecords) { n.saved = records }
func (n *testNode) Flush()                              {}

func newNode(name string) *testNode {
	n := &testNode{name: name, now: new(int64(1000 * time.Hour))}
	n.start(nil)
	return n
}

func (n *testNode) start(d *Death) {
	clock := func() int64 { return *n.now }
	n.slots, n.alive, n.label = map[int]Running{}, 0, ""
	n.Guard = New(Config{Node: n.name, Clock: clock, Steady: clock, Recorder: n, Logger: slog.New(slog.DiscardHandler)})
	n.Recover(n.saved, d)
}

func (n *testNode) end(cause, label string) {
	running := slices.DeleteFunc(slices.Collect(maps.Values(n.slots)), func(w Running) bool { return w.ID == 0 })
	*n.now += int64(time.Second)
	n.start(&Death{Cause: cause, Label: label, Running: running, AliveAt: n.alive})
}

func (n *testNode) kill()  { n.end("", "") }
func (n *testNode) crash() { n.end("panic in main.f", n.label) }

func (n *testNode) pass(d time.Duration) {
	*n.now += int64(d)
	n.Tick()
}

// try begins work as the engine does, and reports whether it runs.
func (n *testNode) try(w *Work) (Run, bool) {
	if !n.Concerns(w.Kind) && w.Type != messages.WorkType_WORK_TYPE_TASK {
		return Run{}, true
	}
	if n.Admit(w) != nil {
		return Run{}, false
	}
	return n.Begin(w), true
}

// crashesOf runs work that ends its process until it is held, and counts the crashes.
func (n *testNode) crashesOf(w *Work, end func()) (count int) {
	for ; count < 20; count++ {
		if _, runs := n.try(w); !runs {
			break
		}
		end()
	}
	return count
}

func task(id string) *Work { return Task(&messages.Work{Kind: "job", Key: "a", Name: "Work"}, id) }

func call(payload string) *Work {
	return &Work{Type: messages.WorkType_WORK_TYPE_CALL, Kind: "job", Key: "a", Method: "Do", Input: []byte(payload)}
}

func TestCrashesUntilWorkIsHeld(t *testing.T) {
	for _, tc := range []struct {
		name    string
		work    *Work
		end     func(*testNode)
		crashes int
		pause   time.Duration // 0: until a retry
	}{
		{"task panics", task("x"), (*testNode).crash, 2, 0},
		{"handler panics", call("x"), (*testNode).crash, 3, 0},
		{"task exits at once", task("x"), (*testNode).kill, 4, strongPause},
		{"no memory", task("x"), func(n *testNode) { n.pass(time.Second); n.end("out of memory", "") }, 4, strongPause},
		{"exit or kill -9", task("x"), func(n *testNode) { n.pass(time.Second); n.kill() }, 7, weakPause},
	} {
		t.Run(tc.name, func(t *testing.T) {
			n := newNode("n1")
			end := func() { tc.end(n) }
			if got := n.crashesOf(tc.work, end); got != tc.crashes {
				t.Fatalf("held after %d crashes, want %d", got, tc.crashes)
			}
			if n.Admit(task("other")) != nil || n.Admit(call("other")) != nil {
				t.Error("other work of the actor is refused")
			}
			n.start(nil)
			if n.Admit(tc.work).GetHold() == 0 {
				t.Fatal("a restart ended the hold")
			}
			if tc.pause == 0 {
				n.pass(2 * releaseMemory)
				n.Release(n.Admit(tc.work).GetHold())
			}
			n.pass(tc.pause)
			if got := n.crashesOf(tc.work, end); got != 1 {
				t.Fatalf("held again after %d crashes, want 1", got)
			}
			n.pass(3 * tc.pause)
			if n.Admit(tc.work) == nil {
				t.Error("the second pause is not longer")
			}
		})
	}
}

func TestNothingIsRecordedNormally(t *testing.T) {
	n := newNode("n1")
	run, _ := n.try(task("x"))
	if n.Concerns("job") || len(n.slots) > 0 || n.Tick() != nil || n.saved != nil {
		t.Errorf("a new node has the slots %v and the records %v", n.slots, n.saved)
	}
	run.End()
	n.kill()
	n.try(call("interrupted"))
	n.kill()
	n.pass(watchTime + time.Second)
	if n.Concerns("job") || n.alive != 0 {
		t.Error("the node still watches")
	}
}

func TestFinishedWorkIsCleared(t *testing.T) {
	n := newNode("n1")
	for range 20 {
		n.try(call("frequent"))
		n.kill()
		run, runs := n.try(call("frequent"))
		if !runs {
			t.Fatal("a call that succeeds between kills is refused")
		}
		run.End()
		n.pass(time.Millisecond)
	}
}

func TestGoroutineThatOutlivesItsHandler(t *testing.T) {
	n := newNode("n1")
	for range 3 {
		run, _ := n.try(call("x"))
		label := n.label
		run.End()
		n.pass(time.Second)
		n.end("panic", label)
	}
	if holds := n.Holds(); len(holds) != 1 || holds[0].Key != "a" || !strings.Contains(holds[0].Reason, "held after 2 crashes") {
		t.Errorf("holds: %+v", holds)
	}
}

// Long tasks run beside one that exits without a report.
func TestOnlyTheCauseIsHeld(t *testing.T) {
	for _, after := range []int{0, 3, 100} { // ticks
		n := newNode("n1")
		poison := task("7")
		crashes := 0
		began := map[string]int{}
		for tick := 0; n.Admit(poison).GetHold() == 0; tick++ {
			for i := range 100 {
				id := fmt.Sprint(i)
				if _, running := began[id]; running {
					continue
				}
				if _, runs := n.try(task(id)); runs {
					began[id] = tick
				}
			}
			if at, running := began["7"]; running && tick-at >= after {
				clear(began)
				n.kill()
				crashes++
			}
			n.pass(50 * time.Millisecond)
			if crashes > 15 || tick > 20_000 {
				t.Fatalf("exit after %d ticks: not held after %d crashes and %d ticks", after, crashes, tick)
			}
		}
		for i := range 100 {
			if i != 7 && n.Admit(task(fmt.Sprint(i))).GetHold() != 0 {
				t.Errorf("exit after %d ticks: task %d is held", after, i)
			}
		}
	}
}

func TestLabelClearsOtherWork(t *testing.T) {
	n := newNode("n1")
	n.crashesOf(call("x"), func() {
		label := n.label
		n.try(task("beside"))
		n.end("panic", label)
	})
	if r := n.records[task("beside").id()]; r != nil {
		t.Errorf("the other task has a record: %v", r)
	}
}

func TestHandlerPausesAfterManyCrashes(t *testing.T) {
	n := newNode("n1")
	n.kill()
	for i := range handlerSuspects {
		if _, runs := n.try(call(fmt.Sprint(i))); !runs {
			t.Fatalf("call %d is refused", i)
		}
		n.crash()
	}
	if n.Admit(call("new")).GetHold() == 0 || n.Admit(task("x")) != nil {
		t.Errorf("want only the handler held; holds: %+v", n.Holds())
	}
	n.pass(handlerPause)
	if n.Admit(call("new")) != nil {
		t.Error("the handler is held after its pause")
	}
}

func TestNodesShareRecords(t *testing.T) {
	a := newNode("a")
	b := newNode("b")
	c := newNode("c")
	w := task("x")
	*b.now += int64(48 * time.Minute)
	for _, n := range []*testNode{a, b} {
		n.try(w)
		n.crash()
		c.Heard(n.News())
	}
	hold := c.Admit(w).GetHold()
	if hold == 0 || !c.Concerns("other") {
		t.Fatal("the third node does not hold the task, or does not watch")
	}
	a.Heard(c.Tick())
	c.Release(hold)
	c.Heard(a.News())
	if c.Admit(w) != nil {
		t.Error("an older record undid the retry")
	}
	run, _ := c.try(w)
	run.End()
	c.pass(settleTime)
	c.pass(2 * namedMemory)
	c.Heard(a.News())
	a.Heard(c.News())
	if a.Admit(w) != nil || c.Admit(w) != nil {
		t.Error("a node that was away holds the task again")
	}
}

func TestDiscardAndErase(t *testing.T) {
	n := newNode("n1")
	w := call("x")
	n.crashesOf(w, n.crash)
	n.Dismiss(n.Holds()[0].ID)
	if n.Admit(w) == nil || !n.Holds()[0].Dismissed {
		t.Errorf("after a discard: %+v", n.Holds())
	}
	n.Erase("job", "a")
	n.Tick()
	for _, r := range n.saved.GetRecords() {
		if r.GetKey() == "a" {
			t.Errorf("stored after the erasure: %v", r)
		}
	}
}

func TestRetryWithoutFixCrashesOneNode(t *testing.T) {
	a := newNode("a")
	b := newNode("b")
	w := task("x")
	b.now = a.now
	a.crashesOf(w, a.crash)
	a.Release(a.Admit(w).GetHold())
	b.Heard(a.News())
	a.try(w)
	a.crash()
	b.LinkChanged("a", true)
	b.pass(returnTime / 2)
	if b.Admit(w) == nil || b.Admit(task("other")) != nil {
		t.Error("want only the suspect to wait for the failed node")
	}
	b.pass(returnTime)
	if b.Admit(w) != nil {
		t.Error("the suspect still waits for a node that does not return")
	}
}

func TestSuspectsAreNamedBeforeAHold(t *testing.T) {
	n := newNode("n1")
	guilty := task("x")
	harmless := Task(&messages.Work{Kind: "job", Key: "b", Name: "Wait"}, "y")
	for range 4 { // the last time, only the first task is on trial
		n.try(guilty)
		n.try(harmless)
		n.pass(time.Second)
		n.kill()
	}
	want := []string{"task Work of job/a", "task Wait of job/b"}
	if got := n.Suspects(); !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
	run, _ := n.try(harmless)
	run.End()
	n.Erase("job", "a")
	if got := n.Suspects(); len(got) > 0 {
		t.Errorf("finished or erased work is named: %q", got)
	}
}
