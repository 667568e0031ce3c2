package mode

import "testing"

func TestReasonsAddUp(t *testing.T) {
	m := New(func() bool { return true })
	if m.Allows(Serve) || !m.Allows(Load) {
		t.Error("a new master must load before it serves")
	}
	m.Set(Loading, false)
	m.Set(Draining, true)
	m.Set(Transferring, true)
	m.Set(Transferring, false)
	if m.Allows(Serve) || !m.Allows(Split) || !m.Is(Draining) || m.Is(Transferring) {
		t.Error("the end of one reason ended another one")
	}
	if m.Set(Draining, false); !m.Allows(Serve) {
		t.Error("a master without reasons does not serve")
	}
}

func TestIsolationFollowsTheLinks(t *testing.T) {
	reached := false
	m := New(func() bool { return reached })
	m.Set(Loading, false)
	if m.Allows(Serve) || !m.Allows(Propose) || !m.Is(Isolated) {
		t.Error("an isolated master must refuse requests, and still propose what it has")
	}
	if reached = true; !m.Allows(Serve) || m.Is(Isolated) {
		t.Error("the master stays isolated")
	}
}

// A reason that ends only once the pending turns are committed must not keep them from the log.
func TestDrainingReasonsAllowProposals(t *testing.T) {
	for _, reason := range []Reason{Draining, Transferring, Paused, Restoring} {
		if forbids[reason]&Propose != 0 {
			t.Errorf("reason %d forbids proposals", reason)
		}
	}
}
