package ringowner

import (
	"maps"
	"slices"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// distribution sends the table to the nodes. A node that has the previous table gets only the change, so the
// traffic of a move does not grow with the table.
type distribution struct {
	*env
	cluster *clusterState
	// sent maps each node to the newest table that was sent to it.
	sent map[string]sentTable
}

type sentTable struct {
	epoch uint64
	at    int64
}

// publish sends a new table to all members that lack it, and to the other nodes that report. before is the previous one, or nil.
func (d *distribution) publish(ctx actor.Context, before *messages.Table) {
	table, sent := d.cluster.table, d.sent
	d.sent = map[string]sentTable{}
	var change *messages.TableUpdate
	if before != nil {
		change = &messages.TableUpdate{Change: protocol.DiffTables(before, table)}
	}
	for _, id := range d.receivers() {
		switch r := d.cluster.reports[id]; {
		case r != nil && r.GetEpoch() >= table.GetEpoch():
		case r != nil && r.GetTakesChanges() && before != nil && max(r.GetEpoch(), sent[id].epoch) == before.GetEpoch():
			// A difference applies only to the table just before it.
			d.send(ctx, id, change)
		case r == nil && sent[id].epoch > 0 && len(table.GetMembers()) >= protocol.ManyMembers:
			d.sent[id] = sent[id] // a new owner sends one whole table, and the next after the node's report
		default:
			d.send(ctx, id, &messages.TableUpdate{Table: table})
		}
	}
}

// receivers returns the members, and then the other nodes that report and can apply a change. Those would
// otherwise get the whole table after their next report.
func (d *distribution) receivers() (nodes []string) {
	for _, m := range d.cluster.table.GetMembers() {
		nodes = append(nodes, m.GetNodeId())
	}
	for _, id := range slices.Sorted(maps.Keys(d.cluster.reports)) {
		if d.cluster.reporting(id) && d.cluster.reports[id].GetTakesChanges() && ring.MemberByID(d.cluster.table, id) == nil {
			nodes = append(nodes, id)
		}
	}
	return nodes
}

// catchUp sends the whole table to a node that has reported an older one, unless the report may have crossed
// the change on the way.
func (d *distribution) catchUp(ctx actor.Context, r *messages.NodeReport) {
	id := r.GetMember().GetNodeId()
	if last, ok := d.sent[id]; !ok || !r.GetTakesChanges() || d.now-last.at >= int64(d.cfg.Limits.Interval)/2 {
		d.send(ctx, id, &messages.TableUpdate{Table: d.cluster.table})
	}
}

func (d *distribution) send(ctx actor.Context, node string, m *messages.TableUpdate) {
	d.sent[node] = sentTable{d.cluster.table.GetEpoch(), d.now}
	ctx.Send(actor.NewPID(node, NodeName), m)
}
