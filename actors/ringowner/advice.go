package ringowner

import (
	"fmt"
	"slices"

	"github.com/ringmaster/ringmaster/actors/health"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/messages"
)

// advice returns advice for placement rules that cannot be met. Nodes that were just
// added count, because they will solve such a problem soon.
func (p *planner) advice() []string {
	all := slices.Clone(p.plan().problems)
	eligible := p.eligible(true)
	if len(all) > 0 && len(eligible) > len(p.replicaHolders()) {
		all = p.planFor(eligible).Problems
	}
	for _, s := range p.cluster.table.GetStandings() {
		held := p.cluster.replicasOn(s.GetNodeId())
		if held == 0 {
			continue
		}
		holders := len(eligible)
		wanted := int(p.cluster.table.GetReplicationFactor())
		name := p.cluster.name(s.GetNodeId())
		switch s.GetState() {
		case messages.StandingState_STANDING_STATE_LEAVING:
			if holders < wanted {
				all = append(all, fmt.Sprintf("%s cannot leave: %d replicas need as many nodes, "+
					"and %d remain; add a node, or keep this one: ringmaster node recommission %s",
					name, wanted, holders, ring.Quoted(name)))
			}
		case messages.StandingState_STANDING_STATE_DEAD:
			if holders < wanted {
				fix := "add a node"
				if !ring.IsFormer(p.cluster.table, s.GetNodeId()) && !health.Replaced(p.cluster.table, s.GetNodeId()) {
					fix += ", or restart " + name
				}
				all = append(all, fmt.Sprintf("the replicas of %s cannot be rebuilt: %d replicas need as many nodes, and %d remain; %s",
					name, wanted, holders, fix))
			}
		case messages.StandingState_STANDING_STATE_QUARANTINED:
			all = append(all, fmt.Sprintf("%s receives no more replicas: %s; fix it, then run: ringmaster node recommission %s",
				name, s.GetReason(), ring.Quoted(name)))
		case messages.StandingState_STANDING_STATE_UNSPECIFIED, messages.StandingState_STANDING_STATE_DRAINED:
		}
	}
	if why := p.whyTooLarge(); why != "" {
		all = append(all, p.sizes.excess()+": "+why)
	}
	return slices.Concat(all, p.cluster.zoneAdvice())
}

// whyTooLarge returns why a group stays above Limits.SplitBytes; empty: none does, or it splits soon.
func (p *planner) whyTooLarge() string {
	if p.sizes.lasted(2) {
		return "it splits once all replicas on running nodes are complete, no group moves, and no member is dead or leaving"
	}
	return p.sizes.obstacle
}
