package master

import (
	"strconv"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/examples/counter/counterpb"
)

func TestTimersAndBucketWritesCountForTheirActor(t *testing.T) {
	const size, fit = 50 << 10, 4
	type tx = *actors.Tx[*counterpb.Counter]
	large := wrapperspb.String(strings.Repeat("x", size))
	for name, keep := range map[string]func(tx){
		"timer":  func(tx tx) { move.Schedule(tx, large, actors.In(time.Hour)) },
		"bucket": func(tx tx) { actors.NewBucket[*wrapperspb.StringValue]("texts").Put(tx, "text", large) },
	} {
		f := newFixture(t, shared.Limits{ActivationBytes: fit * size})
		f.env.Cfg.Behaviors["counter"] = actors.Define("counter", actors.On(move, moveTo),
			actors.On(add, func(tx tx, _ *counterpb.AddRequest) (*counterpb.Count, error) {
				keep(tx)
				return &counterpb.Count{}, nil
			}))
		for key := range 3 * fit {
			if got := f.call(command(strconv.Itoa(key), "Add", 1, 0)); got.value() != 0 {
				t.Fatalf("%s: got %v", name, got.Reply)
			}
		}
		if active := f.active.pool.Len(); active > fit {
			t.Errorf("%s: %d actors are active, want at most %d", name, active, fit)
		}
	}
}
