package memory

import (
	"context"
	"os"
	"runtime"
	"runtime/debug"
	"runtime/metrics"
	"testing"
	"time"
)

// Collections become more frequent with a large live heap, and rarer when it shrinks.
func TestGCFollowsTheHeap(t *testing.T) {
	if os.Getenv("GOGC") != "" {
		t.Skip("GOGC is set")
	}
	defer debug.SetGCPercent(100)
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	TuneGC(ctx)
	percent := []metrics.Sample{{Name: "/gc/gogc:percent"}}
	await := func(want uint64) {
		t.Helper()
		for began := time.Now(); ; runtime.GC() {
			metrics.Read(percent)
			got := percent[0].Value.Uint64()
			if got == want {
				return
			}
			if time.Since(began) > 10*time.Second {
				t.Fatalf("GOGC is %d, want %d", got, want)
			}
		}
	}
	await(400)
	alive := make([]byte, 1<<30)
	await(50)
	runtime.KeepAlive(alive)
	await(400)
}

// Collections are rare with a small heap. The garbage stays within its limit unless the
// live heap is so large that collections would take all the time.
func TestGCPercent(t *testing.T) {
	for live, want := range map[uint64]int{
		0: 400, 10 << 20: 400, 48 << 20: 400, 96 << 20: 200, 192 << 20: 100, 700 << 20: 50, 10 << 30: 50,
	} {
		if got := gcPercentFor(live); got != want {
			t.Errorf("with %d MiB alive: %d, want %d", live>>20, got, want)
		}
	}
}

func TestGCPercentFallsWithOpenStreams(t *testing.T) {
	for followers, want := range map[int]int{0: 400, 2400: 400, 3750: 220, 5000: 50, 50_000: 50} {
		if got := gcPercentWith(followers); got != want {
			t.Errorf("with %d live queries: %d, want %d", followers, got, want)
		}
	}
}
