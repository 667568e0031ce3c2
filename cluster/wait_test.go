package cluster

import (
	"context"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/internal/dev/testkit"
	"github.com/ringmaster/ringmaster/internal/sched"
)

// within returns a context that ends when the test should have ended long ago.
func within(t testing.TB, d time.Duration) context.Context {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), d)
	t.Cleanup(cancel)
	return ctx
}

// waitFor waits until a condition is true.
var waitFor = testkit.Poll{Every: 20 * time.Millisecond, Within: 3 * patience}.Until

// patience limits how long a test waits for an event.
const patience = 20 * time.Second

func await[T any](t testing.TB, what string, c <-chan T) T {
	t.Helper()
	select {
	case v := <-c:
		return v
	case <-time.After(patience):
		t.Fatalf("%s: nothing happened within %v", what, patience)
		panic("not reached")
	}
}

// nextCall reports whether a load continues. In virtual time it pauses first: no lack of processors limits a load there, so
// each second that a test waits would cost a thousand calls.
func nextCall(ctx context.Context) bool {
	if sched.VirtualNetwork() != nil {
		return sched.Sleep(ctx, 10*time.Millisecond) == nil
	}
	return ctx.Err() == nil
}
