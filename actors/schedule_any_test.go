package actors_test

import (
	"testing"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/anypb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/internal/dev/testkit"
	"github.com/ringmaster/ringmaster/internal/protocol"
)

func TestProcessesAgreeOnScheduleWithAny(t *testing.T) {
	tick := actors.NewCommand[*anypb.Any, *anypb.Any]("report", "Tick")
	digest := func(keys ...string) uint64 {
		b := actors.Define("report", actors.Schedule(tick, "daily", testkit.PackedMap(keys...), actors.Every(time.Hour)),
			actors.On(tick, func(*actors.Tx[*anypb.Any], *anypb.Any) (*anypb.Any, error) { return nil, nil }))
		return protocol.DeclaredSchedules([]*actors.Behavior{b})[0].GetDigest()
	}
	if digest("a", "b") != digest("b", "a") || digest("a", "b") == digest("a", "c") {
		t.Error("the digest of a schedule does not go by the content of its message")
	}
}

func TestTimerWithTheSameAnyIsNotSetAgain(t *testing.T) {
	tick := actors.NewCommand[*anypb.Any, *anypb.Any]("report", "Tick")
	b := actors.Define("report", actors.On(tick, func(tx *actors.Tx[*anypb.Any], m *anypb.Any) (*anypb.Any, error) {
		tick.Schedule(tx, m, actors.Cron("0 * * * *", "UTC"), actors.Named("hourly"))
		return nil, nil
	}))
	a, err := b.Activate(actors.ActorID{Kind: "report", Key: "a"}, actors.Stored{}, nil)
	if err != nil {
		t.Fatal(err)
	}
	for _, step := range []struct {
		keys    []string
		changes int
	}{{[]string{"a", "b"}, 1}, {[]string{"b", "a"}, 0}, {[]string{"c", "a"}, 1}} {
		payload, _ := proto.Marshal(testkit.PackedMap(step.keys...))
		method, _ := b.Method("Tick")
		effects, err := a.Command(actors.Input{Method: method, Payload: payload, Now: time.Unix(1000, 0)})
		if err != nil || len(effects.Timers) != step.changes {
			t.Errorf("%v: got %v, %v, want %d changes", step.keys, effects.Timers, err, step.changes)
		}
	}
}
