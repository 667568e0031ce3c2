package apply

import (
	"maps"
	"math/rand/v2"
	"testing"
)

func TestNumberedBehavesLikeAMap(t *testing.T) {
	rng := rand.New(rand.NewPCG(1, 1))
	var got Numbered[int]
	want := map[uint64]*int{}
	for step := range 5000 {
		number := rng.Uint64N(3 * nearNumbers)
		if got.Get(number) != want[number] {
			t.Fatalf("step %d: Get(%d) returns the wrong value", step, number)
		}
		if want[number] == nil && rng.IntN(2) == 0 {
			want[number] = new(step)
			got.Add(number, want[number])
		} else {
			if got.Remove(number) != want[number] {
				t.Fatalf("step %d: Remove(%d) returns the wrong value", step, number)
			}
			delete(want, number)
		}
		if all := maps.Collect(got.All); got.Count != len(want) || !maps.Equal(all, want) {
			t.Fatalf("step %d: count %d with %v, want %v", step, got.Count, all, want)
		}
	}
}
