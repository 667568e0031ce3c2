package replica

import (
	"testing"

	"github.com/ringmaster/ringmaster/messages"
)

// The slaves commit and apply an entry that the master's disk has not written. A caller that saw
// its index on a slave must not get a lower one from the master.
func TestQueryIndexIsNotBelowThatOfASlave(t *testing.T) {
	g := newGroup(t, 3, 3, Limits{})
	g.add("x")
	g.ticks(5)
	master := g.master()
	slave := g.nodes[g.slaveNode()].host.replicas[groupPartition]
	withoutMastersDisk := func() {
		for range 20 {
			for _, id := range g.order {
				g.nodes[id].loop.Drain(nil)
				if id != master.host.node.Cfg.NodeID {
					g.nodes[id].disk.Sync()
				}
			}
		}
	}
	if _, err := master.member.Propose(nil); err != nil {
		t.Fatal(err)
	}
	master.env.Wake()
	withoutMastersDisk()
	reply := g.try(&messages.Call{Kind: "counter", Key: "x", Method: "Get", Query: true, MaxLagMs: 1000, MinIndex: slave.state.Applied})
	withoutMastersDisk()
	if master.state.Applied >= slave.state.Applied {
		t.Fatalf("the master has applied %d, the slave %d; want the slave ahead", master.state.Applied, slave.state.Applied)
	}
	if got := reply(); got.GetCode() != messages.Code_CODE_OK || got.GetIndex() < slave.state.Applied {
		t.Errorf("got %v, want an index of at least %d", got, slave.state.Applied)
	}
}
