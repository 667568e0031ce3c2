package cluster

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	otlp "go.opentelemetry.io/proto/otlp/trace/v1"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/actors/workflow"
	"github.com/ringmaster/ringmaster/cluster/client"
	"github.com/ringmaster/ringmaster/cluster/tracing"
	"github.com/ringmaster/ringmaster/internal/dev/testkit"
	"github.com/ringmaster/ringmaster/messages/runpb"
)

type tripMessage = *wrapperspb.StringValue

// The contract of the workflows "trip" and "laps", and of the actor "seats".
var (
	trip        = workflow.New[tripMessage, tripMessage]("trip")
	tripConfirm = workflow.NewSignal[tripMessage]("trip", "Confirm")
	tripPay     = actors.NewTask[tripMessage, tripMessage]("trip", "Pay")
	seatsHold   = actors.NewCommand[tripMessage, tripMessage]("seats", "Hold")
	seatsRefuse = actors.NewCommand[tripMessage, tripMessage]("seats", "Refuse")
	laps        = workflow.New[*wrapperspb.Int32Value, *wrapperspb.Int32Value]("laps")
)

// tripSecret is in every message, key and error of a trip, and must be in no span.
const tripSecret = "secret"

// runTrip waits for a signal in its second round, and then fails and compensates.
func runTrip(r *workflow.Run, in tripMessage) (tripMessage, error) {
	if r.Round() == 1 {
		if _, err := workflow.Task(r, "pay", tripPay, in).Get(); err != nil {
			return nil, err
		}
		r.Sleep("nap", 10*time.Millisecond)
		return trip.Continue(r, in)
	}
	if _, err := workflow.Call(r, "hold", seatsHold, tripSecret, in, workflow.UndoCall(seatsHold, tripSecret, in)).Get(); err != nil {
		return nil, err
	}
	workflow.First(r, "race", tripConfirm.Next(r, "confirm"), r.Timer("patience", time.Hour))
	if _, err := workflow.Child(r, "lap", laps, r.ID(), wrapperspb.Int32(1)).Get(); err != nil {
		return nil, err
	}
	return workflow.Call(r, "board", seatsRefuse, tripSecret, in).Get()
}

// runLaps has one step in each of n rounds.
func runLaps(r *workflow.Run, n *wrapperspb.Int32Value) (*wrapperspb.Int32Value, error) {
	r.Commit("mark")
	if r.Round() < int(n.GetValue()) {
		return laps.Continue(r, n)
	}
	return n, nil
}

// startTrips starts nodes that trace only the requests of the returned client, which calls n1.
func startTrips(t *testing.T, nodes int, traces *traceReceiver) (*Local, *client.Client, *tracing.Tracer) {
	t.Helper()
	type tx = *actors.Tx[tripMessage]
	cfg := testConfig(t)
	cfg.TraceEndpoint, cfg.TraceSample = traces.server.URL, -1
	cfg.Behaviors = []*actors.Behavior{
		workflow.Define(laps, runLaps),
		workflow.Define(trip, runTrip, workflow.Accept(tripConfirm),
			actors.DoWith(tripPay, actors.TaskPolicy{MaxAttempts: 2, Backoff: time.Millisecond},
				func(ctx context.Context, m tripMessage) (tripMessage, error) {
					if actors.RunningTask(ctx).Attempt == 1 {
						return nil, errors.New(tripSecret)
					}
					return m, nil
				})),
		actors.Define("seats",
			actors.On(seatsHold, func(_ tx, m tripMessage) (tripMessage, error) { return m, nil }),
			actors.On(seatsRefuse, func(tx, tripMessage) (tripMessage, error) { return nil, actors.Reject("full", tripSecret) })),
	}
	l := startLocal(t, nodes, cfg)
	waitFor(t, "feature level 3 and the preferred masters", func() bool {
		return !slices.ContainsFunc(l.Nodes(), func(n *Node) bool {
			return !settledMasters(n) || !ring.Allows(n.engine.Table(), ring.Level3)
		})
	})
	tracer, err := tracing.Start(t.Context(), tracing.Config{Endpoint: traces.server.URL, Sample: 1, Name: "client"})
	if err != nil {
		t.Fatal(err)
	}
	c, err := client.Dial(within(t, patience), []string{l.Nodes()[0].Addr()}, client.WithInterceptor(tracer.Client()))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { c.Close() })
	return l, c, tracer
}

// stepTree lists the steps with their attributes, and the tasks and turns directly beneath them.
func (r *traceReceiver) stepTree() []string {
	var lines []string
	for _, s := range r.spans {
		line := s.GetName()
		if parent := r.spans[string(s.GetParentSpanId())]; strings.HasPrefix(line, "step ") {
			line += ":"
			for _, a := range s.GetAttributes() {
				value := a.GetValue().GetStringValue()
				if value == "" {
					value = fmt.Sprint(a.GetValue().GetIntValue())
				}
				line += fmt.Sprintf(" %s=%s", strings.TrimPrefix(a.GetKey(), "ringmaster."), value)
			}
			line += ", in " + r.spans[string(parent.GetParentSpanId())].GetName()
		} else if step := r.stepAbove(s); step != nil && (strings.HasPrefix(line, "task ") || strings.HasPrefix(line, "turn ")) {
			line = step.GetName() + " > " + line
		} else {
			continue
		}
		if s.GetStatus().GetCode() == otlp.Status_STATUS_CODE_ERROR {
			line += " (error)"
		}
		lines = append(lines, line)
	}
	slices.Sort(lines)
	return lines
}

// stepAbove returns the step that is the parent of a span, apart from steps of coordinators, or nil.
func (r *traceReceiver) stepAbove(s *otlp.Span) *otlp.Span {
	switch parent := r.spans[string(s.GetParentSpanId())]; {
	case parent.GetName() == "forward" || parent.GetName() == "queue":
		return r.stepAbove(parent)
	case strings.HasPrefix(parent.GetName(), "step "):
		return parent
	}
	return nil
}

// Each step is one span in the trace of the start, also if another node ends it in a turn that is
// not traced.
func TestTraceOfAWorkflow(t *testing.T) {
	testkit.Slow(t)
	inVirtualTime(t, testTraceOfAWorkflow)
}

func testTraceOfAWorkflow(t *testing.T) {
	traces := receiveTraces(t)
	l, traced, tracer := startTrips(t, 3, traces)
	untraced := l.Nodes()[0].Client()
	id := keyMasteredBy(t, l.Nodes()[1], "trip")
	in := wrapperspb.String(tripSecret)
	if _, err := trip.Start(within(t, patience), traced, id, in); err != nil {
		t.Fatal(err)
	}
	for info, err := range trip.Follow(within(t, patience), untraced, id) {
		if err != nil {
			t.Fatal(err)
		}
		if slices.ContainsFunc(info.GetWaiting(), func(s *runpb.Step) bool { return s.GetName() == "confirm" }) {
			break
		}
	}
	if err := l.Stop(within(t, patience), "n2"); err != nil {
		t.Fatal(err)
	}
	if _, err := tripConfirm.Call(within(t, patience), untraced, id, in); err != nil {
		t.Fatal(err)
	}
	if _, err := trip.Wait(within(t, patience), untraced, id); actors.RejectionOf(err).GetCode() != "full" {
		t.Fatalf("the run ended with %v, want the rejection", err)
	}
	timeline, err := trip.Timeline(within(t, patience), untraced, id)
	if err != nil {
		t.Fatal(err)
	}
	if err := l.Stop(within(t, patience), "n1", "n3"); err != nil {
		t.Fatal(err)
	}
	tracer.Close()

	want := []string{
		"step board > turn seats.Refuse",
		"step board: workflow=trip round=2 step.type=call step.status=failed step.target=seats.Refuse step.code=full, " +
			"in turn trip.Start (error)",
		"step confirm: workflow=trip round=2 step.type=signal step.status=done step.target=Confirm, in turn trip.Start",
		"step hold > turn seats.Hold",
		"step hold: workflow=trip round=2 step.type=call step.status=done step.target=seats.Hold, in turn trip.Start",
		"step lap > turn laps.Launch",
		"step lap: workflow=trip round=2 step.type=child step.status=done step.target=laps, in turn trip.Start",
		"step mark: workflow=laps round=1 step.type=commit step.status=done, in turn laps.Launch",
		"step nap: workflow=trip round=1 step.type=sleep step.status=done, in turn trip.Start",
		"step patience: workflow=trip round=2 step.type=sleep step.status=interrupted, in turn trip.Start",
		"step pay > task trip.Pay",
		"step pay > task trip.Pay (error)",
		"step pay: workflow=trip round=1 step.type=task step.status=done step.target=Pay step.attempts=2, in turn trip.Start",
		"step race: workflow=trip round=2 step.type=first step.status=done step.winner=confirm, in turn trip.Start",
		"step undo hold > turn seats.Hold",
		"step undo hold: workflow=trip round=2 step.type=call step.status=done " +
			"step.target=seats.Hold step.compensates=hold step.attempts=1, in turn trip.Start",
	}
	if diff := cmp.Diff(want, traces.stepTree()); diff != "" {
		t.Errorf("steps (-want +got):\n%s", diff)
	}
	if traces.repeated > 0 {
		t.Errorf("%d spans were exported again", traces.repeated)
	}
	byName := map[string]*otlp.Span{}
	for _, s := range traces.spans {
		byName[s.GetName()] = s
	}
	for _, s := range traces.spans {
		if !slices.Equal(s.GetTraceId(), byName["trip.Start"].GetTraceId()) || strings.Contains(s.String(), tripSecret) {
			t.Errorf("this span belongs to another trace, or has user data: %v", s)
		}
	}
	for _, step := range timeline.GetSteps() {
		s := byName["step "+step.GetName()]
		if int64(s.GetStartTimeUnixNano()) != step.GetStartTime().AsTime().UnixNano() ||
			int64(s.GetEndTimeUnixNano()) != step.GetEndTime().AsTime().UnixNano() {
			t.Errorf("the span %v does not have the times of its step %v", s, step)
		}
	}
	if node := traces.nodes[string(byName["step confirm"].GetSpanId())]; node == "n2" {
		t.Error("the step ended on the node that had started it")
	}
	if byName["turn trip.Wake"] != nil {
		t.Error("the run's timer is traced, so its retention would extend the trace by days")
	}
}

// A run that loops forever leaves its trace, and one whose start is not traced has no spans.
func TestTraceOfAWorkflowEnds(t *testing.T) {
	testkit.Slow(t)
	inVirtualTime(t, testTraceOfAWorkflowEnds)
}

func testTraceOfAWorkflowEnds(t *testing.T) {
	traces := receiveTraces(t)
	l, traced, tracer := startTrips(t, 1, traces)
	untraced := l.Nodes()[0].Client()
	const roundsTraced = 64
	if _, err := laps.Start(within(t, patience), traced, "traced", wrapperspb.Int32(roundsTraced+2)); err != nil {
		t.Fatal(err)
	}
	if _, err := laps.Execute(within(t, patience), untraced, "untraced", wrapperspb.Int32(2)); err != nil {
		t.Fatal(err)
	}
	if _, err := laps.Wait(within(t, patience), untraced, "traced"); err != nil {
		t.Fatal(err)
	}
	if err := l.Stop(within(t, patience), "n1"); err != nil {
		t.Fatal(err)
	}
	tracer.Close()
	if got := len(traces.stepTree()); got != roundsTraced {
		t.Errorf("got %d steps, want those of the first %d rounds", got, roundsTraced)
	}
}
