package node

import (
	"fmt"
	"slices"

	"github.com/asynkron/protoactor-go/actor"
	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors/fault"
	"github.com/ringmaster/ringmaster/actors/internal/call"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/actors/ringowner"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// tableKey is the node's own copy of the ring's table, from which it knows the other
// nodes at the start.
func tableKey() []byte { return []byte{0x01, 't'} }

// StoredTable returns the newest table of the ring in a node's store; nil: none.
func StoredTable(store rows.Store) (*messages.Table, error) {
	value, found, err := store.Get(tableKey())
	if err != nil || !found {
		return nil, err
	}
	table := &messages.Table{}
	if err := proto.Unmarshal(value, table); err != nil {
		return nil, fmt.Errorf("cannot decode the stored ring table: %w; %s", err, rows.DamageAdvice)
	}
	return table, nil
}

// onTableUpdate takes a table or its change. If the change does not fit, the node asks for the whole table.
func (r *root) onTableUpdate(ctx actor.Context, m *messages.TableUpdate) {
	change := m.GetChange()
	if change.GetTable().GetEpoch() <= r.table.GetEpoch() {
		r.adopt(ctx, m.GetTable())
	} else if table := protocol.PatchTable(r.table, change); table != nil {
		r.adopt(ctx, table)
	} else if owner := r.owner(); owner != "" && owner != r.nodeID && r.tableMissedAt != r.clock.number {
		r.tableMissedAt = r.clock.number
		fault.Reached(r.cfg.Faults, "a node lacked the table to which a change applies")
		ctx.Request(actor.NewPID(owner, ringowner.NodeName), &messages.TableRequest{Epoch: r.table.GetEpoch()})
	}
}

// adopt stores and uses a newer table. Its members are not changed afterwards.
func (r *root) adopt(ctx actor.Context, table *messages.Table) {
	if table == nil || table.GetClusterId() != r.clusterID || table.GetEpoch() <= r.table.GetEpoch() {
		return
	}
	if fault.Fails(r.cfg.Faults, "node.missTable") {
		return // as if the message were lost
	}
	r.checkEntry(table)
	if r.identityRejected {
		return
	}
	value, err := encode(table)
	if err != nil {
		r.cfg.Logger.Error("cannot store the ring table", "error", err)
		return
	}
	r.cfg.Store.Submit(&rows.Write{Ops: []rows.Op{{Kind: rows.Put, Key: tableKey(), Value: value}}})
	fault.Here(r.cfg.Faults, "node.tableKept")
	r.useTable(ctx, table)
	r.createMissingReplicas()
}

// useTable makes a table the current one, and passes it on.
func (r *root) useTable(ctx actor.Context, table *messages.Table) {
	if table == nil {
		return
	}
	before := r.table
	partitions := int(table.GetPartitionCount()) + 1
	r.loops.divide(table.GetPartitionCount())
	r.shared.change(func() {
		r.table = table
		r.masters = append(r.masters, make([]mastership, max(0, partitions-len(r.masters)))...)
	})
	if ring.SharesLogs(table) && r.concernedBy(before) {
		r.busyUntil = r.clock.number + 2*r.clock.perSecond
	}
	r.prepare(ctx)
	r.gateway.lost.Store(new(ring.Lost(table)))
	r.gateway.table.Store(table)
	r.coordinators.grow(partitions)
	r.routeChanged = true
	m := &call.TableChanged{Table: table}
	r.coordinators.sendAll(ctx, m)
	r.toReplicas(ctx, m)
	r.coordinators.sendNewlyUnreachable(ctx, before)
	r.records.dropFormer()
	r.announceToNewMembers(ctx, before)
	r.applyMemberState(ctx)
}

// concernedBy reports whether the ring owner probably waits for this node after a change of the table. In a small cluster,
// that is every node.
func (r *root) concernedBy(before *messages.Table) bool {
	return len(r.table.GetMembers()) < protocol.ManyMembers || slices.ContainsFunc(ring.Groups(r.table), func(a *messages.Assignment) bool {
		old := ring.AssignmentOf(before, a.GetPartition())
		return r.assignedID(a)+r.assignedID(old) != 0 && !proto.Equal(a, old)
	})
}

// onTableRequest sends a newer table to a node.
func (r *root) onTableRequest(ctx actor.Context, m *messages.TableRequest) {
	if from := ctx.Sender(); from != nil && r.table.GetEpoch() > m.GetEpoch() {
		ctx.Send(from, &messages.TableUpdate{Table: r.table})
	}
}

// askForTable asks the next member for the table, taking them in turn.
func (r *root) askForTable(ctx actor.Context) {
	others := r.others()
	if len(others) == 0 {
		return
	}
	r.tableAsks = (r.tableAsks + 1) % len(others)
	ctx.Request(actor.NewPID(others[r.tableAsks], ringowner.NodeName), &messages.TableRequest{Epoch: r.table.GetEpoch()})
}

func (r *root) onRingChanged(ctx actor.Context, m *ringChanged) {
	r.changedEpoch = max(r.changedEpoch, m.epoch)
	r.announceChange(ctx)
}

// announceChange informs the owner of a table that a command through this node has made. The node repeats that until it has the
// table, because the message can be lost, or the owner unknown.
func (r *root) announceChange(ctx actor.Context) {
	if owner := r.owner(); owner != "" && r.changedEpoch > r.table.GetEpoch() {
		ctx.Send(actor.NewPID(owner, ringowner.Name), &messages.TableRequest{Epoch: r.changedEpoch})
	}
}
