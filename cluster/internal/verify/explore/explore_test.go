package explore

import (
	"fmt"
	"hash/crc32"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/coverage"
	"github.com/ringmaster/ringmaster/examples/bank"
	"github.com/ringmaster/ringmaster/examples/checkout"
	"github.com/ringmaster/ringmaster/messages"
)

func seeded(cfg Config) *Explorer {
	cfg.Rand = rand.New(rand.NewPCG(1, 2))
	cfg.Actors, cfg.RequestsMax = 10, 400
	cfg.Coverage = coverage.New()
	return New(cfg)
}

func handle(e *Explorer, r Request) step {
	sent := &trial{method: e.kind(r.Actor.Kind).method(r.Method.Name), caller: r.Caller}
	return e.run(r.Actor, &e.actor(r.Actor).state, sent.input(e, r.Payload))
}

// generate makes requests, and commits their turns at once.
func generate(cfg Config, count int, visit func(Request, step)) {
	e := seeded(cfg)
	for i := range count {
		r, _ := e.Next(time.Unix(1767225600+int64(i), 0))
		s := handle(e, r)
		visit(r, s)
		turn := &messages.Turn{Buckets: s.Buckets, Sends: s.Sends, Timers: s.Timers}
		if s.Deleted {
			turn.State = &messages.StateChange{Change: &messages.StateChange_Deleted{Deleted: true}}
		} else if s.Changed {
			turn.State = &messages.StateChange{Change: &messages.StateChange_Whole{Whole: s.State}}
		}
		e.Committed(r.Actor, turn)
		e.Replied(r, s.Reply)
	}
}

// The checksum is that of the generator of release 0.5.0.
func TestSimpleRequestsStayTheSame(t *testing.T) {
	sum := crc32.NewIEEE()
	behaviors := []*actors.Behavior{bank.Behavior(), checkout.Behavior(checkout.UpTo(500)), checkout.Inventory()}
	generate(Config{Behaviors: behaviors, Simple: true}, 1000, func(r Request, _ step) {
		fmt.Fprintln(sum, r.Actor, r.Method, r.Payload)
	})
	const want = 550700168
	if got := sum.Sum32(); got != want {
		t.Errorf("got the checksum %d, want %d", got, want)
	}
}
