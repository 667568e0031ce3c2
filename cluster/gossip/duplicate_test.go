package gossip

import (
	"errors"
	"testing"

	"github.com/ringmaster/ringmaster/internal/dev/testnodes"
)

// Copies of a node start next to it, with the same or a higher boot number. No other node
// learns of them.
func TestCopiedDirectoryIsRefused(t *testing.T) {
	testnodes.InVirtualTime(t, testCopiedDirectoryIsRefused)
}

func testCopiedDirectoryIsRefused(t *testing.T) {
	n1 := startNode(t, "n1")
	c, n2 := newConfig("n2", n1.Address())
	c.Boot = 2
	n2.start(t, c)
	until(t, "n1 sees n2", func() bool { return n1.sees("n1", "n2") })
	for _, copied := range []struct {
		name string
		boot uint64
		join string
	}{{"n2", 2, n1.Address()}, {"n3", 2, n1.Address()}, {"n2", 3, n1.Address()}, {"n2", 3, n2.Address()}} {
		c, n := newConfig(copied.name, copied.join)
		c.NodeID, c.Boot = "id-of-n2", copied.boot
		n.start(t, c)
		if err := n.Introduced(t.Context()); !errors.Is(err, ErrNodeIDTaken) {
			t.Errorf("%+v was admitted: %v", copied, err)
		}
		n.Close()
	}
	if m := n1.alive()["n2"]; m.Boot != 2 || m.GossipAddress != n2.Address() {
		t.Errorf("n1 sees %+v", m)
	}
	for len(n2.events) > 0 {
		if e := <-n2.events; e.Kind == Trouble {
			t.Errorf("the original reports: %v", e.Err)
		}
	}
	// A restart after a crash is not a copy.
	n2.Close()
	c, again := newConfig("n2", n1.Address())
	c.Boot = 3
	again.start(t, c)
	if err := again.Introduced(t.Context()); err != nil {
		t.Errorf("after a crash: %v", err)
	}
	until(t, "n1 sees the new start", func() bool { return n1.alive()["n2"].Boot == 3 })
}
