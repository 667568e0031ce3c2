package workflow_test

import (
	"bytes"
	"context"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/actorstest"
	"github.com/ringmaster/ringmaster/actors/workflow"
	"github.com/ringmaster/ringmaster/internal/rundebug"
)

func (f *fixture) save() []byte {
	f.t.Helper()
	var file bytes.Buffer
	if err := flow.Save(f.t.Context(), f, top.Key, &file); err != nil {
		f.t.Fatal(err)
	}
	return file.Bytes()
}

// wantReplay replays the run with a function, and checks the verdict and that nothing had an effect.
func (f *fixture) wantReplay(run function, want string) {
	f.t.Helper()
	effects := slices.Clone(f.effects)
	report, err := rundebug.Replay(bytes.NewReader(f.save()), []*actors.Behavior{f.define(run)}, slog.New(slog.DiscardHandler))
	if err != nil {
		f.t.Fatal(err)
	}
	if got := rundebug.Verdict(report); got != want {
		f.t.Errorf("the verdict is %q, want %q; parked: %v", got, want, report.GetParked())
	}
	f.wantEffects(effects...)
}

// followedBy returns a function that runs first, ignores its end, and runs second.
func followedBy(first, second function) function {
	return func(r *workflow.Run, in Text) (Text, error) {
		_, _ = first(r, in)
		return second(r, in)
	}
}

// bulky returns a function whose steps and items fill several pages, and that then runs the task "last".
func bulky(r *workflow.Run, _ Text) (Text, error) {
	large := say(strings.Repeat("x", 100<<10))
	size := 0
	for i := range 5 {
		out, _ := workflow.Task(r, fmt.Sprint("large ", i), job, large).Get()
		size += len(out.GetValue())
	}
	results, _ := workflow.Map(r, "map", job, slices.Repeat([]Text{large}, 8))
	for _, out := range results {
		size += len(out.GetValue())
	}
	_, err := task(r, "last").Get()
	return say(fmt.Sprint(size)), err
}

func TestReplaySaysHowFarTheFunctionGets(t *testing.T) {
	other := func(*workflow.Run, Text) (Text, error) { return say("other"), nil }
	f := started(t, tasks("a", "b"))
	f.run("a")
	f.wantReplay(tasks("a", "b"), `the function waits at step "b"`)
	f.wantEnd("b!", "a", "b")
	f.wantReplay(tasks("a", "b"), "the function returns a result, the same as recorded")
	f.wantReplay(followedBy(tasks("a", "b"), other), "the function returns a result that differs from the recorded one")
	f.wantReplay(tasks("a", "b", "c"), `the function would start the new step "c"`)
	f.wantReplay(tasks("a", "c"), `the run would be parked at step "b" (mismatch)`)
	f.wantReplay(followedBy(tasks("a", "b"), flow.Continue), "the function would start a new round")

	f = started(t, tasks("a", "b"))
	f.run("a")
	f.Fail(f.Tasks()[0], actors.Reject("declined", "no"))
	f.wantStatus(workflow.StatusCompensating)
	f.wantReplay(tasks("a", "b"), "the function returns an error, the same as recorded")
	f.wantReplay(followedBy(tasks("a", "b"), other), "the function returns a result, unlike the recorded run")

	f = started(t, tasks("a", "b"))
	f.cancel()
	f.wantEnd(endCanceled, "undo a")
	f.wantReplay(tasks("a", "b"), `the function waits at step "a"`)
}

func TestReplayRepeatsAPanicAfterInputsThatNoStepHasTaken(t *testing.T) {
	waits := func(r *workflow.Run, _ Text) (Text, error) {
		r.Sleep("nap", time.Minute)
		m, _ := ping.Receive(r, "ping", 0)
		r.Logger().Debug("received", "text", m.GetValue())
		return m, nil
	}
	panics := followedBy(waits, func(*workflow.Run, Text) (Text, error) { panic("oops") })
	f := started(t, panics)
	f.signal(ping, "hello")
	f.Advance(time.Minute)
	f.wantParked("panic", "ping", "oops")

	var log strings.Builder
	logger := slog.New(slog.NewTextHandler(&log, &slog.HandlerOptions{Level: slog.LevelDebug}))
	report, err := rundebug.Replay(bytes.NewReader(f.save()), []*actors.Behavior{f.define(panics)}, logger)
	if err != nil || !strings.Contains(report.GetParked().GetStack(), "debug_test.go") || !strings.Contains(log.String(), "text=hello") {
		t.Errorf("got %v, %v, and the log %q; want a stack and the function's line", report, err, log.String())
	}

	file := filepath.Join(t.TempDir(), "top.run")
	if err := os.WriteFile(file, f.save(), 0o600); err != nil {
		t.Fatal(err)
	}
	if report := actorstest.Replay(t, f.define(waits), file); report.GetOutcome() != rundebug.NewStep {
		t.Errorf("the fixed function gets to %v", report)
	}
	failing := &fatalT{TB: t}
	func() {
		defer func() { _ = recover() }()
		actorstest.Replay(failing, f.define(panics), file)
	}()
	if !strings.Contains(failing.message, "the function panicked: oops") {
		t.Errorf("the test failed with %q, want the panic", failing.message)
	}
}

// fatalT records the message of Fatalf, and panics.
type fatalT struct {
	testing.TB
	message string
}

func (t *fatalT) Fatalf(format string, args ...any) {
	t.message = fmt.Sprintf(format, args...)
	panic(t.message)
}

func TestSavedRunsOfManyPages(t *testing.T) {
	f := started(t, bulky)
	_, _ = flow.Wait(t.Context(), f, top.Key)
	f.wantReplay(bulky, "the function returns a result, the same as recorded")

	file := f.save()
	flipped := slices.Clone(file)
	flipped[len(file)-9] ^= 1
	for want, bad := range map[string][]byte{
		"is empty":           nil,
		"is truncated":       file[:len(file)-1],
		"checksum":           flipped,
		"is not a saved run": []byte(`{"info":{}}`),
		"newer format":       bytes.Replace(file, []byte("format 1"), []byte("format 2"), 1),
		"line endings":       bytes.ReplaceAll(file, []byte("\n"), []byte("\r\n")),
		`workflow "flow"`:    file,
	} {
		if _, err := rundebug.Replay(bytes.NewReader(bad), []*actors.Behavior{f.ledger()}, nil); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("got %v, want an error with %q", err, want)
		}
	}
}

// clientFunc is a client that a function implements.
type clientFunc func(context.Context, actors.Invocation) ([]byte, error)

func (c clientFunc) Invoke(ctx context.Context, inv actors.Invocation) ([]byte, error) {
	return c(ctx, inv)
}

func TestSaveNoticesANewRound(t *testing.T) {
	f := started(t, followedBy(bulky, func(r *workflow.Run, in Text) (Text, error) {
		ping.Receive(r, "ping", 0)
		return flow.Continue(r, in)
	}))
	for len(f.Tasks())+len(f.Sent()) > 0 {
		f.RunTasks()
		f.Settle()
	}
	err := flow.Save(t.Context(), clientFunc(func(ctx context.Context, inv actors.Invocation) ([]byte, error) {
		if len(inv.Payload) > 0 {
			f.signal(ping, "next")
		}
		return f.Invoke(ctx, inv)
	}), top.Key, &bytes.Buffer{})
	if !strings.Contains(fmt.Sprint(err), "new round") {
		t.Errorf("got %v, want an error about the new round", err)
	}
}

func TestEndUsersCannotSaveOrFork(t *testing.T) {
	f := started(t, tasks("a"))
	user := f.As(actors.Caller{Name: "ann", EndUser: true})
	_, forkErr := flow.Fork(t.Context(), user, top.Key, "copy", "a")
	_, startErr := rundebug.StartFork(top.Kind).Call(t.Context(), user, "copy", nil)
	for _, err := range []error{flow.Save(t.Context(), user, top.Key, &bytes.Buffer{}), forkErr, startErr} {
		wantRejection(t, err, workflow.CodeOperatorsOnly, "end users")
	}
}
