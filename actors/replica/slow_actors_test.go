package replica

import (
	"fmt"
	"iter"
	"slices"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/replica/internal/timers"
	"github.com/ringmaster/ringmaster/actors/replica/turns"
	"github.com/ringmaster/ringmaster/examples/counter/counterpb"
	"github.com/ringmaster/ringmaster/messages"
)

// tickedWorkers runs the turns of the kind "job" as coroutines, so that a handler can take ticks.
type tickedWorkers struct {
	*testGroup
	running []func() (struct{}, bool)
	// pause belongs to the coroutine that runs.
	pause func(struct{}) bool
	ran   int
}

func newTickedWorkers(t *testing.T, nodes int, limits Limits) *tickedWorkers {
	t.Helper()
	w := &tickedWorkers{testGroup: newGroup(t, nodes, nodes, limits)}
	job := actors.Define("job",
		actors.On(jobRun, func(_ jobTx, m delta) (*counterpb.Count, error) {
			pause := w.pause
			for range m.GetDelta() {
				pause(struct{}{})
			}
			w.pause = pause
			w.ran++
			return &counterpb.Count{}, nil
		}),
		actors.On(jobCommand("Plan"), func(tx jobTx, m delta) (*counterpb.Count, error) {
			for range m.GetDelta() {
				jobRun.Schedule(tx, &counterpb.AddRequest{Delta: 1}, actors.In(time.Second))
			}
			return &counterpb.Count{}, nil
		}))
	for _, n := range w.nodes {
		n.host.node.Cfg.Behaviors["job"] = job
		n.host.node.Cfg.Behaviors["coupon"] = coupon()
		n.host.node.Cfg.Work = func(func()) {}
		n.host.masters.Turns.Workers = w
		n.host.masters.Turns.Costs = turns.NewCosts(nil, func() int64 { return 0 })
	}
	w.until("a master", func() bool { return w.master() != nil })
	return w
}

func (*tickedWorkers) Wants(bool) bool { return true }
func (*tickedWorkers) Backlog() int    { return 0 }

func (w *tickedWorkers) Start(j *turns.Job) bool {
	next, _ := iter.Pull(func(pause func(struct{}) bool) {
		w.pause = pause
		j.Run()
		j.Done()
	})
	if _, more := next(); more {
		w.running = append(w.running, next)
	}
	return true
}

// run lets some ticks pass for the nodes and the handlers.
func (w *tickedWorkers) run(ticks int) {
	for range ticks {
		w.ticks(1)
		w.running = slices.DeleteFunc(w.running, func(next func() (struct{}, bool)) bool {
			_, more := next()
			return !more
		})
		w.passes()
	}
}

func (w *tickedWorkers) queue(key string, ticks ...int64) (replies []func() *messages.Reply) {
	for _, n := range ticks {
		replies = append(replies, w.try(jobCall(key, "Run", n)))
	}
	w.passes()
	return replies
}

func TestTheLimitCountsSingleTurns(t *testing.T) {
	w := newTickedWorkers(t, 1, Limits{TurnTicks: 10})
	replies := w.queue("x", slices.Repeat([]int64{4}, 20)...)
	for i, reply := range replies {
		w.run(4)
		if reply().GetCode() != messages.Code_CODE_OK {
			t.Fatalf("call %d right after its turn: %v", i, reply())
		}
	}
	if w.ran != len(replies) {
		t.Errorf("%d handlers ran", w.ran)
	}
}

func TestTurnsBeforeAHungOneAreAnswered(t *testing.T) {
	w := newTickedWorkers(t, 1, Limits{TurnTicks: 10})
	replies := w.queue("x", 1, 0, 20, 0)
	w.run(3)
	if replies[1]().GetCode() != messages.Code_CODE_OK || replies[2]() != nil {
		t.Fatalf("while a turn hangs: %v, %v", replies[1](), replies[2]())
	}
	w.run(20)
	if replies[2]().GetCode() != messages.Code_CODE_FAILED || replies[3]().GetCode() != messages.Code_CODE_OK {
		t.Errorf("after the limit: %v, %v", replies[2](), replies[3]())
	}
}

func TestBusyActorDoesNotBlockATransfer(t *testing.T) {
	w := newTickedWorkers(t, 3, Limits{})
	w.ticks(10)
	r := w.master()
	replies := w.queue("x", 15, 15, 15)
	r.member.Transfer(0)
	w.run(5)
	if w.master() == nil || w.master() == r {
		t.Fatalf("the mastership has not moved: %s", w.describe())
	}
	for i, reply := range replies {
		if reply().GetCode() != messages.Code_CODE_NOT_MASTER {
			t.Errorf("call %d: %v", i, reply())
		}
	}
	w.run(15)
}

func TestBusyActorsDoNotDelayOtherTimers(t *testing.T) {
	w := newTickedWorkers(t, 1, Limits{})
	for i := range 2 * timers.PerKind / timers.PerActor {
		w.do(jobCall(fmt.Sprint(i), "Plan", 100))
	}
	w.run(2)
	c := jobCall("c", "Redeem", 1) // its timer adds 10 after a second
	c.Kind = "coupon"
	w.do(c)
	w.run(24)
	row, err := w.master().state.Partitions()[0].Actor(actors.ActorID{Kind: "coupon", Key: "c"})
	if err != nil || row.GetVersion() != 2 {
		t.Errorf("the timer of another kind has not fired: %v, %v", row, err)
	}
}

func TestBusyActorDoesNotFillItsPartition(t *testing.T) {
	const limit = 512 // two full batches of turns
	w := newTickedWorkers(t, 1, Limits{QueuedRequests: limit})
	replies := w.queue("x", slices.Repeat([]int64{1}, limit+1)...)
	other := w.queue("y", 0)
	if got := replies[limit](); got.GetCode() != messages.Code_CODE_OVERLOADED || other[0]().GetCode() != messages.Code_CODE_OK {
		t.Errorf("the busy actor answers %v, another one %v", got, other[0]())
	}
}

func TestTimerReplacedInItsBatch(t *testing.T) {
	w := newTickedWorkers(t, 1, Limits{})
	ring := jobCommand("Ring")
	due := time.Unix(0, w.now).Add(time.Second)
	var rang []int64
	w.master().host.node.Cfg.Behaviors["job"] = actors.Define("job",
		actors.On(jobRun, func(tx jobTx, m delta) (*counterpb.Count, error) {
			ring.Schedule(tx, m, actors.At(due), actors.Named("t"))
			for range m.GetDelta() {
				w.pause(struct{}{})
			}
			return &counterpb.Count{}, nil
		}),
		actors.On(ring, func(_ jobTx, m delta) (*counterpb.Count, error) {
			rang = append(rang, m.GetDelta())
			return &counterpb.Count{}, nil
		}))
	w.queue("x", 30)
	w.queue("x", 30, 0) // the timer becomes due while the first of these runs
	w.run(80)
	if !slices.Equal(rang, []int64{0}) {
		t.Errorf("the timer ran with %v, want the request of its replacement", rang)
	}
}

// A loaded master does not look at its batches in every tick, so it may not know when a handler began.
func TestSkippedChecksDoNotCountTowardTheLimit(t *testing.T) {
	w := newTickedWorkers(t, 1, Limits{TurnTicks: 10})
	for range 2 {
		reply := w.queue("x", 5)[0]
		w.tick += 20
		w.master().env.Tick = w.tick
		w.run(6)
		if reply().GetCode() != messages.Code_CODE_OK {
			t.Fatalf("got %v, want success", reply())
		}
	}
}
