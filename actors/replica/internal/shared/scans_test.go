package shared

import (
	"slices"
	"testing"
)

func TestBusyGroupStarvesNoOtherOfScans(t *testing.T) {
	node := &Node{}
	groups := []*Env{{Node: node, Woken: true}, {Node: node, Woken: true}, {Node: node, Woken: true}}
	var served []int
	for range 3 {
		for i, e := range groups {
			for e.MayScan() {
				e.Scanned(passScanRows)
				served = append(served, i)
			}
		}
		node.Scans.PassEnded()
	}
	if want := []int{0, 0, 1, 0, 2}; !slices.Equal(served, want) {
		t.Errorf("got %v, want %v", served, want)
	}
}
