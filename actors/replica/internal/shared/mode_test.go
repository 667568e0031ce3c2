package shared

import "testing"

func TestReasonsAddUp(t *testing.T) {
	m := NewMode(func() bool { return true })
	if m.Allows(ActivityServe) || !m.Allows(ActivityLoad) {
		t.Error("a new master must load before it serves")
	}
	m.Set(BlockLoading, false)
	m.Set(BlockDraining, true)
	m.Set(BlockTransferring, true)
	m.Set(BlockTransferring, false)
	if m.Allows(ActivityServe) || !m.Allows(ActivitySplit) || !m.Is(BlockDraining) || m.Is(BlockTransferring) {
		t.Error("the end of one reason ended another one")
	}
	m.Set(BlockDraining, false)
	if !m.Allows(ActivityServe) {
		t.Error("a master without reasons does not serve")
	}
}

func TestIsolationFollowsTheLinks(t *testing.T) {
	reached := false
	m := NewMode(func() bool { return reached })
	m.Set(BlockLoading, false)
	if m.Allows(ActivityServe) || !m.Allows(ActivityPropose) || !m.Is(BlockIsolated) {
		t.Error("an isolated master must refuse requests, and still propose what it has")
	}
	reached = true
	if !m.Allows(ActivityServe) || m.Is(BlockIsolated) {
		t.Error("the master stays isolated")
	}
}

// A reason that ends only once the pending turns are committed must not keep them from the log.
func TestDrainingReasonsAllowProposals(t *testing.T) {
	for _, reason := range []BlockReason{BlockDraining, BlockTransferring, BlockPaused, BlockRestoring} {
		if forbids[reason]&ActivityPropose != 0 {
			t.Errorf("reason %d forbids proposals", reason)
		}
	}
}
