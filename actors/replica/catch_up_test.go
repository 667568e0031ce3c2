package replica

import (
	"testing"

	"github.com/asynkron/protoactor-go/actor"
	pb "go.etcd.io/raft/v3/raftpb"

	"github.com/ringmaster/ringmaster/actors/replica/internal/pass"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// A slave that was stalled answers all queued heartbeats at once. Raft repeats its probe for each answer.
func TestQueuedHeartbeatsRepeatNoEntries(t *testing.T) {
	g := newGroup(t, 3, 3, Limits{})
	g.add("x")
	master := g.master()
	node := g.slaveNode()
	slave := g.nodes[node].host.replicas[groupPartition]
	g.cut(g.masterNode(), node, true)
	g.add("x")
	g.ticks(1)

	appends := 0
	g.lost = func(_, to string, message any) bool {
		_, body, _ := actor.UnwrapEnvelope(message)
		if batch, ok := body.(*messages.RaftBatch); ok && to == node {
			err := pass.DecodeMessages(batch.GetFrames(), func(_ protocol.GroupID, m *pb.Message) {
				if len(m.GetEntries()) > 0 {
					appends++
				}
			})
			if err != nil {
				t.Error(err)
			}
		}
		return false
	}
	g.heal()
	for range 50 {
		master.member.Deliver(node, &pb.Message{
			Type: pb.MsgHeartbeatResp.Enum(), From: new(slave.env.ID), To: new(master.env.ID), Term: new(master.env.Term),
		})
	}
	for g.pass() {
	}
	g.until("the slave catches up", func() bool { return slave.state.Applied == master.state.Applied })
	if appends != 1 {
		t.Errorf("the master sent the entries %d times, want once", appends)
	}
}
