package memory

import (
	"context"
	"runtime"
	"runtime/debug"
	"testing"
)

// tuned returns the context of a tuner that adjusts only when the test says so.
func tuned(t *testing.T) (context.Context, *tuner) {
	t.Helper()
	t.Setenv("GOGC", "100")
	before := debug.SetMemoryLimit(-1)
	t.Cleanup(func() {
		debug.SetMemoryLimit(before)
		Enforced.Store(0)
	})
	runtime.GC()
	tu := &tuner{}
	return context.WithValue(t.Context(), tunerKey{}, tu), tu
}

var smallest = Request{Budget: Min}.Plan()

func TestBudgetLimitsTheHeapButLeavesHeadroom(t *testing.T) {
	t.Setenv("GOMEMLIMIT", "")
	ctx, tu := tuned(t)
	EnforceBudget(ctx, smallest)
	if limit := debug.SetMemoryLimit(-1); limit >= Min {
		t.Errorf("the limit is %d", limit)
	}
	alive := make([]byte, 2*Min)
	runtime.GC()
	tu.adjust()
	if limit := debug.SetMemoryLimit(-1); limit < int64(len(alive)+len(alive)/10) || Enforced.Load() >= Min {
		t.Errorf("with %d bytes alive, the limit is %d, and the node is told %d", len(alive), limit, Enforced.Load())
	}
	runtime.KeepAlive(alive)
}

func TestOthersKeepTheirLimit(t *testing.T) {
	t.Setenv("GOMEMLIMIT", "")
	ctx, _ := tuned(t)
	const own = 3 << 30
	debug.SetMemoryLimit(own)
	EnforceBudget(t.Context(), smallest)
	if limit := debug.SetMemoryLimit(-1); limit != own || Enforced.Load() != 0 {
		t.Errorf("a program with its own main got the limit %d", limit)
	}
	t.Setenv("GOMEMLIMIT", "3GiB")
	EnforceBudget(ctx, smallest)
	if limit := debug.SetMemoryLimit(-1); limit != own {
		t.Errorf("GOMEMLIMIT was replaced by %d", limit)
	}
}
