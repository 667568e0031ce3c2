package workflow_test

import (
	"context"
	"errors"
	"fmt"
	"hash/crc32"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/actorstest"
	"github.com/ringmaster/ringmaster/actors/workflow"
	"github.com/ringmaster/ringmaster/messages/runpb"
)

// trial says what a driver does. Up to the stop, all trials of a seed have the same events.
type trial struct {
	seed uint64
	// long makes every journal long, and large some messages.
	long, large bool
	// stop is one of stops or empty, and point the number of events before it.
	stop  string
	point int
	// slow makes the stop happen while the function of a task runs.
	slow bool
	// restarts makes the actors lose their memory after every event. Otherwise only a deployment does that.
	restarts bool
}

// stops are the ways to stop the run top, and through it its children. The last three are faults that stay in all functions.
var stops = []string{"cancel", "force", "deadline", "downtime", "error", "panic", "unfit"}

// topDeadline is the deadline of the run top. That of the other runs is later, so children must learn of it from their parent.
const topDeadline, otherDeadline = 2 * time.Hour, 8 * time.Hour

// driver drives generated runs at random, and notes what the world outside sees of them. Its decisions and
// notes do not depend on their journals.
type driver struct {
	*fixture
	trial
	rng      *rand.Rand
	programs map[string]program
	// runs are the IDs of the programs, sorted.
	runs []string

	// begun are the actions that the runs have started. answered are the tasks whose functions have returned without
	// a cancellation, and the children whose ends have reached a parent that still listened.
	begun, answered map[string]bool
	// won has the racers that have won, and mapped the results of the maps that have returned, as the functions saw them.
	won    map[string]bool
	mapped map[string][]string
	// stoppedIn has the round in which each run first had a failure, a cancellation or a timeout.
	stoppedIn map[string]uint64
	// signals are those that the run top has accepted, in order. Each begins with its name.
	signals []string
	// history has a checksum of all stored states and pending effects after each event.
	history []uint32

	// fault is "error", "panic" or empty. It strikes in the blocks that had not begun when it was deployed.
	fault        string
	begunAtFault map[string]bool
	// unfit is set while the code parks every run, and unfitLate if that was so after the deadline.
	unfit, staysUnfit, unfitLate bool
	// stopDelayed is set if time has passed before the workers of a map learned of its stop.
	stopDelayed bool
	// running is the task whose function runs meanwhile. crashing makes an attempt lose its node.
	running   *actorstest.Task
	meanwhile func()
	crashing  bool
}

// drive runs a trial until all its runs have ended.
func drive(t *testing.T, tr trial) *driver {
	t.Helper()
	w := &driver{
		trial: tr, rng: rand.New(rand.NewPCG(tr.seed, 0)), programs: map[string]program{}, stoppedIn: map[string]uint64{},
		begun: map[string]bool{}, answered: map[string]bool{}, won: map[string]bool{}, mapped: map[string][]string{},
	}
	generator{w.rng, tr.large, w.programs}.generate(top.Key, 0)
	w.runs = slices.Sorted(maps.Keys(w.programs))
	w.fixture = newFixture(t, w.function(), workflow.Deadline(topDeadline))
	actorstest.Fake(w.World, job, w.attempt)
	w.planFailures()
	w.must(flow.Start(t.Context(), w, top.Key, nil))
	w.redeploy(false)
	for n := 0; w.observe(); n++ {
		switch {
		case n == 5000:
			t.Fatalf("%+v: the runs do not end: %.5000v", tr, w.timeline())
		case n == tr.point && tr.stop != "":
			w.stopRun()
		default:
			w.act()
		}
	}
	return w
}

func (w *driver) planFailures() {
	for _, id := range w.runs {
		for _, b := range w.programs[id] {
			for _, a := range b.actions {
				w.failures["undo "+a.name] = w.rng.IntN(5) / 4
				if a.fails {
					w.failures[a.name], w.failures[a.items()[1]] = 1, 1
				}
			}
		}
	}
}

// function returns the code of the current deployment.
func (w *driver) function() function {
	run := w.interpret
	switch {
	case w.unfit && w.large: // a full turn can leave a new round without steps, and then any step fits
		run = broken
	case w.unfit:
		run = family(func(r *workflow.Run, in Text) (Text, error) {
			task(r, "inserted")
			return w.interpret(r, in)
		}, broken)
	}
	if w.long {
		return lengthened(run, 32)
	}
	return run
}

func (w *driver) redeploy(unfit bool) {
	w.unfit = unfit
	w.deploy(w.function(), workflow.Deadline(otherDeadline))
}

// attempt is the function of all tasks.
func (w *driver) attempt(ctx context.Context, m Text) (Text, error) {
	name := m.GetValue()
	w.ids[name] = append(w.ids[name], actors.RunningTask(ctx).ID)
	if w.crashing && (w.failures[name] > 0 || strings.HasPrefix(name, "undo ")) {
		return nil, context.Canceled
	}
	if meanwhile := w.meanwhile; meanwhile != nil {
		w.meanwhile = nil
		meanwhile()
	}
	w.answered[name] = ctx.Err() == nil && !w.crashing
	out, err := w.perform(m, errors.New("out of order"))
	if err == nil {
		out.ProtoReflect().SetUnknown(m.ProtoReflect().GetUnknown())
	}
	return out, err
}

func (w *driver) state(id string) *runpb.Run {
	return actorstest.State[*runpb.Run](w.World, actors.ActorID{Kind: top.Kind, Key: id})
}

// deadline is that of the run top.
func (*driver) deadline() time.Time { return actorstest.Start.Add(topDeadline) }

// observe notes what the last event has caused, and reports whether anything is left to do.
func (w *driver) observe() (open bool) {
	sum := crc32.NewIEEE()
	for _, k := range w.Tasks() {
		w.begun[k.Label], open = true, true
		fmt.Fprint(sum, k.Actor.Key, k.Label)
	}
	for _, send := range w.Sent() {
		w.begun[actionOf(send)], open = true, true
		fmt.Fprint(sum, send.To.Key, send.Method, send.CorrelationID)
		sum.Write(send.Payload)
	}
	for _, id := range w.runs {
		if id == top.Key || w.begun[id] {
			state := w.state(id)
			encoded, _ := proto.MarshalOptions{Deterministic: true}.Marshal(state)
			sum.Write(encoded)
			if info := state.GetInfo(); info.GetFailure() != nil && w.stoppedIn[id] == 0 {
				w.stoppedIn[id] = info.GetRound()
			}
			open = open || !state.GetInfo().GetEnded()
		}
	}
	w.history = append(w.history, sum.Sum32())
	w.unfitLate = w.unfitLate || (w.unfit && !w.Now().Before(w.deadline()))
	if w.restarts {
		w.Restart()
	}
	return open
}

// actionOf returns the name of the action that a send belongs to, if it starts one.
func actionOf(send *actorstest.Send) string {
	request := say("")
	item := &runpb.StartItem{}
	switch {
	case send.Method == "Launch" || send.Method == "Start":
		return send.To.Key
	case send.Method == "StartMapItem" && send.Decode(item) == nil:
		return item.GetStep()
	case send.To.Kind == record.Kind() && send.Decode(request) == nil:
		return request.GetValue()
	}
	return ""
}

// idleTasks are the tasks that can start an attempt.
func (w *driver) idleTasks() []*actorstest.Task {
	return slices.DeleteFunc(w.Tasks(), func(k *actorstest.Task) bool { return k == w.running })
}

// act does one thing that a cluster, a caller or an operator could do.
func (w *driver) act() {
	tasks := w.idleTasks()
	sends := len(w.Sent())
	switch n := w.rng.IntN(100); {
	case n < 2:
		w.redeploy(true)
	case n < 25 && w.unfit && !w.staysUnfit:
		w.redeploy(false)
	case n >= 90:
		w.sendSignal()
	case n >= 87 && len(tasks) > 0:
		w.crashing = true
		w.InterruptTask(tasks[w.rng.IntN(len(tasks))], 0)
		w.crashing = false
	case len(tasks)+sends == 0:
		w.pass(5 * patience)
	case n >= 77:
		w.pass(time.Duration(w.rng.IntN(3)) * patience * 2 / 3)
	default:
		w.work()
	}
}

// work delivers a send, or runs a task. No time passes.
func (w *driver) work() {
	if tasks := w.idleTasks(); len(tasks) > 0 && (len(w.Sent()) == 0 || w.rng.IntN(3) == 0) {
		w.RunTask(tasks[w.rng.IntN(len(tasks))])
		return
	}
	forced := w.state(top.Key).GetForced()
	switch d, ok := w.Deliver(); {
	case !ok:
		w.Advance(0)
	case d.Err != nil && actors.RejectionOf(d.Err) == nil:
		w.t.Errorf("%s failed: %v", d.Send, d.Err)
	case d.Method == "ChildEnded" && (d.To != top || !forced):
		w.answered[d.From.Key] = true
	case d.Err == nil && (d.Method == ping.Name() || d.Method == pong.Name()):
		m := say("")
		d.Decode(m)
		w.signals = append(w.signals, m.GetValue())
	}
}

// pass lets time pass, and then fires the timers. An overdue run first gets its turn, or it would give up its function.
func (w *driver) pass(d time.Duration) {
	if !w.Now().Before(w.deadline()) {
		w.Advance(0)
		w.observe()
	}
	w.stopDelayed = w.stopDelayed || slices.ContainsFunc(w.Sent(), func(s *actorstest.Send) bool { return s.Method == "StopMapItems" })
	w.Downtime(d)
}

// sendSignal sends a signal from a client, or from an actor. The next one arrives in the same nanosecond or later.
func (w *driver) sendSignal() {
	for i := range 1 + w.rng.IntN(3) {
		s := []workflow.Signal[Text]{ping, pong}[w.rng.IntN(2)]
		m := say(fmt.Sprint(s.Name(), " ", len(w.history), " ", i))
		if w.rng.IntN(3) == 0 {
			w.in("sender", func(tx *actors.Tx[Text]) { s.Send(tx, top.Key, m) })
		} else if _, err := s.Call(w.t.Context(), w, top.Key, m); err == nil {
			w.signals = append(w.signals, m.GetValue())
		}
		w.observe()
	}
}

// stopRun stops the run top. In a slow trial, the runs get as far as they can while the function of a task runs.
func (w *driver) stopRun() {
	if early := w.deadline().Sub(w.Now()) - 1; early > 0 && (w.stop == "deadline" || w.stop == "downtime") {
		w.pass(early)
		w.observe()
	}
	tasks := w.idleTasks()
	if !w.slow || len(tasks) == 0 {
		w.strike()
		return
	}
	w.running = tasks[w.rng.IntN(len(tasks))]
	w.meanwhile = func() {
		w.strike()
		for w.observe(); len(w.Sent())+len(w.idleTasks()) > 0; w.observe() {
			w.work()
		}
	}
	w.RunTask(w.running)
	w.running = nil
}

func (w *driver) strike() {
	switch w.stop {
	case "cancel":
		w.cancel()
	case "force":
		w.force()
	case "deadline":
		w.pass(1)
	case "downtime":
		w.pass(day)
	case "unfit":
		w.staysUnfit = true
		w.redeploy(true)
	default:
		w.fault = w.stop
		w.begunAtFault = maps.Clone(w.begun)
		w.redeploy(w.unfit)
	}
}
