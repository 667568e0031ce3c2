package ringowner

import (
	"github.com/asynkron/protoactor-go/actor"
	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors/fault"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/messages"
)

// latestTable is the newest table that the owner has read.
type latestTable struct {
	// table is nil before the first reply.
	table    *messages.Table
	groups   []*messages.Assignment
	loadedAt int64
	// busyUntil is the time until which the owner checks the cluster more often; see onTick.
	busyUntil int64
	// loading is when a pending request for the table was sent; 0: none is pending.
	loading int64
	// stale is set if the table has changed and has to be read again.
	stale bool
}

// load reads the table.
func (o *owner) load() {
	if o.loading == 0 {
		o.loading = max(o.now, 1)
		o.ask(GetTable.Name(), &messages.GetTableRequest{}, answer{})
	}
}

// onTable handles the table, and sends it to all members if it is new.
func (o *owner) onTable(reply *messages.Reply) {
	o.loading = 0
	table := &messages.Table{}
	if reply.GetCode() != messages.Code_CODE_OK {
		o.cfg.Logger.Debug("cannot read the ring table yet", "code", reply.GetCode(), "message", reply.GetMessage())
		return
	}
	if err := proto.Unmarshal(reply.GetPayload(), table); err != nil {
		o.cfg.Logger.Error("cannot decode the ring table", "error", err)
		return
	}
	if o.table != nil && table.GetEpoch() < o.table.GetEpoch() {
		return
	}
	newer := o.table == nil || table.GetEpoch() > o.table.GetEpoch()
	o.table, o.groups, o.loadedAt, o.stale = table, ring.Groups(table), o.now, false
	fault.Here(o.cfg.Faults, "ringowner.tableLoaded")
	if !newer {
		return
	}
	o.observe(Event{Kind: TableLoaded, Epoch: table.GetEpoch()})
	for _, r := range o.reports {
		r.refused = nil
	}
	if ring.SharesLogs(table) {
		// Moves and splits take several steps, each with a new table. Shared logs mean few
		// groups, so checking more often is cheap.
		o.busyUntil = o.now + 3*int64(o.cfg.Limits.Interval)
	}
	// Consequences of the change need not wait for the next interval.
	o.nextCheck = min(o.nextCheck, o.now+int64(o.cfg.Limits.Interval)/4)
	for _, m := range table.GetMembers() {
		if r := o.reports[m.GetNodeId()]; r == nil || r.GetEpoch() < table.GetEpoch() {
			o.sendTable(m.GetNodeId())
		}
	}
}

// sendTable sends the newest table to a node.
func (o *owner) sendTable(nodeID string) {
	o.ctx.Send(actor.NewPID(nodeID, NodeName), &messages.TableUpdate{Table: o.table})
}

// onNewer reads the table again when a node reports a newer epoch.
func (o *owner) onNewer(m *messages.TableRequest) {
	if o.active && o.table != nil && m.GetEpoch() > o.table.GetEpoch() {
		o.stale = true
		o.load()
	}
}
