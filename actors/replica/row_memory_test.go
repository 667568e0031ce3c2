package replica

import (
	"bytes"
	"fmt"
	"maps"
	"strconv"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/examples/counter/counterpb"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

const heavyBytes = 16 << 10

// deployHeavy gives the nodes a behavior whose commands make small changes to large states.
func (g *testGroup) deployHeavy() {
	add := actors.NewCommand[*counterpb.AddRequest, *counterpb.Count]("heavy", "Add")
	heavy := actors.Define("heavy",
		actors.On(add, func(tx *actors.Tx[*messages.ListedActor], _ *counterpb.AddRequest) (*counterpb.Count, error) {
			tx.State.Version = tx.State.GetVersion() + 1
			tx.State.State = make([]byte, heavyBytes)
			return &counterpb.Count{Value: int64(tx.State.GetVersion())}, nil
		}))
	for _, n := range g.nodes {
		n.host.node.Cfg.Behaviors["heavy"] = heavy
	}
}

func (g *testGroup) addHeavy(count int) {
	for i := range count {
		g.do(&messages.Call{Kind: "heavy", Key: strconv.Itoa(i), Method: "Add"})
	}
}

// rowsOf returns the rows of the group's first partition on a node.
func (g *testGroup) rowsOf(node string) map[string][]byte {
	n, all := g.nodes[node], map[string][]byte{}
	from, to := rows.SpaceSpan(n.host.replicas[groupPartition].state.Partitions()[0].Space)
	err := n.disk.Scan(from, to, func(key, value []byte) error {
		all[string(rows.RelativeKey(key))] = bytes.Clone(value)
		return nil
	})
	if err != nil {
		g.t.Fatal(err)
	}
	return all
}

// wantSameRows waits until the nodes have written all rows, and compares them.
func (g *testGroup) wantSameRows(nodes ...string) {
	g.t.Helper()
	for _, id := range nodes {
		g.until(id+" has all rows", func() bool {
			r := g.nodes[id].host.replicas[groupPartition]
			return g.master() != nil && r != nil && r.state.Stored == g.master().state.Applied
		})
	}
	for _, id := range nodes[1:] {
		if !maps.EqualFunc(g.rowsOf(id), g.rowsOf(nodes[0]), bytes.Equal) {
			g.t.Fatalf("%s and %s have different rows", id, nodes[0])
		}
	}
}

func TestCatchingUpOnDeltasStaysWithinTheMemory(t *testing.T) {
	const count, limit = 100, 8 * heavyBytes
	g := newGroup(t, 4, 3, Limits{ActivationBytes: limit, UnwrittenBytes: 4 << 10, LogBytes: 64 << 20})
	g.deployHeavy()
	g.addHeavy(count)
	g.wantSameRows("A", "B", "C")
	master := g.masterNode()
	slave := g.slaveNode()
	for _, id := range g.order {
		g.cut(id, slave, true)
	}
	g.addHeavy(count)
	before := g.master().state.Applied
	g.move("A", "B", "C", "D")
	g.until("the new member has a vote", func() bool { return len(votersOf(g.master())) == 4 })
	g.addHeavy(count)

	most, r := 0, g.nodes[slave].host.replicas[groupPartition]
	g.crash = func(node, point string) bool {
		if node == slave {
			most = max(most, r.env.Unwritten.Load())
		}
		if base := r.state.Base; base.GetIndex() <= before && len(base.GetVoters())+len(base.GetLearners()) != 3 {
			g.violate("the rows at entry %d have a later configuration: %v", base.GetIndex(), base)
		}
		return false
	}
	g.heal()
	g.wantSameRows(master, slave)
	if most == 0 || most > limit+2*heavyBytes {
		t.Errorf("the slave had %d unwritten bytes, want at most about %d", most, limit)
	}
}

func TestNewMasterLoadsDeltasWithinTheMemory(t *testing.T) {
	const count, limit = 100, 8 * heavyBytes
	g := newGroup(t, 1, 1, Limits{})
	g.deployHeavy()
	g.addHeavy(count)
	g.wantSameRows("A")
	g.fails = func(point string) bool { return point == "replica.postponeRows" }
	g.addHeavy(count)
	g.kill("A")
	g.limits = Limits{ActivationBytes: limit, UnwrittenBytes: 4 << 10}
	g.start("A")
	g.deployHeavy()
	g.ticks(100)
	r := g.nodes["A"].host.replicas[groupPartition]
	if bytes := r.env.Unwritten.Load(); serves(r) || bytes > limit+2*heavyBytes {
		t.Fatalf("without a write of rows, the master serves: %v, with %d unwritten bytes", serves(r), bytes)
	}
	g.fails = nil
	g.addHeavy(count)
	if row, err := r.state.Partitions()[0].Actor(actors.ActorID{Kind: "heavy", Key: "99"}); err != nil || row.GetVersion() != 3 {
		t.Errorf("the last actor has version %d, error %v; want 3", row.GetVersion(), err)
	}
}

func TestManySessionsChangeInSmallWrites(t *testing.T) {
	const count, limit = 200, 4 << 10
	for name, test := range map[string]struct {
		change func(g *testGroup)
		gone   func(row []byte) bool
	}{
		"sweep": {
			change: func(g *testGroup) { g.now += 3 * 3600e9; g.add("other") },
			gone:   func(row []byte) bool { return row == nil },
		},
		"erasure": {
			change: func(g *testGroup) {
				g.do(&messages.Call{Kind: "counter", Key: "a", Delete: true, Method: protocol.EraseMethod})
			},
			gone: func(row []byte) bool {
				stored := &messages.SessionRow{}
				return proto.Unmarshal(row, stored) == nil && len(stored.GetAnswers()) == 1 && stored.GetAnswers()[0].GetErased()
			},
		},
	} {
		t.Run(name, func(t *testing.T) {
			g := newGroup(t, 3, 3, Limits{UnwrittenBytes: limit})
			g.change(func(*messages.Assignment) { g.table.Level = ring.Level3 })
			var keys []string
			for i := range count {
				c := command(t, "a", "Add", 1, 0)
				c.Request = &messages.RequestID{Client: fmt.Appendf(nil, "%016d", i)}
				g.do(c)
				keys = append(keys, string(rows.RelativeKey(rows.SessionKey(0, string(c.GetRequest().GetClient())))))
			}
			g.wantSameRows(g.order...)
			slave := g.slaveNode()
			gone, most, crashed := 0, 0, false
			g.crash = func(node, point string) bool {
				if node != slave || point != "replica.rowsWritten" {
					return false
				}
				stored := g.rowsOf(slave)
				before := gone
				gone = 0
				for _, key := range keys {
					if test.gone(stored[key]) {
						gone++
					}
				}
				most = max(most, gone-before)
				crashes := !crashed && gone > count/2
				crashed = crashed || crashes
				return crashes
			}
			test.change(g)
			g.until("the slave crashes halfway", func() bool { return !g.nodes[slave].up })
			g.start(slave)
			g.wantSameRows(g.order...)
			if gone != count || most > count/8 {
				t.Errorf("%d of %d sessions changed, up to %d in one write", gone, count, most)
			}
		})
	}
}
