package master

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
)

// Counters stay exact in any order of turns, passivations and writes of rows.
func TestActorsReturnWithTheirNewestState(t *testing.T) {
	for seed := range uint64(100) {
		f := newFixture(t, shared.Limits{Activations: 2})
		rng := rand.New(rand.NewPCG(seed, 1))
		want := map[string]int64{}
		for range 1 + rng.IntN(40) {
			if rng.IntN(5) == 0 {
				f.flush()
				continue
			}
			key := fmt.Sprint("k", rng.IntN(4))
			want[key]++
			if f.call(command(key, "Add", 1, 0)).value() != want[key] {
				t.Fatalf("seed %d: %s is not %d", seed, key, want[key])
			}
		}
		f.flush()
		if unwritten := &f.active.unwritten; len(unwritten.byActor)+len(unwritten.changed) > 0 {
			t.Fatalf("seed %d: %d rows and %d activations remain after the write", seed, len(unwritten.byActor), len(unwritten.changed))
		}
		for key, value := range want {
			if got := f.call(getOf(key)); got.value() != value {
				t.Fatalf("seed %d: %s is %v, want %d", seed, key, got, value)
			}
		}
	}
}
