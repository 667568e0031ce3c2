package machine

import (
	"slices"
	"sync"
	"testing"
)

func TestPortBlocksAreExclusive(t *testing.T) {
	const blocks = 24
	given := make(chan int, blocks)
	var claiming sync.WaitGroup
	for range blocks {
		claiming.Go(func() {
			first, release, err := ClaimPorts(t.Context())
			if err != nil {
				t.Error(err)
				return
			}
			t.Cleanup(release)
			given <- first
		})
	}
	claiming.Wait()
	close(given)
	var got []int
	for first := range given {
		got = append(got, first)
	}
	slices.Sort(got)
	for i := range max(len(got)-1, 0) {
		if got[i]+step > got[i+1] {
			t.Errorf("the blocks from %d and from %d overlap", got[i], got[i+1])
		}
	}
}
