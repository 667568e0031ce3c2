package node

import (
	"maps"
	"sync/atomic"
	"testing"

	"github.com/asynkron/protoactor-go/actor"
)

func TestCoordinatorsSurviveALargerRing(t *testing.T) {
	c := &coordinators{pids: &atomic.Pointer[coordinatorPIDs]{}}
	c.pids.Store(&coordinatorPIDs{})
	c.grow(2)
	want := map[uint64]*actor.PID{0: actor.NewPID("a", "first"), 1: actor.NewPID("a", "second")}
	for p, pid := range want {
		(*c.pids.Load())[p].Store(pid)
	}
	c.grow(4)
	c.grow(1)
	if got := maps.Collect(c.spawned); !maps.Equal(got, want) || c.count() != 2 || len(*c.pids.Load()) != 4 {
		t.Errorf("the coordinators are %v, want %v", got, want)
	}
	if pids := c.pids.Load(); pids.of(3) != nil || pids.of(4) != nil {
		t.Error("an unused or unknown partition has a coordinator")
	}
	for range c.spawned {
		break // the runtime panics if it continues
	}
}
