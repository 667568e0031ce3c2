package replica

import (
	"slices"
	"testing"

	"github.com/asynkron/protoactor-go/actor"
	pb "go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors/replica/internal/consensus"
	"github.com/ringmaster/ringmaster/actors/replica/internal/pass"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// TestChangeIsNotForgotten restarts a slave that has the entry which ends a change of
// the voters. Whatever else it forgot, it must know that the change had begun: back
// in the configuration before, it could be elected by others that are back there too,
// while the new voters go on.
func TestChangeIsNotForgotten(t *testing.T) {
	for _, defect := range []string{"", "change-forgotten"} {
		g := newGroup(t, 4, 3, Limits{FlushTicks: 1000})
		g.defect = defect
		g.add("k")
		g.ticks(10)
		slave := "B"
		if g.masterNode() == slave {
			slave = "A"
		}
		// It hears of commits only with entries.
		g.lost = func(_, to string, message any) bool {
			_, body, _ := actor.UnwrapEnvelope(message)
			batch, ok := body.(*messages.RaftBatch)
			return ok && to == slave && !hasEntries(t, batch.GetFrames())
		}
		g.move("A", "B", "D")
		for n := 0; !g.endsChange(slave); n++ {
			if n == 1000 {
				t.Fatalf("no change ends; %s", g.describe())
			}
			if !g.pass() {
				g.ticks(1)
			}
		}
		g.kill(slave)
		g.lost = func(from, to string, _ any) bool { return from == slave || to == slave }
		g.start(slave)
		g.ticks(3)
		if got := votersOf(g.nodes[slave].host.replicas[groupPartition]); slices.Equal(got, []uint64{1, 2, 3}) != (defect != "") {
			t.Errorf("with the defect %q the slave comes back with the voters %v", defect, got)
		}
	}
}

func hasEntries(t *testing.T, frames []byte) (has bool) {
	t.Helper()
	if err := pass.DecodeMessages(frames, func(_ protocol.GroupID, m *pb.Message) { has = has || len(m.GetEntries()) > 0 }); err != nil {
		t.Fatal(err)
	}
	return has
}

// endsChange reports whether a node's disk holds the end of a change of the voters.
func (g *testGroup) endsChange(node string) (found bool) {
	err := consensus.EachEntry(g.nodes[node].disk, groupPartition, 0, func(e *pb.Entry) error {
		cc := &pb.ConfChangeV2{}
		found = found || (e.GetType() == pb.EntryConfChangeV2 && proto.Unmarshal(e.GetData(), cc) == nil && cc.LeaveJoint())
		return nil
	})
	if err != nil {
		g.t.Fatal(err)
	}
	return found
}

// TestLearnerIsNotAhead has a new voter get entries behind the change that gives it its
// vote, while it cannot know yet that the change is committed. When the master dies
// then, the others must be able to go on: one of them is lost, and no more.
func TestLearnerIsNotAhead(t *testing.T) {
	for _, defect := range []string{"", "learner-ahead"} {
		f := &failing{}
		why := f.catch(func() { learnerAhead(f, defect) })
		if (why != "") != (defect != "") {
			t.Errorf("with the defect %q: %q", defect, why)
		}
	}
}

func learnerAhead(t *failing, defect string) {
	g := newGroup(t, 4, 3, Limits{})
	g.defect = defect
	g.add("k")
	g.ticks(10)
	master := g.masterNode()
	var slaves []string
	for _, id := range g.order[:3] {
		if id != master {
			slaves = append(slaves, id)
		}
	}
	change := uint64(0)
	g.onMove = func(detail string) {
		if r := g.master(); detail == "join" && change == 0 {
			// Requests arrive during the change.
			change = r.member.LastIndex() + 1
			g.try(&messages.Call{
				Kind: "counter", Key: "k", Method: "Add",
				Request: &messages.RequestID{Client: []byte("fedcba9876543210"), Sequence: 1, LowWater: 1},
			})
		}
	}
	g.lost = func(from, to string, message any) bool {
		if from != master || change == 0 {
			return false
		}
		// The new replica gets the entries after the change, but not its commit. The others get
		// the commit, but not those entries.
		g.editFrame(message, func(m *pb.Message) bool {
			entries := m.GetEntries()
			after := len(entries) > 0 && entries[len(entries)-1].GetIndex() > change
			return (to == "D" && m.GetCommit() < change) || (to != "D" && !after)
		})
		return false
	}
	g.move(master, slaves[0], "D")
	g.until("a committed change", func() bool {
		for _, id := range slaves {
			if r := g.nodes[id].host.replicas[groupPartition]; !isJoint(r) {
				return false
			}
		}
		return true
	})
	g.lost = nil
	g.kill(master)
	g.until("another master", func() bool { return g.master() != nil })
}

// editFrame removes the raft messages of a frame that keep rejects. It ignores other messages.
func (g *testGroup) editFrame(message any, keep func(*pb.Message) bool) {
	_, body, _ := actor.UnwrapEnvelope(message)
	batch, ok := body.(*messages.RaftBatch)
	if !ok {
		return
	}
	var kept []byte
	if err := pass.DecodeMessages(batch.GetFrames(), func(partition protocol.GroupID, m *pb.Message) {
		if keep(m) {
			kept = pass.AppendMessage(kept, partition, m)
		}
	}); err != nil {
		g.t.Fatal(err)
	}
	batch.Frames = kept
}
