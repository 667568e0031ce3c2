package scenarios

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/internal/attempt"
	"github.com/ringmaster/ringmaster/messages"
)

type text = wrapperspb.StringValue

var charge = actors.NewTask[*text, *text]("order", "Charge")

func order(do func(context.Context, *text) (*text, error)) *actors.Behavior {
	return actors.Define("order", actors.Do(charge, do),
		actors.On(actors.NewCommand[*text, *text]("order", "Done"), func(_ *actors.Tx[*text], m *text) (*text, error) { return m, nil }))
}

// relayed returns the task of a node whose host runs fake. edit may change the file of the host.
func relayed(t *testing.T, fake func(context.Context, *text) (*text, error), edit func(string) string) *actors.WorkMethod {
	t.Helper()
	file := filepath.Join(t.TempDir(), "tasks")
	host, err := ListenForTasks(t.Context(), "127.0.0.1", file)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = host.Close() })
	host.Serve(func(ctx context.Context, a *attempt.Attempt) ([]byte, error) {
		return order(fake).Works()[0].Run(a.Into(ctx), a.Row.GetPayload())
	})
	if content, _ := os.ReadFile(file); edit != nil {
		_ = os.WriteFile(file, []byte(edit(string(content))), 0o600)
	}
	node := order(func(context.Context, *text) (*text, error) { return wrapperspb.String("own"), nil })
	if err := ForwardTasks(file, []*actors.Behavior{node}); err != nil {
		t.Fatal(err)
	}
	return node.Works()[0]
}

// run runs an attempt whose actor rejects the report "bad" and never answers the report "lost".
func run(ctx context.Context, task *actors.WorkMethod) (string, error) {
	encode := func(s string) []byte { b, _ := proto.Marshal(wrapperspb.String(s)); return b }
	a := &attempt.Attempt{
		ID: "id", Number: 3, Row: &messages.Work{
			Kind: "order", Key: "7", Name: "Charge", Label: "first", Payload: encode("request"),
			State: &messages.TaskState{Checkpoint: encode("half")},
		},
		Deliver: func(report []byte, done func(error)) {
			switch string(report) {
			case string(encode("bad")):
				done(actors.Reject("bad_report", "no"))
			case string(encode("lost")):
			default:
				done(nil)
			}
		},
	}
	result, err := task.Run(a.Into(attempt.WithTimeoutError(ctx)), a.Row.GetPayload())
	got := &text{}
	_ = proto.Unmarshal(result, got)
	return got.GetValue(), err
}

func TestFakeSeesItsAttempt(t *testing.T) {
	got, err := run(t.Context(), relayed(t, func(ctx context.Context, m *text) (*text, error) {
		before, after := &text{}, &text{}
		info := actors.RunningTask(ctx)
		_, _ = actors.LastReport(ctx, before)
		accepted := actors.Report(ctx, wrapperspb.String("most"))
		rejected := actors.Report(ctx, wrapperspb.String("bad"))
		_, _ = actors.LastReport(ctx, after)
		if info.Attempt != 3 {
			t.Errorf("attempt %d, want 3", info.Attempt)
		}
		seen := []string{
			m.GetValue(), info.ID, info.Actor.String(), info.Label, before.GetValue(),
			after.GetValue(), actors.RejectionOf(rejected).GetCode(),
		}
		return wrapperspb.String(strings.Join(seen, " ")), accepted
	}, nil))
	if want := "request id order/7 first half most bad_report"; got != want || err != nil {
		t.Errorf("got %q and %v, want %q", got, err, want)
	}
}

func TestErrorsKeepTheirMeaning(t *testing.T) {
	for _, want := range []error{errors.New("busy"), actors.Permanent(errors.New("closed")), actors.Reject("declined", "no funds")} {
		fake := func(context.Context, *text) (*text, error) { return nil, want }
		_, local := run(t.Context(), order(fake).Works()[0])
		if _, got := run(t.Context(), relayed(t, fake, nil)); *failureOf(got) != *failureOf(local) {
			t.Errorf("got %+v, want %+v", failureOf(got), failureOf(local))
		}
	}
}

func TestEndOfTheContextReachesTheFake(t *testing.T) {
	for cause, code := range map[error]string{
		errors.New("canceled by the actor"): attempt.CodeError, attempt.ErrTimeout: attempt.CodeTimeout,
	} {
		ctx, cancel := context.WithCancelCause(t.Context())
		defer cancel(nil)
		_, err := run(ctx, relayed(t, func(ctx context.Context, _ *text) (*text, error) {
			time.AfterFunc(0, func() { cancel(cause) })
			if actors.Report(context.WithoutCancel(ctx), wrapperspb.String("lost")) == nil {
				t.Error("a lost report succeeded")
			}
			return nil, context.Cause(ctx)
		}, nil))
		if got := failureOf(err); got.Code != code || !strings.Contains(got.Message, cause.Error()) {
			t.Errorf("got %+v, want %s: %v", got, code, cause)
		}
	}
}

func TestHostCanLeaveATaskToTheNode(t *testing.T) {
	if got, err := run(t.Context(), relayed(t, func(context.Context, *text) (*text, error) { return nil, ErrOwnTask }, nil)); got != "own" {
		t.Errorf("got %q and %v", got, err)
	}
}

func TestHostNeedsTheSecret(t *testing.T) {
	got, err := run(t.Context(), relayed(t, func(_ context.Context, m *text) (*text, error) { return m, nil }, strings.ToLower))
	if err == nil {
		t.Errorf("got %q with a wrong secret", got)
	}
}
