package workflow_test

import (
	"context"
	"errors"
	"fmt"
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

type (
	Text = *wrapperspb.StringValue
	// function is that of the workflow flow.
	function = func(r *workflow.Run, in Text) (Text, error)
)

var (
	flow   = workflow.New[Text, Text]("flow")
	ping   = workflow.NewSignal[Text]("flow", "Ping")
	pong   = workflow.NewSignal[Text]("flow", "Pong")
	job    = actors.NewTask[Text, Text]("flow", "Work")
	record = actors.NewCommand[Text, Text]("ledger", "Record")
	latest = actors.NewQuery[Text, Text]("ledger", "Latest")
	// act runs the fixture's job in a turn, and notified records a run's end.
	act      = actors.NewCommand[Text, Text]("ledger", "Act")
	notified = actors.NewCommand[*runpb.Info, Text]("ledger", "Notified")

	say = wrapperspb.String
	// top is the run that the fixture's methods are about.
	top = actors.ActorID{Kind: "flow", Key: "top"}
)

const day = 24 * time.Hour

// task and call start a step whose request is its name. With undo, its compensation has the request
// "undo NAME".
func task(r *workflow.Run, name string, options ...workflow.StepOption) *workflow.Future[Text] {
	return workflow.Task(r, name, job, say(name), options...)
}

func call(r *workflow.Run, name string, options ...workflow.StepOption) *workflow.Future[Text] {
	return workflow.Call(r, name, record, "book", say(name), options...)
}

func undoTask(name string) workflow.Compensation { return workflow.UndoTask(job, say("undo "+name)) }

func undoCall(name string) workflow.Compensation {
	return workflow.UndoCall(record, "book", say("undo "+name))
}

// tasks returns a function that runs these tasks one after the other.
func tasks(names ...string) function {
	return func(r *workflow.Run, _ Text) (out Text, err error) {
		for _, name := range names {
			out, err = task(r, name, undoTask(name)).Get()
			if err != nil {
				break
			}
		}
		return out, err
	}
}

// family returns a function that is parent in the run top, and child in all others.
func family(parent, child function) function {
	return func(r *workflow.Run, in Text) (Text, error) {
		if r.ID() == top.Key {
			return parent(r, in)
		}
		return child(r, in)
	}
}

// fixture is a World with the workflow flow, and a ledger that it can call.
type fixture struct {
	*actorstest.World
	t *testing.T
	// effects are the requests of the tasks and calls that have succeeded, in order.
	effects []string
	// failures says how many more times the task or call with this request fails.
	failures map[string]int
	// ids has the ID of each attempt, by its request.
	ids map[string][]string
	job func(tx *actors.Tx[Text])
}

func newFixture(t *testing.T, run function, options ...actors.Option) *fixture {
	t.Helper()
	f := &fixture{t: t, failures: map[string]int{}, ids: map[string][]string{}}
	f.World = actorstest.New(t, f.define(run, options...), f.ledger())
	f.Complete()
	return f
}

// started is newFixture with the run top.
func started(t *testing.T, run function, options ...actors.Option) *fixture {
	t.Helper()
	f := newFixture(t, run, options...)
	f.start()
	return f
}

func (f *fixture) define(run function, options ...actors.Option) *actors.Behavior {
	return workflow.Define(flow, run, append(options, workflow.Accept(ping), workflow.Accept(pong),
		actors.Do(job, func(ctx context.Context, m Text) (Text, error) {
			f.ids[m.GetValue()] = append(f.ids[m.GetValue()], actors.RunningTask(ctx).ID)
			return f.perform(m, errors.New("out of order"))
		}))...)
}

func (f *fixture) ledger() *actors.Behavior {
	return actors.Define("ledger",
		actors.On(record, func(tx *actors.Tx[Text], m Text) (Text, error) {
			tx.State.Value = m.GetValue()
			return f.perform(m, actors.Reject("refused", "not now"))
		}),
		actors.Read(latest, func(v actors.View[Text], _ Text) (Text, error) { return v.State, nil }),
		actors.On(act, func(tx *actors.Tx[Text], _ Text) (Text, error) {
			f.job(tx)
			return nil, nil
		}),
		actors.On(notified, func(tx *actors.Tx[Text], info *runpb.Info) (Text, error) {
			f.effects = append(f.effects, fmt.Sprintf("%s learns %s", tx.Actor().Key, outcome(flow.Result(info))))
			return nil, nil
		}))
}

// emptyLedger is a release of the ledger without its commands.
func (*fixture) emptyLedger() *actors.Behavior {
	return actors.Define("ledger", actors.Read(latest, func(v actors.View[Text], _ Text) (Text, error) { return v.State, nil }))
}

func (f *fixture) perform(m Text, failure error) (Text, error) {
	if f.failures[m.GetValue()] > 0 {
		f.failures[m.GetValue()]--
		return nil, failure
	}
	f.effects = append(f.effects, m.GetValue())
	return say(m.GetValue() + "!"), nil
}

// outcome returns a result, or the status, step and code of an error.
func outcome(out Text, err error) string {
	if e, ok := errors.AsType[*workflow.Error](err); ok {
		return strings.Join(strings.Fields(e.Status+" "+e.Step+" "+e.Code), " ")
	} else if err != nil {
		return err.Error()
	}
	return out.GetValue()
}

func (f *fixture) deploy(run function, options ...actors.Option) { f.Deploy(f.define(run, options...)) }

func (f *fixture) must(info *runpb.Info, err error) *runpb.Info {
	f.t.Helper()
	if err != nil {
		f.t.Fatal(err)
	}
	return info
}

func (f *fixture) start() *runpb.Info {
	f.t.Helper()
	return f.must(flow.Start(f.t.Context(), f, top.Key, say("in")))
}

func (f *fixture) info() *runpb.Info {
	f.t.Helper()
	return f.must(flow.Status(f.t.Context(), f, top.Key))
}

func (f *fixture) signal(s workflow.Signal[Text], texts ...string) {
	f.t.Helper()
	for _, text := range texts {
		f.must(s.Call(f.t.Context(), f, top.Key, say(text)))
	}
}

func (f *fixture) cancel() *runpb.Info {
	f.t.Helper()
	return f.must(flow.Cancel(f.t.Context(), f, top.Key, nil))
}

func (f *fixture) force() *runpb.Info {
	f.t.Helper()
	return f.must(flow.Cancel(f.t.Context(), f, top.Key, &runpb.CancelRequest{Force: true}))
}

func (f *fixture) retry(request *runpb.RetryRequest) (*runpb.Info, error) {
	return flow.Retry(f.t.Context(), f, top.Key, request)
}

// in runs a job in a turn of a ledger.
func (f *fixture) in(key string, job func(tx *actors.Tx[Text])) error {
	f.job = job
	_, err := act.Call(f.t.Context(), f, key, nil)
	return err
}

// run runs one attempt of the open task of each step.
func (f *fixture) run(steps ...string) {
	f.t.Helper()
	for _, step := range steps {
		i := slices.IndexFunc(f.Tasks(), func(k *actorstest.Task) bool { return k.Label == step })
		if i < 0 {
			f.t.Fatalf("step %q has no open task; the open ones are %v", step, f.Tasks())
		}
		f.RunTask(f.Tasks()[i])
	}
}

func (f *fixture) timeline() *runpb.Timeline {
	f.t.Helper()
	timeline, err := flow.Timeline(f.t.Context(), f, top.Key)
	if err != nil {
		f.t.Fatal(err)
	}
	return timeline
}

// The outcomes of runs that no step has failed: a status and a code.
const (
	endFailed   = workflow.StatusFailed + " " + actors.FailureError
	endCanceled = workflow.StatusCanceled + " " + workflow.CodeCanceled
	endTimedOut = workflow.StatusTimedOut + " " + workflow.CodeTimedOut
)

// wantEnd waits for the run, and checks its outcome, all effects, and that it leaves nothing open.
func (f *fixture) wantEnd(want string, effects ...string) {
	f.t.Helper()
	if got := outcome(flow.Wait(f.t.Context(), f, top.Key)); got != want {
		f.t.Errorf("the run ended with %.200q, want %.200q", got, want)
	}
	f.wantEffects(effects...)
	for _, step := range f.timeline().GetSteps() {
		if step.GetStatus() == "open" {
			f.t.Errorf("step %q is open after the end", step.GetName())
		}
	}
	if slices.ContainsFunc(f.Tasks(), func(k *actorstest.Task) bool { return k.Actor == top }) {
		f.t.Errorf("the tasks %v are open after the end", f.Tasks())
	}
}

func (f *fixture) wantEffects(want ...string) {
	f.t.Helper()
	if !slices.Equal(f.effects, want) {
		f.t.Errorf("the effects are %.100q, want %.100q", f.effects, want)
	}
}

// wantSteps checks the journal, given as "NAME STATUS".
func (f *fixture) wantSteps(want ...string) {
	f.t.Helper()
	var got []string
	for _, step := range f.timeline().GetSteps() {
		got = append(got, step.GetName()+" "+step.GetStatus())
	}
	if !slices.Equal(got, want) {
		f.t.Errorf("the steps are %q, want %q", got, want)
	}
}

func (f *fixture) wantStatus(want string) {
	f.t.Helper()
	if info := f.info(); info.GetStatus() != want {
		f.t.Fatalf("the run is %s, want %s: %.500v", info.GetStatus(), want, info)
	}
}

func (f *fixture) wantParked(code, step, reason string) {
	f.t.Helper()
	f.wantStatus(workflow.StatusParked)
	if p := f.info().GetParked(); p.GetCode() != code || p.GetStep() != step || !strings.Contains(p.GetReason(), reason) {
		f.t.Errorf("parked with %s at %q: %s\nwant %s at %q: %s", p.GetCode(), p.GetStep(), p.GetReason(), code, step, reason)
	}
}

func (f *fixture) wantElapsed(want time.Duration) {
	f.t.Helper()
	if got := f.Now().Sub(actorstest.Start); got != want {
		f.t.Errorf("%v have passed in the World, want %v", got, want)
	}
}

func wantRejection(t *testing.T, err error, code, message string) {
	t.Helper()
	if r := actors.RejectionOf(err); r.GetCode() != code || !strings.Contains(r.GetMessage(), message) {
		t.Errorf("got %v, want the rejection %s: %s", err, code, message)
	}
}
