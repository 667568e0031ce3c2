package gossip

import (
	"errors"
	"strings"
	"testing"

	"github.com/ringmaster/ringmaster/internal/dev/testnodes"
)

func TestNameTakenByEstablishedNode(t *testing.T) {
	testnodes.InVirtualTime(t, testNameTakenByEstablishedNode)
}

func testNameTakenByEstablishedNode(t *testing.T) {
	n1 := startNode(t, "n1")
	startNode(t, "n2", n1.Address())
	n1.awaitKind(t, Joined, "n2")
	// The new node has the lower node ID, but no cluster yet, so it must yield.
	c, late := newConfig("n1", n1.Address())
	c.NodeID = "a-lower-id"
	late.cluster.Store("")
	late.start(t, c)
	e := late.awaitKind(t, Trouble, "n1")
	if !errors.Is(e.Err, ErrNameTaken) || !strings.Contains(e.Err.Error(), "--name") || e.Member.NodeID != "id-of-n1" {
		t.Errorf("event %+v", e)
	}
	late.Close()
	n1.await(t, "the other n1 is gone", func(e Event) bool {
		if e.Kind == Trouble {
			t.Errorf("the established node reports: %v", e.Err)
		}
		return e.Kind == MemberFailed && e.Member.NodeID == "a-lower-id"
	})
}

func TestNameTakenBothNew(t *testing.T) {
	testnodes.InVirtualTime(t, testNameTakenBothNew)
}

func testNameTakenBothNew(t *testing.T) {
	high, a := newConfig("same")
	low, b := newConfig("same")
	high.NodeID, low.NodeID = "z", "y"
	a.start(t, high)
	low.Join = []string{a.Address()}
	b.start(t, low)
	if e := a.awaitKind(t, Trouble, "same"); !errors.Is(e.Err, ErrNameTaken) {
		t.Errorf("event %+v", e)
	}
	for len(b.events) > 0 {
		if e := <-b.events; e.Kind == Trouble {
			t.Errorf("the lower node ID yields as well: %v", e.Err)
		}
	}
}

// A replacement uses the name of a node that has just died, while gossip still reports
// that node as alive.
func TestNameOfDeadNodeIsFree(t *testing.T) {
	testnodes.InVirtualTime(t, testNameOfDeadNodeIsFree)
}

func testNameOfDeadNodeIsFree(t *testing.T) {
	n1 := startNode(t, "n1")
	n2 := startNode(t, "n2")
	n1.Join(n2.Address())
	n2.awaitKind(t, Joined, "n1")
	n1.Close()
	c, next := newConfig("n1", n2.Address())
	c.NodeID = "z-new"
	next.start(t, c)
	n2.await(t, "the old n1 failed", func(e Event) bool { return e.Kind == MemberFailed && e.Member.NodeID == "id-of-n1" })
	until(t, "the new one knows it, too", func() bool {
		for _, m := range next.Members() {
			if m.NodeID == "id-of-n1" && m.State == Alive {
				return false
			}
		}
		return next.sees("n1", "n2")
	})
	for len(next.events) > 0 {
		if e := <-next.events; e.Kind == Trouble {
			t.Errorf("the replacement reports: %v", e.Err)
		}
	}
}

// TestOlderBootYields restarts a node where it reaches no other at first. When both
// processes meet, the older one stops.
func TestOlderBootYields(t *testing.T) {
	testnodes.InVirtualTime(t, testOlderBootYields)
}

func testOlderBootYields(t *testing.T) {
	n1 := startNode(t, "n1")
	before := startNode(t, "n2", n1.Address())
	n1.awaitKind(t, Joined, "n2")
	c, again := newConfig("n2")
	c.Boot = 2
	again.start(t, c)
	if err := again.Introduced(t.Context()); err != nil {
		t.Fatal(err)
	}
	if err := again.Join(n1.Address()); err != nil {
		t.Fatal(err)
	}
	e := before.awaitKind(t, Trouble, "n2")
	if !errors.Is(e.Err, ErrNodeIDTaken) || !strings.Contains(e.Err.Error(), "copy") {
		t.Errorf("event %+v", e)
	}
	for len(again.events) > 0 {
		if e := <-again.events; e.Kind == Trouble {
			t.Errorf("the newer boot reports, too: %v", e.Err)
		}
	}
}
