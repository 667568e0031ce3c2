package ringowner

import (
	"github.com/ringmaster/ringmaster/actors/fault"
	"github.com/ringmaster/ringmaster/actors/health"
	"github.com/ringmaster/ringmaster/messages"
)

// verdict assesses the cluster's health. It is nil while a new owner is still waiting for
// reports.
func (o *owner) verdict() *messages.ClusterHealth {
	if o.awaitsReports() {
		return nil
	}
	in := &health.Input{
		Table: o.table, Reports: map[string]*messages.NodeReport{}, Fresh: map[string]bool{},
		TrustTable: fault.Planted(o.cfg.Faults, "verdict-by-table"),
	}
	for _, m := range o.table.GetMembers() {
		if id := m.GetNodeId(); o.reporting(id) {
			in.Reports[id] = o.reports[id].NodeReport
			in.Fresh[id] = replicasOn(o.table, id) == 0 && o.now-o.contactOf(id).since < int64(o.cfg.Limits.ReportAge)
		}
	}
	in.Plan = o.plan().nodes
	return health.Judge(in)
}
