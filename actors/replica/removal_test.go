package replica

import (
	"slices"
	"testing"

	"github.com/asynkron/protoactor-go/actor"
	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/messages"
)

// TestOldTableLetsNobodyGo has a new replica ask whether it may go, since the newest
// table calls its move off. The master does not know that the move was ever begun. If it
// said yes, and its answer took long, the replica would go when it has a vote.
func TestOldTableLetsNobodyGo(t *testing.T) {
	for _, defect := range []string{"", "gone-by-old-table"} {
		g := newGroup(t, 4, 3, Limits{CheckTicks: 5})
		g.defect = defect
		g.add("k")
		g.ticks(10)
		old := g.table
		id := g.table.GetNextReplicaId()
		between := proto.CloneOf(old)
		between.Epoch = old.GetEpoch() + 1
		between.NextReplicaId = id + 1
		a := between.GetAssignments()[groupPartition]
		a.Target = append(slices.Clone(a.GetReplicas()), &messages.ReplicaAddress{ReplicaId: id, NodeId: "D"})
		newest := proto.CloneOf(between)
		newest.Epoch++
		newest.GetAssignments()[groupPartition].Target = nil

		var answers []any
		g.lost = func(_, to string, message any) bool {
			_, body, _ := actor.UnwrapEnvelope(message)
			if _, is := body.(*messages.ReplicaGone); is && to == "D" {
				answers = append(answers, body)
				return true
			}
			return false
		}
		inbox, _ := g.nodes["D"].system.ProcessRegistry.GetLocal(InboxName)
		for _, g.table = range []*messages.Table{between, newest} {
			g.inform("D")
			inbox.SendUserMessage(actor.NewPID("D", InboxName), &messages.ReplicaCheck{}) // a pass, for the replica to be made in
			g.ticks(20)
		}
		g.table = between
		for _, node := range []string{"A", "B", "C"} {
			g.inform(node)
		}
		g.until("a vote of the new replica", func() bool {
			r := g.master()
			return r != nil && !isJoint(r) && slices.Contains(votersOf(r), id)
		})
		for _, answer := range answers {
			inbox.SendUserMessage(actor.NewPID("D", InboxName), answer)
		}
		g.ticks(20)
		if gone := g.nodes["D"].row == nil; gone != (defect != "") {
			t.Errorf("with the defect %q a replica with a vote went: %v", defect, gone)
		}
	}
}
