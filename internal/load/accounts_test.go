package load

import (
	"slices"
	"testing"
)

func TestTransfersReachAllAccountsWithinTheirTags(t *testing.T) {
	for _, a := range []Accounts{{Count: 2}, {Count: 7, Tags: 3}, {Count: 7, Tags: 1, Skew: 1}, {Count: 7, Tags: 2, Skew: 0.99}} {
		paid := make([]int, a.Count)
		received := make([]int, a.Count)
		for range 10_000 {
			from, to := a.Transfer()
			if from == to || (a.Tags > 0 && from%a.Tags != to%a.Tags) {
				t.Fatalf("%+v: %s pays %s", a, a.Key(from), a.Key(to))
			}
			paid[from]++
			received[to]++
		}
		if skewed := paid[0] > 2*paid[a.Count-1]; slices.Contains(received, 0) || skewed != (a.Skew > 0) {
			t.Errorf("%+v: the accounts made %v transfers, and got %v", a, paid, received)
		}
	}
}
