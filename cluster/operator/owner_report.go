package operator

import (
	"context"
	"time"

	"github.com/ringmaster/ringmaster/internal/apitypes"
)

// ownerTimeout limits the wait for the ring owner. A status works without its answer.
const ownerTimeout = time.Second

// OwnerReport is the part of a cluster's status that only the ring owner knows. The zero value means that it did not answer.
type OwnerReport struct {
	upgrade   string
	rebalance *apitypes.RebalanceView
	proposed  int
}

// AskOwner requests the report. get decodes the JSON at a path of any node.
func AskOwner(ctx context.Context, get func(ctx context.Context, path string, into any) error) (report OwnerReport) {
	ctx, cancel := context.WithTimeout(ctx, ownerTimeout)
	defer cancel()
	var upgrade apitypes.UpgradeView
	if get(ctx, apitypes.UpgradePath, &upgrade) == nil && upgrade.State != apitypes.UpgradeNone {
		report.upgrade = upgrade.Message
	}
	r := &apitypes.RebalanceView{}
	if get(ctx, "/v1/rebalance", r) != nil {
		return report
	}
	report.rebalance = r
	var plan apitypes.PlanView
	if r.Mode == apitypes.RebalanceManual && r.Approved == nil && get(ctx, "/v1/rebalance/plan", &plan) == nil {
		report.proposed = plan.Moving
	}
	return report
}

// AddOwner adds the ring owner's report.
func (c *ClusterStatus) AddOwner(report OwnerReport) {
	c.Upgrade, c.MovesProposed = report.upgrade, report.proposed
	r := report.rebalance
	if r == nil {
		return
	}
	c.Rebalance, c.Problems = r.Mode, r.Problems
	c.MovesUnderWay, c.MovesToCome = 0, 0
	for i := range r.Moves {
		if r.Moves[i].Since.IsZero() {
			c.MovesToCome++
		} else {
			c.MovesUnderWay++
		}
	}
	if c.MovesToCome > 0 {
		c.Waits = r.Waits // only pending moves can be blocked
	}
}
