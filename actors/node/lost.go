package node

import (
	"fmt"
	"slices"

	"github.com/ringmaster/ringmaster/actors/replica"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/messages"
)

// refuseLost returns the reply to a call to a partition that lost all its replicas; nil for
// other partitions.
func (n *Node) refuseLost(partition uint64) *messages.Reply {
	lost := n.lost.Load()
	if lost == nil {
		return nil
	}
	if _, found := slices.BinarySearch(*lost, partition); !found {
		return nil
	}
	return &messages.Reply{
		Code: messages.Code_CODE_UNAVAILABLE, RetryAfterMs: 1000, Partition: partition,
		Message: fmt.Sprintf("partition %d has lost all its replicas; see 'ringmaster recover plan'", partition),
	}
}

// createEmpty creates the first replica of a lost group, on an operator's request.
func (t *root) createEmpty(m *recoverRequest) {
	p, id := m.ask.GetPartition(), m.ask.GetReplicaId()
	switch {
	case m.ask.GetClusterId() != t.clusterID:
		m.reply(fmt.Errorf("this node belongs to cluster %s, not to %s", t.clusterID, m.ask.GetClusterId()))
	case !slices.Contains(ring.Lost(t.table), p) || ring.GroupOf(t.table, p) != p:
		m.reply(fmt.Errorf("partition %d does not start a lost group in this node's table; create a new plan", p))
	case id < t.table.GetNextReplicaId() || m.ask.GetEpoch() <= t.table.GetEpoch():
		m.reply(fmt.Errorf("replica ID %d or epoch %d is not new; create a new plan", id, m.ask.GetEpoch()))
	case t.overlaps(p) || t.checking():
		m.reply(fmt.Errorf("this node has a replica of partition %d, or is starting; create a new plan", p))
	default:
		t.cfg.Logger.Warn("creating an empty replica of a group whose data is lost", "partition", p, "replica", id)
		row := &messages.ReplicaRow{
			Partition: p, ReplicaId: id, Others: othersOf(t.table, p), Peers: []*messages.ReplicaAddress{{ReplicaId: id, NodeId: t.self()}},
		}
		t.making[p] = row
		w := replica.CreateEmpty(row, m.ask.GetEmpty(), m.ask.GetEpoch())
		w.Done = func(error) { // a failed write ends the node
			t.cfg.System.Root.Send(t.n.pid, &replicaCreated{row})
			m.reply(nil)
		}
		t.host.Submit(w)
	}
}
