package protocol

import (
	"slices"
	"testing"
)

func TestUsersThatNeverReleaseLeaveRoom(t *testing.T) {
	for limit, want := range map[int][]int{
		1:   {1, 0},
		4:   {3, 1, 0},
		256: {192, 21, 14, 10, 3, 1, 1, 1, 1, 1, 1, 1},
	} {
		got := make([]int, len(want))
		total := 0
		for user := range got {
			for WithinFairShare(got[user], total, limit) {
				got[user]++
				total++
			}
		}
		if !slices.Equal(got, want) {
			t.Errorf("limit %d: the users got %v, want %v", limit, got, want)
		}
	}
}
