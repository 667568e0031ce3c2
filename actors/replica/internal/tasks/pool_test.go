package tasks

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/internal/call"
	"github.com/ringmaster/ringmaster/internal/attempt"
	"github.com/ringmaster/ringmaster/messages"
)

// pollFromB polls an attempt as a master on node B, and returns the answers.
func (f *fixture) pollFromB(r *run, term, received uint64) (events []uint64) {
	f.remote = nil
	f.Pool.Receive(&messages.AttemptPoll{Attempt: r.id, NodeId: "B", Term: term, Received: received})
	for _, m := range f.remote {
		events = append(events, m.(*messages.AttemptStatus).GetEvent().GetSequence())
	}
	return events
}

func TestAttemptAnswersItsNewestMaster(t *testing.T) {
	f := newFixture(t, actors.TaskPolicy{}, nil)
	f.startJobs("a")
	r := f.firstRun()
	f.pollFromB(r, 3, 0)
	f.Close()
	var errs []error
	report := func() {
		r.attempt.Deliver(nil, func(err error) { errs = append(errs, err) })
		f.settle()
	}
	for range reportsMax + 1 {
		report()
	}
	f.expect("messages, refused reports", "2,1,true", len(f.remote), len(errs), errors.Is(errs[0], errTooManyReports))
	f.expect("old term, lost event, received event", "[],[1],[0]", f.pollFromB(r, 2, 0), f.pollFromB(r, 3, 0), f.pollFromB(r, 3, 1))
	f.finish(nil)
	report()
	f.expect("late report, state", "true,[a:finishing]", strings.Contains(errs[1].Error(), "has returned"), f.listed(everything))
	f.Pool.Stop()
	report()
	gone := f.remote[1].(*messages.AttemptStatus).GetGone()
	f.expect("after a stop", "67,context canceled,true,[succeeded],0", len(errs), errs[66], gone, f.outcomes, f.Pool.Room(f.job, 0, 1))
}

func TestAttemptsAreInterruptedAtTheirLimits(t *testing.T) {
	for name, c := range map[string]struct {
		begin, eachSecond func(*fixture)
		after             int
		cause             error
	}{
		"no master":    {(*fixture).Close, (*fixture).settle, 10, errOrphaned},
		"other master": {(*fixture).Close, func(f *fixture) { f.pollFromB(f.firstRun(), 2, 0) }, 20, errHandover},
		"next term":    {(*fixture).elect, (*fixture).settle, 30, nil},
		"node stops":   {(*fixture).settle, func(f *fixture) { f.Pool.Finish(func() {}) }, 20, errHandover},
		"no handover":  {func(f *fixture) { f.cfg.TaskHandover = -1 }, (*fixture).Close, 1, errMoved},
		"result refused": {
			func(f *fixture) { f.refusal = &messages.Reply{}; f.finish(nil); f.Pool.Finish(func() {}) }, (*fixture).settle, 10, errShutdown,
		},
	} {
		f := newFixture(t, actors.TaskPolicy{}, nil)
		f.cfg.TaskHandover = 20 * time.Second
		f.startJobs("a")
		r := f.firstRun()
		c.begin(f)
		seconds := 0
		for ; r.ctx.Err() == nil && seconds < 30; seconds++ {
			c.eachSecond(f)
			f.pass(time.Second)
		}
		f.expect(name, fmt.Sprint(c.after, ",", c.cause), seconds, context.Cause(r.ctx))
	}
}

func TestStoppingNodeAwaitsAnUncommittedStart(t *testing.T) {
	f := newFixture(t, actors.TaskPolicy{}, nil)
	turn := startOf("a")
	f.Record(f.pt, turn, nil, nil)
	finished := 0
	f.Pool.Finish(func() { finished++ })
	f.commit(turn)
	f.pass(time.Second)
	f.expect("while it runs", "0,false", finished, f.Pool.Idle())
	f.finish(nil)
	f.expectNothingLeft()
	f.Pool.Finish(func() { finished++ })
	f.expect("afterwards", "2", finished)
}

func TestEndAwaitsAnOverdueFunctionUpToALimit(t *testing.T) {
	for _, stopped := range []bool{false, true} {
		policy := actors.TaskPolicy{Timeout: time.Second}
		if stopped {
			policy.MaxAttempts, policy.Backoff = 2, time.Hour
		}
		f := newFixture(t, policy, nil)
		f.startJobs("a", "b")
		f.pass(time.Second / 2)
		f.expect("before the timeout", "<nil>", f.firstRun().ctx.Err())
		f.pass(time.Second / 2)
		f.expect("at the timeout", "context deadline exceeded,[]", f.firstRun().ctx.Err(), f.outcomes)
		f.pass(timeoutGrace)
		if stopped {
			f.stopJob("a")
			f.stopJob("b")
		}
		stuck := call.TaskQuery{State: call.TaskStuck}
		f.expect("stuck", "[],[],[a:stuck b:stuck],1", f.listed(stuck), f.pass(2*time.Second), f.listed(stuck), f.logged("not returned"))
		f.expect("one returns", "[],[a:failed]", f.finish(nil), f.pass(time.Second))
		f.expect("the other does not", "[],[b:failed],[]", f.pass(56*time.Second), f.pass(2*time.Second), f.finish(nil))
		f.expect("outcomes", "timed_out/timed_out", strings.Join(f.outcomes, "/"))
		f.expectNothingLeft()
	}
}

func TestStoppedAttemptKeepsItsOwnOutcome(t *testing.T) {
	f := newFixture(t, actors.TaskPolicy{Timeout: time.Second, MaxAttempts: 9}, nil)
	for _, key := range []string{"a", "b", "c"} {
		f.startJobs(key)
		f.stopJob(key)
	}
	f.Pool.Each(func(t call.Task) { f.expect("stopping", "true", t.Stopping) })
	f.pass(5 * time.Second)
	f.expect("steps", "[a:done],[b:failed],[c:failed]", f.finish(nil), f.finish(context.Canceled), f.finish(errJob))
	f.expect("outcomes, warnings", "[succeeded canceled failed],1", f.outcomes, f.logged("task failed"))
}

func TestStalledTasksNameTheirObstacle(t *testing.T) {
	for want, limit := range map[string]func(*fixture){
		"Concurrency of 1 is in use (attempts: 1 waiting for actors or workflows)": func(f *fixture) {
			f.job.Policy.Concurrency = 1
			attempt.Await(f.firstRun().attempt.Into(t.Context()))
		},
		"--tasks-max 1 is in use (attempts: 1 stuck)": func(f *fixture) { f.Pool.limit = 1; f.cancelJob("a") },
		"(--memory) is in use (attempts: 1 running)":  func(f *fixture) { f.Pool.bytesMax = 1 },
	} {
		f := newFixture(t, actors.TaskPolicy{}, nil)
		f.startJobs("a")
		limit(f)
		f.startJobs("b", "c")
		f.pass(stalledAfter)
		f.expect("before the limit", "[]", f.Pool.Stalled())
		f.pass(time.Second)
		reason := f.Pool.Stalled()[0].Reason
		f.expect(reason, "true,1", strings.HasSuffix(reason, want), f.logged("tasks are stalled"))
		f.finish(nil)
		f.pass(time.Second)
		f.expect("after a start", "[]", f.Pool.Stalled())
		f.cancelJob("c")
		f.pass(2 * stalledAfter)
		f.expect("without waiting tasks", "[]", f.Pool.Stalled())
	}
}

func TestPanicsAreLoggedOnceAMinute(t *testing.T) {
	f := newFixture(t, actors.TaskPolicy{}, nil)
	f.startJobs("a", "b", "c", "d")
	logged := func(stack []byte) int {
		f.finish(&attempt.Error{Err: errJob, Stack: stack})
		f.pass(logInterval / 2)
		return f.logged("task panicked")
	}
	stack := []byte("stack")
	f.expect("lines", "0,1,1,2", logged(nil), logged(stack), logged(stack), logged(stack))
}

// tracer is its own only span, and records the calls.
type tracer struct {
	actors.TraceSpan
	calls []string
}

func (s *tracer) StartSpan(*messages.TraceContext, actors.SpanKind, string, ...any) actors.TraceSpan {
	return s
}
func (s *tracer) Context() *messages.TraceContext { return &messages.TraceContext{} }
func (s *tracer) Fail(reason string)              { s.calls = append(s.calls, reason) }
func (s *tracer) End()                            { s.calls = append(s.calls, "end") }

func (s *tracer) Set(key string, value any) {
	if key == "attempt" {
		s.calls = append(s.calls, fmt.Sprint(key, value))
	}
}

func (s *tracer) Into(ctx context.Context) context.Context {
	s.calls = append(s.calls, "begin")
	return ctx
}

func TestEachAttemptHasASpan(t *testing.T) {
	f := newFixture(t, actors.TaskPolicy{MaxAttempts: 2}, nil)
	spans := &tracer{}
	f.cfg.Tracer = spans
	turn := startOf("a")
	turn.Works[0].Trace = &messages.TraceContext{Sampled: true}
	f.play(turn, nil, nil)
	f.finish(errJob)
	f.pass(time.Second)
	f.expect("events continue the trace", "true", f.firstRun().trace != nil)
	f.finish(nil)
	f.expect("calls", "[begin failed end attempt2 begin end]", spans.calls)
}
