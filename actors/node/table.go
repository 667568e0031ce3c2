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
	"github.com/ringmaster/ringmaster/messages"
)

// tableKey is the node's own copy of the ring's table, from which it knows the other
// nodes at the start.
func tableKey() []byte { return []byte{0x01, 't'} }

func (t *root) cachedTable() (*messages.Table, error) { return StoredTable(t.cfg.Store) }

// StoredTable returns the newest table of the ring in a node's store; nil: none.
func StoredTable(store rows.Store) (*messages.Table, error) {
	value, found, err := store.Get(tableKey())
	if err != nil || !found {
		return nil, err
	}
	table := &messages.Table{}
	if err := proto.Unmarshal(value, table); err != nil {
		return nil, fmt.Errorf("cannot decode the stored ring table: %w; the store is corrupt: delete this node's data directory and start it as a new node", err)
	}
	return table, nil
}

// adopt stores and uses a newer table. Its members are not changed afterwards.
func (t *root) adopt(ctx actor.Context, table *messages.Table) {
	if table == nil || table.GetClusterId() != t.clusterID || table.GetEpoch() <= t.table.GetEpoch() {
		return
	}
	if fault.Fails(t.cfg.Faults, "node.missTable") {
		return // as if the message were lost
	}
	if t.checkEntry(table); t.identityRejected {
		return
	}
	value, err := encode(table)
	if err != nil {
		t.cfg.Logger.Error("cannot store the ring table", "error", err)
		return
	}
	t.cfg.Store.Submit(&rows.Write{Ops: []rows.Op{{Kind: rows.Put, Key: tableKey(), Value: value}}})
	fault.Here(t.cfg.Faults, "node.tableKept")
	t.useTable(ctx, table)
	t.createMissingReplicas()
}

// useTable makes a table the current one, and passes it on.
func (t *root) useTable(ctx actor.Context, table *messages.Table) {
	if table == nil {
		return
	}
	before := t.table
	t.table = table
	if ring.SharesLogs(table) {
		t.busyUntil = t.number + 2*t.ticksPerSecond()
	}
	t.prepare(ctx)
	t.n.lost.Store(new(ring.Lost(table)))
	t.n.table.Store(table)
	partitions := int(table.GetPartitionCount()) + 1
	t.masters = append(t.masters, make([]mastership, max(0, partitions-len(t.masters)))...)
	if pids := *t.n.coordinators.Load(); len(pids) < partitions {
		pids = append(slices.Clone(pids), make([]*actor.PID, partitions-len(pids))...)
		t.n.coordinators.Store(&pids)
		t.idleCoordinators = make([]bool, partitions)
	}
	t.changed = true
	m := &call.TableChanged{Table: table}
	t.toCoordinators(ctx, m)
	t.toReplicas(ctx, m)
	t.sendNewlyUnreachable(ctx, before)
	t.dropFormerPeers()
	t.applyMemberState(ctx)
}

// onTableRequest sends a newer table to a node.
func (t *root) onTableRequest(ctx actor.Context, m *messages.TableRequest) {
	if from := ctx.Sender(); from != nil && t.table.GetEpoch() > m.GetEpoch() {
		ctx.Send(from, &messages.TableUpdate{Table: t.table})
	}
}

// askForTable asks one member after the other.
func (t *root) askForTable(ctx actor.Context) {
	others := t.others()
	if len(others) == 0 {
		return
	}
	t.turns.asked = (t.turns.asked + 1) % len(others)
	ctx.Request(actor.NewPID(others[t.turns.asked], ringowner.NodeName), &messages.TableRequest{Epoch: t.table.GetEpoch()})
}
