package actorstest_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/actorstest"
	"github.com/ringmaster/ringmaster/actors/workflow"
	pb "github.com/ringmaster/ringmaster/examples/counter/counterpb"
)

// endingT is a test that can be ended, and keeps its errors.
type endingT struct {
	testing.TB
	cleanups []func()
	errors   string
}

func (t *endingT) Cleanup(f func()) { t.cleanups = append(t.cleanups, f) }

func (t *endingT) Errorf(format string, args ...any) { t.errors += fmt.Sprintf(format, args...) }

func (t *endingT) end() string {
	for _, f := range t.cleanups {
		f()
	}
	return t.errors
}

// sink is a program whose work fails until it is repaired. Each public command starts one sort of work.
type sink struct {
	repaired bool
	taken    int
}

type amount = *pb.AddRequest

var sinkRun = workflow.New[amount, amount]("sinking")

func (s *sink) work() error {
	if !s.repaired {
		return errors.New("out of order")
	}
	s.taken++
	return nil
}

func (s *sink) behaviors() []*actors.Behavior {
	take := actors.NewInternalCommand[amount, amount]("sink", "Take")
	ignore := actors.NewInternalCommand[amount, amount]("sink", "Ignore")
	echo := actors.NewTask[amount, amount]("sink", "Echo")
	persist := actors.NewTask[amount, amount]("sink", "Persist")
	news := actors.NewTopic[amount]("news")
	starts := func(name string, start func(tx toyTx)) actors.Option {
		return actors.On(actors.NewCommand[amount, amount]("sink", name), func(tx toyTx, _ amount) (amount, error) {
			start(tx)
			return nil, nil
		})
	}
	return []*actors.Behavior{
		actors.Define("sink",
			actors.On(take, func(toyTx, amount) (amount, error) { return nil, s.work() }),
			actors.On(ignore, func(toyTx, amount) (amount, error) { return nil, nil }),
			actors.Do(echo, func(_ context.Context, m amount) (amount, error) { return m, nil }),
			actors.DoWith(persist, actors.TaskPolicy{MaxAttempts: actors.UnlimitedAttempts},
				func(context.Context, amount) (amount, error) { return nil, s.work() }),
			actors.Read(sinkIdle, func(actors.View[*pb.Counter], amount) (amount, error) { return nil, nil }),
			starts("Send", func(tx toyTx) { take.Send(tx, "a", nil) }),
			starts("Timer", func(tx toyTx) { take.Schedule(tx, nil, actors.In(time.Second)) }),
			starts("Result", func(tx toyTx) { echo.Go(tx, nil, take) }),
			starts("Task", func(tx toyTx) { persist.Go(tx, nil, ignore) }),
			starts("Subscribe", func(tx toyTx) { news.Subscribe(tx, take) }),
			starts("Message", func(tx toyTx) { news.Publish(tx, nil) }),
		),
		workflow.Define(sinkRun, func(*workflow.Run, amount) (amount, error) {
			if !s.repaired {
				panic("out of order")
			}
			s.taken = 1 // a replay runs this again
			return nil, nil
		}),
	}
}

var sinkIdle = actors.NewQuery[amount, amount]("sink", "Idle")

// passDay lets the World work by itself for a day.
func passDay(t *testing.T, w *actorstest.World) {
	ctx, cancel := context.WithCancel(t.Context())
	w.After(24*time.Hour, cancel)
	_, _ = sinkIdle.WaitUntil(ctx, w, "idle", nil, func(amount) bool { return false })
}

func TestWorkThatStillFailsFailsTheTest(t *testing.T) {
	for method, want := range map[string]string{
		"Send":    "the send sink/a -> sink/a Take",
		"Timer":   "the timer for Take of sink/a",
		"Result":  "the result of the task sink/a Echo",
		"Task":    "the task sink/a Persist has failed",
		"Message": "news -> sink/a Take",
		"Start":   "sinking/a is parked",
	} {
		for _, then := range []string{"nothing", "repair", "delete"} {
			t.Run(method+" and "+then, func(t *testing.T) {
				test, s := &endingT{TB: t}, &sink{}
				w := actorstest.New(test, s.behaviors()...)
				actor := actors.ActorID{Kind: "sink", Key: "a"}
				_, _ = w.Invoke(t.Context(), actors.Invocation{Actor: actor, Method: "Subscribe"})
				if method == "Start" {
					actor.Kind = "sinking"
				}
				if _, err := w.Invoke(t.Context(), actors.Invocation{Actor: actor, Method: method}); err != nil {
					t.Fatal(err)
				}
				passDay(t, w)
				switch then {
				case "repair":
					s.repaired = true
					passDay(t, w)
					if s.taken != 1 {
						t.Errorf("the repaired work took effect %d times", s.taken)
					}
				case "delete":
					_ = w.DeleteActor(t.Context(), actor)
				}
				got := test.end()
				if named := strings.Contains(got, want) && strings.Contains(got, "out of order"); then == "nothing" && !named {
					t.Errorf("the test ends with %q, want %q and the handler's error", got, want)
				} else if then != "nothing" && got != "" {
					t.Errorf("the test ends with %q", got)
				}
			})
		}
	}
}
