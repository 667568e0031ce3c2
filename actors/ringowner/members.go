package ringowner

import (
	"fmt"
	"slices"
	"time"

	"github.com/ringmaster/ringmaster/actors/fault"
	"github.com/ringmaster/ringmaster/actors/internal/group"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/messages"
)

// forgetMembers forgets silent members that never had a replica. This needs no majority of
// the members: many short-lived members would prevent one.
func (o *owner) forgetMembers() bool {
	for _, id := range o.table.GetBlank() {
		silent := o.silentFor(id)
		if o.reporting(id) || silent < o.cfg.Limits.ForgetAfter || replicasOn(o.table, id) > 0 || o.memberState(id) != messages.StandingState_STANDING_STATE_UNSPECIFIED {
			continue
		}
		reason := fmt.Sprintf("it had no replicas and has not reported for %v", silent.Round(time.Second))
		return o.command(Forget.Name(), &messages.RemoveRequest{Node: id, Reason: reason}, func() {
			o.observe(Event{Kind: Removed, Node: id, Detail: reason})
			o.cfg.Logger.Info("member without replicas removed", "peer", id, "reason", reason)
		})
	}
	return false
}

// updateStates updates the members' states: one that is silent for too long is dead,
// one that returned is in service, one with too many failures is quarantined.
func (o *owner) updateStates() bool {
	if !o.majorityReports() {
		return false
	}
	for _, m := range o.table.GetMembers() {
		id := m.GetNodeId()
		state, reason, decided := o.nextState(id)
		if !decided {
			continue
		}
		return o.command(Stand.Name(), &messages.StandRequest{Node: id, State: state, Reason: reason}, func() {
			o.observe(Event{Kind: Stood, Node: id, Detail: state.String()})
			o.cfg.Logger.Warn("member state changed", "peer", id, "name", m.GetName(), "state", stateNames[state], "reason", reason)
		})
	}
	return false
}

// nextState returns the new state of a member, if it should change.
func (o *owner) nextState(id string) (state messages.StandingState, reason string, decided bool) {
	now, limits := o.memberState(id), o.cfg.Limits
	silent, after := o.silentFor(id), limits.ReplaceAfter
	if fault.Planted(o.cfg.Faults, "dead-at-once") {
		after = 0
	}
	switch {
	case now == messages.StandingState_STANDING_STATE_DEAD && ring.IsFormer(o.table, id):
		// A recovery removed it. It stays dead, even if it reports.
	case now == messages.StandingState_STANDING_STATE_DEAD:
		if o.reporting(id) && o.stableIn(id) == 0 {
			return messages.StandingState_STANDING_STATE_UNSPECIFIED, "it reports again", true
		}
	case now == messages.StandingState_STANDING_STATE_LEAVING:
	case !o.reporting(id) && silent >= after:
		return messages.StandingState_STANDING_STATE_DEAD, fmt.Sprintf("it has not reported for %v", silent.Round(time.Second)), true
	case now == messages.StandingState_STANDING_STATE_UNSPECIFIED && o.failures(id) >= limits.FailuresMax:
		return messages.StandingState_STANDING_STATE_QUARANTINED,
			fmt.Sprintf("%d of its replicas failed within %v", o.failures(id), limits.FailurePeriod), true
	}
	return 0, "", false
}

// removeMembers removes members that are leaving or dead and have no replicas.
func (o *owner) removeMembers() bool {
	for _, s := range o.table.GetStandings() {
		leaves := s.GetState() == messages.StandingState_STANDING_STATE_LEAVING
		dead := s.GetState() == messages.StandingState_STANDING_STATE_DEAD && !o.reporting(s.GetNodeId())
		if !leaves && !dead || replicasOn(o.table, s.GetNodeId()) > 0 || len(o.table.GetMembers()) == 1 || !o.isUnused(s.GetNodeId()) {
			continue
		}
		id, reason := s.GetNodeId(), "it was decommissioned"
		if dead {
			reason = "it was dead, and its replicas were rebuilt elsewhere: " + s.GetReason()
		}
		return o.command(Remove.Name(), &messages.RemoveRequest{Node: id, Reason: reason}, func() {
			o.observe(Event{Kind: Removed, Node: id, Detail: reason})
			o.cfg.Logger.Info("member removed", "peer", id, "reason", reason)
		})
	}
	return false
}

// isUnused reports whether a member can be removed without data loss. Groups follow the
// table with a delay, so one may still have votes on a node for which the table lists no
// replica. A live member therefore has to report that it has none. For a silent one, the
// masters have to report that every group that is not lost matches the table.
func (o *owner) isUnused(id string) bool {
	if o.reporting(id) {
		r := o.reports[id]
		return r.GetEpoch() >= o.table.GetEpoch() && len(r.GetReplicas()) == 0
	}
	masters, lost := o.masters(), ring.Lost(o.table)
	for _, a := range o.groups {
		if slices.Contains(lost, a.GetPartition()) {
			continue
		}
		m := masters[group.Of(a)]
		if !o.reporting(m.node) || m.GetTableEpoch() < o.table.GetEpoch() {
			return false
		}
		for _, vote := range slices.Concat(m.GetVoters(), m.GetOutgoing()) {
			if !slices.ContainsFunc(slices.Concat(a.GetReplicas(), a.GetTarget()), func(r *messages.ReplicaAddress) bool { return r.GetReplicaId() == vote }) {
				return false
			}
		}
	}
	return true
}
