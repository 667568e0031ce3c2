package ringowner

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors/fault"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// membership decides who is a member, and in which state.
type membership struct {
	*env
	cluster *clusterState
	// attempts maps each node's ID to the newest attempt to register it.
	attempts map[string]attempt
	// rejections maps each node whose newest entry the table rejected to the reason.
	rejections map[string]string
	// unregistered are the nodes that wait for the next batch. batch has the entries of the last one, until the next table
	// shows which of them it took.
	unregistered map[string]bool
	batch        []*messages.Member
	// emptySince maps each member without replicas to the epoch since which all tables, up to notedEpoch, agree on
	// that. Its report of any of these epochs counts, so that one removal does not delay the next.
	emptySince map[string]uint64
	notedEpoch uint64
}

// attempt is an attempt to register a node.
type attempt struct {
	// replaces is the member whose name the node takes, if any.
	replaces string
	// refused is the entry that the table rejected. It is not retried on the same table, unless it
	// may replace another member.
	refused *messages.Member
	// batched is the entry that was last sent together with others. If the table skipped it, it is sent alone, for the reason.
	batched *messages.Member
}

// registration returns the request that updates a node's entry in the table; nil: none is due.
func (ms *membership) registration(member *messages.Member) *messages.RegisterMemberRequest {
	id := member.GetNodeId()
	if ms.isRegistered(member) {
		return nil
	}
	last := ms.attempts[id]
	replaces := ms.replaced(member)
	if last.refused != nil && proto.Equal(last.refused, member) && last.replaces == replaces {
		return nil
	}
	ms.attempts[id] = attempt{replaces, last.refused, last.batched}
	return &messages.RegisterMemberRequest{Member: member, Replaces: replaces}
}

// isRegistered reports whether the table has a node's entry, or a newer one.
func (ms *membership) isRegistered(member *messages.Member) bool {
	entry := ring.MemberByID(ms.cluster.table, member.GetNodeId())
	return proto.Equal(entry, member) || isOutdated(member, entry)
}

func (ms *membership) registered(member *messages.Member) {
	delete(ms.rejections, member.GetNodeId())
	ms.observe(Event{Kind: Registered, Node: member.GetNodeId()})
	ms.cfg.Logger.Info("member registered", "peer", member.GetNodeId(), "name", member.GetName(), "boot", member.GetBoot())
}

// batchMax limits a batch of registrations. Each node emits an event, and a turn's effects are limited.
const batchMax = 64

// awaitsBatch reports whether a node's entry goes to the table with the next batch. Each new table goes to all
// nodes, so one table for each node would cost the square of their number. The table rejects a former member, whose
// batch would only delay other commands.
func (ms *membership) awaitsBatch(member *messages.Member) bool {
	id := member.GetNodeId()
	return len(ms.cluster.reports) >= protocol.ManyMembers && !ring.IsFormer(ms.cluster.table, id) &&
		!proto.Equal(ms.attempts[id].batched, member)
}

// registerWaiting registers the nodes that wait for a batch.
func (ms *membership) registerWaiting() *command {
	batch := &messages.RegisterMembersRequest{}
	for _, id := range slices.Sorted(maps.Keys(ms.unregistered)) {
		member := ms.cluster.reports[id].GetMember()
		if len(batch.GetMembers()) == batchMax {
			break
		}
		delete(ms.unregistered, id)
		if request := ms.registration(member); request != nil {
			batch.Members = append(batch.Members, request)
		}
	}
	if len(batch.GetMembers()) == 0 {
		return nil
	}
	return newCommand(registerAll.Name(), batch, func() {
		for _, request := range batch.GetMembers() {
			member := request.GetMember()
			ms.attempts[member.GetNodeId()] = attempt{replaces: request.GetReplaces(), batched: member}
			ms.batch = append(ms.batch, member)
		}
	})
}

// replaced returns the silent member whose name a new node has taken. Empty: the name is
// free, or its owner is alive.
func (ms *membership) replaced(member *messages.Member) string {
	other := ring.MemberByName(ms.cluster.table, member.GetName())
	if other == nil || other.GetNodeId() == member.GetNodeId() || ms.cluster.reporting(other.GetNodeId()) {
		return ""
	}
	if ms.cluster.silentFor(other.GetNodeId()) <= 2*ms.cfg.Limits.ReportAge {
		return "" // it may not have reported to the new owner yet
	}
	return other.GetNodeId()
}

// onRegistered handles the table's reply to a node's entry. Without a definite reply, the node's
// next report causes another attempt.
func (ms *membership) onRegistered(member *messages.Member, reply *messages.Reply) {
	switch reply.GetCode() {
	case messages.Code_CODE_OK:
		ms.registered(member)
	case messages.Code_CODE_REJECTED:
		ms.rejections[member.GetNodeId()] = reply.GetRejection().GetMessage()
		ms.attempts[member.GetNodeId()] = attempt{ms.attempts[member.GetNodeId()].replaces, member, member}
		ms.observe(Event{Kind: RegisterRefused, Node: member.GetNodeId(), Detail: reply.GetRejection().GetCode()})
		ms.cfg.Logger.Warn("member registration rejected", "peer", member.GetNodeId(), "name", member.GetName(),
			"code", reply.GetRejection().GetCode(), "reason", reply.GetRejection().GetMessage())
	}
}

// onNewTable allows rejected entries to be tried again.
func (ms *membership) onNewTable() {
	for _, member := range ms.batch {
		if ms.isRegistered(member) {
			ms.registered(member)
		}
	}
	ms.batch = nil
	ms.noteEmptyMembers()
	for id, a := range ms.attempts {
		ms.attempts[id] = attempt{replaces: a.replaces, batched: a.batched}
	}
}

// forgetMembers forgets silent members that never had a replica. This needs no majority of the members: many
// short-lived members would prevent a majority.
func (ms *membership) forgetMembers() *command {
	for _, id := range ms.cluster.table.GetBlank() {
		silent := ms.cluster.silentFor(id)
		if ms.cluster.reporting(id) || silent < ms.cfg.Limits.ForgetAfter || ms.cluster.replicasOn(id) > 0 ||
			ms.cluster.memberState(id) != messages.StandingState_STANDING_STATE_UNSPECIFIED {
			continue
		}
		reason := fmt.Sprintf("it had no replicas and has not reported for %v", silent.Round(time.Second))
		return newCommand(Forget.Name(), &messages.RemoveRequest{Node: id, Reason: reason}, func() {
			ms.observe(Event{Kind: Removed, Node: id, Detail: reason})
			ms.cfg.Logger.Info("member without replicas removed", "peer", id, "reason", reason)
		})
	}
	return nil
}

// updateStates updates the members' states. A member that is silent for too long is dead, a member that has
// returned is in service, and a member with too many failures is quarantined.
func (ms *membership) updateStates() *command {
	if !ms.cluster.majorityReports() {
		return nil
	}
	for _, m := range ms.cluster.table.GetMembers() {
		id := m.GetNodeId()
		state, reason, decided := ms.nextState(id)
		if !decided {
			continue
		}
		return newCommand(Stand.Name(), &messages.StandRequest{Node: id, State: state, Reason: reason}, func() {
			ms.observe(Event{Kind: MemberStateChanged, Node: id, Detail: state.String()})
			ms.cfg.Logger.Warn("member state changed", "peer", id, "name", m.GetName(), "state", stateNames[state], "reason", reason)
		})
	}
	return nil
}

// nextState returns the new state of a member, if it should change.
func (ms *membership) nextState(id string) (state messages.StandingState, reason string, decided bool) {
	now := ms.cluster.memberState(id)
	limits := ms.cfg.Limits
	silent := ms.cluster.silentFor(id)
	after := limits.ReplaceAfter
	if fault.Planted(ms.cfg.Faults, "dead-at-once") {
		after = 0
	}
	switch {
	case now == messages.StandingState_STANDING_STATE_DEAD && ring.IsFormer(ms.cluster.table, id):
		// A recovery has removed the member. It stays dead, even if it reports.
	case now == messages.StandingState_STANDING_STATE_DEAD:
		if ms.cluster.reporting(id) && ms.cluster.stableIn(id) == 0 {
			return messages.StandingState_STANDING_STATE_UNSPECIFIED, "it reports again", true
		}
	case now == messages.StandingState_STANDING_STATE_LEAVING:
		// Its replicas move away in any case. As a dead member, it would return to service with its next reports.
	case !ms.cluster.reporting(id) && silent >= after && ms.cluster.outageGrace(id) == 0:
		return messages.StandingState_STANDING_STATE_DEAD, fmt.Sprintf("it has not reported for %v", silent.Round(time.Second)), true
	case now == messages.StandingState_STANDING_STATE_UNSPECIFIED && ms.cluster.failures(id) >= limits.FailuresMax:
		return messages.StandingState_STANDING_STATE_QUARANTINED,
			fmt.Sprintf("%d of its replicas failed within %v", ms.cluster.failures(id), limits.FailurePeriod), true
	}
	return 0, "", false
}

// noteEmptyMembers updates emptySince for a new table. A table that this owner has missed may have had a replica for any member.
func (ms *membership) noteEmptyMembers() {
	before := ms.emptySince
	epoch := ms.cluster.table.GetEpoch()
	if epoch != ms.notedEpoch+1 {
		before = nil
	}
	ms.emptySince, ms.notedEpoch = map[string]uint64{}, epoch
	for _, m := range ms.cluster.table.GetMembers() {
		if id := m.GetNodeId(); ms.cluster.replicasOn(id) == 0 {
			ms.emptySince[id] = cmp.Or(before[id], epoch)
		}
	}
}

// removeMembers removes members that are leaving or dead and have no replicas.
func (ms *membership) removeMembers() *command {
	for _, s := range ms.cluster.table.GetStandings() {
		leaves := s.GetState() == messages.StandingState_STANDING_STATE_LEAVING
		dead := s.GetState() == messages.StandingState_STANDING_STATE_DEAD && !ms.cluster.reporting(s.GetNodeId())
		if (!leaves && !dead) || ms.cluster.replicasOn(s.GetNodeId()) > 0 ||
			len(ms.cluster.table.GetMembers()) == 1 || !ms.isUnused(s.GetNodeId()) {
			continue
		}
		id := s.GetNodeId()
		reason := "it was decommissioned"
		if dead {
			reason = "it was dead, and its replicas were rebuilt elsewhere: " + s.GetReason()
		}
		return newCommand(Remove.Name(), &messages.RemoveRequest{Node: id, Reason: reason}, func() {
			ms.observe(Event{Kind: Removed, Node: id, Detail: reason})
			ms.cfg.Logger.Info("member removed", "peer", id, "reason", reason)
		})
	}
	return nil
}

// isUnused reports whether a member can be removed without data loss. Groups follow the table with a delay, so
// a group may still have votes on a node for which the table lists no replica. A live member therefore has to
// report that it has no replicas. For a silent member, the masters have to report that every group that is not
// lost matches the table.
func (ms *membership) isUnused(id string) bool {
	if ms.cluster.reporting(id) {
		r := ms.cluster.reports[id]
		return r.GetEpoch() >= ms.emptySince[id] && len(r.GetReplicas()) == 0
	}
	masters := ms.cluster.masters()
	lost := ring.Lost(ms.cluster.table)
	for _, a := range ms.cluster.groups {
		if slices.Contains(lost, a.GetPartition()) {
			continue
		}
		m := masters[protocol.GroupOf(a)]
		if !ms.cluster.reporting(m.node) || m.GetTableEpoch() < ms.cluster.table.GetEpoch() {
			return false
		}
		for _, vote := range slices.Concat(m.GetVoters(), m.GetOutgoing()) {
			if !slices.ContainsFunc(slices.Concat(a.GetReplicas(), a.GetTarget()), func(r *messages.ReplicaAddress) bool {
				return r.GetReplicaId() == vote
			}) {
				return false
			}
		}
	}
	return true
}
