package actors_test

import (
	"testing"
	"time"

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
