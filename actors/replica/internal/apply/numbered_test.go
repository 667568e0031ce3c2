package apply

import (
	"maps"
	"math/rand/v2"
	"testing"
)

func TestNumberedBehavesLikeAMap(t *testing.T) {
	for _, numbers := range []uint64{3, 3 * nearNumbers} {
		compareNumberedWithAMap(t, numbers)
	}
}

func compareNumberedWithAMap(t *testing.T, numbers uint64) {
	t.Helper()
	rng := rand.New(rand.NewPCG(1, 1))
	var got Numbered[int]
	want := map[uint64]*int{}
	for step := range 5000 {
		number := rng.Uint64N(numbers)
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
		left := rng.IntN(got.Count + 1)
		for range got.All { // the runtime panics if it continues after the break
			if left == 0 {
				break
			}
			left--
		}
	}
}
