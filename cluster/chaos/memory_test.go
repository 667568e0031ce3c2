package chaos

import (
	"math/rand/v2"
	"runtime"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ringmaster/ringmaster/internal/dev/testkit"
)

// Memory does not grow with the number of calls. The simulated cluster of the test keeps
// the actors' states, up to 80 bytes per call; a history would need 400 bytes or more.
func TestMemoryDoesNotGrow(t *testing.T) {
	testkit.Slow(t)
	for _, name := range possibleWorkloads(Config{Target: nowhere{}, Behaviors: behaviors()}) {
		t.Run(name, func(t *testing.T) { synctest.Test(t, func(t *testing.T) { checkMemory(t, name) }) })
	}
}

func checkMemory(t *testing.T, name string) {
	const part, perCallMost = 4000, 150
	cfg, err := Config{Target: nowhere{}, Behaviors: behaviors(), Duration: time.Second, Actors: 3, OpsPerActor: 60}.withDefaults()
	if err != nil {
		t.Fatal(err)
	}
	j := newVerifier(cfg.Behaviors, func(_, text string) { t.Error(text) })
	defer j.end()
	w, err := (&bench{cfg: cfg, verifier: j, run: "t", pause: func(time.Duration) {}}).workload(name)
	if err != nil {
		t.Fatal(err)
	}
	rec := &recorder{zero: time.Now(), timeline: newTimeline()}
	world := newLiar(t, "")
	c := &caller{rec: rec, client: world, index: 1, timeout: time.Second}
	if begins, ok := w.(preparer); ok {
		if err := begins.begin(c, time.Now().Add(time.Second)); err != nil {
			t.Fatal(err)
		}
	}
	rng := rand.New(rand.NewPCG(7, 7))
	work := func(calls int) uint64 {
		for range calls {
			w.step(c, rng)
		}
		// Histories that wait for their check would count as kept. These empty ones push them through.
		for range cap(j.queue) + 1 {
			j.queue <- &subject{}
		}
		var held runtime.MemStats
		runtime.GC()
		runtime.GC()
		runtime.ReadMemStats(&held)
		runtime.KeepAlive([]any{w, j, c, world})
		return held.HeapAlloc
	}
	first := work(part)
	grown := int64(work(4*part)) - int64(first)
	t.Logf("after %d calls %d KB are held, after %d more %d KB more", part, first>>10, 4*part, grown>>10)
	if grown > 4*part*perCallMost {
		t.Errorf("%d bytes for each call are kept", grown/(4*part))
	}
}
