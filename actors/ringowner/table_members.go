package ringowner

import (
	"slices"
	"strings"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/messages"
)

// formerMax limits the former members in the table, which every node stores at each change. A node
// that was dropped from this list is still not a member: the table lists none of its replicas, so
// they end when it returns.
const formerMax = 1000

// memberOf returns a member by its ID or name. The error lists all members.
func memberOf(table *messages.Table, who string) (*messages.Member, error) {
	if m := ring.MemberByID(table, who); m != nil {
		return m, nil
	}
	if m := ring.MemberByName(table, who); m != nil {
		return m, nil
	}
	var names []string
	for _, m := range table.GetMembers() {
		names = append(names, m.GetName())
	}
	slices.Sort(names)
	return nil, actors.Reject(RejectUnknown, "the cluster has no member %q; its members are %s", who, strings.Join(names, ", "))
}

// stateIndex returns the index of a member's state.
func stateIndex(table *messages.Table, nodeID string) (at int, found bool) {
	return slices.BinarySearchFunc(table.GetStandings(), nodeID, func(s *messages.Standing, id string) int {
		return strings.Compare(s.GetNodeId(), id)
	})
}

// changeState changes the state of a member.
func changeState(tx *actors.Tx[*messages.Table], m *messages.StandRequest) (*messages.RingChange, error) {
	table := tx.State
	member, err := memberOf(table, m.GetNode())
	if err != nil {
		return nil, err
	}
	if _, known := stateNames[m.GetState()]; !known {
		return nil, actors.Reject(RejectInvalid, "%d is not a member state", m.GetState())
	}
	if ring.MemberState(table, member.GetNodeId()).GetState() == m.GetState() {
		return &messages.RingChange{Epoch: table.GetEpoch()}, nil
	}
	setState(tx, member, m.GetState(), m.GetReason())
	return advance(table), nil
}

// stateNames completes "the node is ...".
var stateNames = map[messages.StandingState]string{ //nolint:gochecknoglobals // constant
	messages.StandingState_STANDING_STATE_UNSPECIFIED: "back in service",
	messages.StandingState_STANDING_STATE_DRAINED:     "drained",
	messages.StandingState_STANDING_STATE_LEAVING:     "being decommissioned",
	messages.StandingState_STANDING_STATE_DEAD:        "considered dead",
	messages.StandingState_STANDING_STATE_QUARANTINED: "quarantined",
}

// stateEffects describes the consequence of each state.
var stateEffects = map[messages.StandingState]string{ //nolint:gochecknoglobals // constant
	messages.StandingState_STANDING_STATE_DRAINED:     ": masterships move away, replicas stay",
	messages.StandingState_STANDING_STATE_LEAVING:     ": its replicas move away",
	messages.StandingState_STANDING_STATE_DEAD:        ": its replicas are rebuilt elsewhere",
	messages.StandingState_STANDING_STATE_QUARANTINED: ": it receives no more replicas",
}

// setState stores the state of a member and emits an event.
func setState(tx *actors.Tx[*messages.Table], member *messages.Member, state messages.StandingState, reason string) {
	table := tx.State
	at, found := stateIndex(table, member.GetNodeId())
	if found {
		table.Standings = slices.Delete(table.Standings, at, at+1)
	}
	if state != messages.StandingState_STANDING_STATE_UNSPECIFIED {
		s := &messages.Standing{NodeId: member.GetNodeId(), State: state, Since: tx.Now().UnixNano(), Reason: reason}
		table.Standings = slices.Insert(table.Standings, at, s)
	}
	text := member.GetName() + " is " + stateNames[state] + stateEffects[state]
	if reason != "" {
		text += " (" + reason + ")"
	}
	emit(tx, MemberStanding, member.GetName(), nil, "%s", text)
}

// remove turns a member without replicas into a former member.
func remove(tx *actors.Tx[*messages.Table], m *messages.RemoveRequest) (*messages.RingChange, error) {
	table := tx.State
	if ring.IsFormer(table, m.GetNode()) && ring.MemberByID(table, m.GetNode()) == nil {
		return &messages.RingChange{Epoch: table.GetEpoch()}, nil // a repeated removal succeeds
	}
	member, err := memberOf(table, m.GetNode())
	if err != nil {
		return nil, err
	}
	id := member.GetNodeId()
	if n := replicasOn(table, id); n > 0 {
		return nil, actors.Reject(RejectHolds, "%s has %d replicas, or is about to receive them; decommission it first",
			member.GetName(), n)
	}
	if len(table.GetMembers()) == 1 {
		return nil, actors.Reject(RejectInvalid, "%s is the only member", member.GetName())
	}
	table.Members = slices.DeleteFunc(table.Members, func(o *messages.Member) bool { return o.GetNodeId() == id })
	if at, found := stateIndex(table, id); found {
		table.Standings = slices.Delete(table.Standings, at, at+1)
	}
	setBlank(table, id, false)
	if !ring.IsFormer(table, id) {
		table.Former = append(table.Former,
			&messages.FormerMember{NodeId: id, Name: member.GetName(), Since: tx.Now().UnixNano(), Reason: m.GetReason()})
	}
	if over := len(table.Former) - formerMax; over > 0 {
		table.Former = slices.Delete(table.Former, 0, over)
	}
	emit(tx, MemberRemoved, member.GetName(), nil, "%s was removed from the cluster: %s", member.GetName(), m.GetReason())
	return advance(table), nil
}

// forget removes a member that never had a replica. It may register again, unlike a
// former member, whose votes and writes other nodes may remember.
func forget(tx *actors.Tx[*messages.Table], m *messages.RemoveRequest) (*messages.RingChange, error) {
	table := tx.State
	member := ring.MemberByID(table, m.GetNode())
	switch {
	case member == nil:
		return &messages.RingChange{Epoch: table.GetEpoch()}, nil
	case !isBlank(table, m.GetNode()) || replicasOn(table, m.GetNode()) > 0:
		return nil, actors.Reject(RejectHolds, "%s has or had replicas; decommission it", member.GetName())
	}
	table.Members = slices.DeleteFunc(table.GetMembers(), func(o *messages.Member) bool { return o == member })
	if at, found := stateIndex(table, m.GetNode()); found {
		table.Standings = slices.Delete(table.Standings, at, at+1)
	}
	setBlank(table, m.GetNode(), false)
	emit(tx, MemberRemoved, member.GetName(), nil, "%s was removed from the cluster: %s", member.GetName(), m.GetReason())
	return advance(table), nil
}

func isBlank(table *messages.Table, nodeID string) bool {
	_, found := slices.BinarySearch(table.GetBlank(), nodeID)
	return found
}

// setBlank records whether a member never had a replica.
func setBlank(table *messages.Table, nodeID string, blank bool) {
	switch at, found := slices.BinarySearch(table.GetBlank(), nodeID); {
	case blank && !found:
		table.Blank = slices.Insert(table.GetBlank(), at, nodeID)
	case !blank && found:
		table.Blank = slices.Delete(table.GetBlank(), at, at+1)
	}
}

// replicasOn counts the partitions with a current or target replica on a node.
func replicasOn(table *messages.Table, nodeID string) int {
	on := func(r *messages.ReplicaAddress) bool { return r.GetNodeId() == nodeID }
	n := 0
	for _, a := range table.GetAssignments() {
		if slices.ContainsFunc(a.GetReplicas(), on) || slices.ContainsFunc(a.GetTarget(), on) {
			n++
		}
	}
	return n
}
