package node

import (
	"fmt"
	"slices"

	"github.com/ringmaster/ringmaster/actors/replica"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// createEmpty creates the first replica of a lost group, on an operator's request.
func (r *root) createEmpty(m *recoverRequest) {
	g := protocol.GroupOf(m.ask)
	id := m.ask.GetReplicaId()
	switch {
	case m.ask.GetClusterId() != r.clusterID:
		m.reply(fmt.Errorf("this node belongs to cluster %s, not to %s", r.clusterID, m.ask.GetClusterId()))
	case !slices.Contains(ring.Lost(r.table), g.First()) || ring.GroupOf(r.table, g.First()) != g.First():
		m.reply(fmt.Errorf("partition %d does not start a lost group in this node's table; create a new plan", g))
	case id < r.table.GetNextReplicaId() || m.ask.GetEpoch() <= r.table.GetEpoch():
		m.reply(fmt.Errorf("replica ID %d or epoch %d is not new; create a new plan", id, m.ask.GetEpoch()))
	case r.local.overlaps(r.table, g) || r.checking():
		m.reply(fmt.Errorf("this node has a replica of group %d, or is starting; create a new plan", g))
	default:
		r.cfg.Logger.Warn("creating an empty replica of a group whose data is lost", "group", g.First(), "replica", id)
		row := &messages.ReplicaRow{
			Partition: g.First(), ReplicaId: id, Others: othersOf(r.table, g),
			Peers: []*messages.ReplicaAddress{{ReplicaId: id, NodeId: r.nodeID}},
		}
		r.local.creating[g] = row
		w := replica.CreateEmpty(row, m.ask.GetEmpty(), m.ask.GetEpoch())
		w.Done = func(error) { // a failed write ends the node
			r.gateway.send(&replicaCreated{row})
			m.reply(nil)
		}
		r.host.Submit(w)
	}
}
