package ringowner

import (
	"github.com/ringmaster/ringmaster/actors/fault"
	"github.com/ringmaster/ringmaster/actors/health"
	"github.com/ringmaster/ringmaster/messages"
)

// verdict assesses the cluster's health. It is nil while a new owner is still waiting for
// reports.
func verdict(c *clusterState, p *planner) *messages.ClusterHealth {
	if c.awaitsReports() {
		return nil
	}
	in := &health.Input{
		Table: c.table, Reports: map[string]*messages.NodeReport{}, Fresh: map[string]bool{},
		TrustTable: fault.Planted(c.cfg.Faults, "verdict-by-table"),
	}
	for _, m := range c.table.GetMembers() {
		if id := m.GetNodeId(); c.reporting(id) {
			in.Reports[id] = c.reports[id].NodeReport
			in.Fresh[id] = replicasOn(c.table, id) == 0 && c.now-c.contactOf(id).since < int64(c.cfg.Limits.ReportAge)
		}
	}
	in.Plan = p.plan().nodes
	return health.Judge(in)
}
