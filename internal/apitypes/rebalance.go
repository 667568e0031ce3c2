package apitypes

import (
	"slices"
	"time"

	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// RebalanceView is the response of GET /v1/rebalance: the moves of the ring owner.
type RebalanceView struct {
	// Node is the name of the responding node, Owner the name of the ring owner.
	Node  string `json:"node"`
	Owner string `json:"owner"`
	Epoch uint64 `json:"epoch"`
	// Mode is "auto" if moves start automatically, "manual" if they wait for a plan to be
	// applied.
	Mode string `json:"mode"`
	// Waits says what blocks new moves; empty: nothing.
	Waits string `json:"waits,omitempty"`
	// Approved is the applied plan whose moves are not done yet.
	Approved *ApprovedStatus `json:"approved,omitempty"`
	// Moves are the running moves, followed by the pending ones.
	Moves []MoveView `json:"moves"`
	// Problems are placement rules that the current members cannot satisfy.
	Problems []string `json:"problems"`
	// Members are the members as the ring owner sees them.
	Members []OwnerMemberView `json:"members"`
	// Joining are the nodes that wait to be registered or for their first replicas.
	Joining []JoiningNode `json:"joining,omitempty"`
}

// Values of RebalanceView.Mode.
const (
	RebalanceAuto   = "auto"
	RebalanceManual = "manual"
)

// MoveView is the move of one partition.
type MoveView struct {
	// Group is the first of the partitions that share a log and move together.
	Group     uint64 `json:"group,omitempty"`
	Partition uint64 `json:"partition"`
	// From and To are the nodes with a replica before and after the move, Added and Removed
	// the nodes that get or lose one.
	From    []string `json:"from"`
	To      []string `json:"to"`
	Added   []string `json:"added"`
	Removed []string `json:"removed"`
	Reason  string   `json:"reason"`
	// Step describes the current step. Percent is the estimated progress of the slowest new
	// replica.
	Step    string `json:"step,omitempty"`
	Percent int    `json:"percent"`
	// Since is when the move began; zero: pending.
	Since   time.Time    `json:"since,omitzero"`
	Copying []CopyStatus `json:"copying,omitempty"`
}

// OwnerMemberView is a member as the ring owner sees it.
type OwnerMemberView struct {
	Name     string `json:"name"`
	Standing string `json:"standing,omitempty"`
	// ReportAgeMillis is the age of its newest report; Silent means that there is none.
	ReportAgeMillis uint64 `json:"report_age_ms"`
	Silent          bool   `json:"silent,omitempty"`
	// SettlesMillis is how much longer it must report without a gap before replicas move to
	// it.
	SettlesMillis uint64 `json:"settles_ms,omitempty"`
	Copies        int    `json:"copies"`
	Masters       int    `json:"masters"`
	// Failures counts the replicas that failed there recently.
	Failures int `json:"failures,omitempty"`
}

// ApprovedStatus is an applied plan whose moves are not done yet.
type ApprovedStatus struct {
	ID    string    `json:"id"`
	Since time.Time `json:"since,omitzero"`
	// Partitions is how many partitions the plan moves, Waiting how many of the moves have
	// not begun.
	Partitions int `json:"partitions"`
	Waiting    int `json:"waiting"`
}

// ApplyView is the response of POST /v1/rebalance/apply.
type ApplyView struct {
	Node   string `json:"node"`
	ID     string `json:"id"`
	Epoch  uint64 `json:"epoch"`
	Moving int    `json:"moving"`
	// Already means that the plan was applied before, and its moves are not done yet.
	Already bool `json:"already,omitempty"`
}

// CancelView is the response of POST /v1/rebalance/cancel.
type CancelView struct {
	Node string `json:"node"`
	// ID is the canceled plan; empty: there was none.
	ID    string `json:"id"`
	Epoch uint64 `json:"epoch"`
	// UnderWay counts the running moves, which continue.
	UnderWay int `json:"under_way"`
}

// RebalanceOf combines the ring owner's view with the table of the responding node.
func RebalanceOf(node string, table *messages.Table, view *messages.OwnerView) RebalanceView {
	out := RebalanceView{
		Node: node, Owner: ring.NameOf(table, view.GetNodeId()), Epoch: view.GetEpoch(), Mode: modeOf(view), Waits: view.GetWaits(),
		Approved: ApprovedOf(table), Moves: []MoveView{}, Problems: nonNil(view.GetWishes()), Members: []OwnerMemberView{},
	}
	for _, m := range view.GetMoves() {
		out.Moves = append(out.Moves, moveOf(table, m))
	}
	for _, m := range view.GetMembers() {
		out.Members = append(out.Members, OwnerMemberView{
			Name: ring.NameOf(table, m.GetNodeId()), Standing: StandingName(m.GetState()),
			ReportAgeMillis: m.GetReportAgeMs(), Silent: m.GetSilent(),
			SettlesMillis: m.GetSettlesMs(), Copies: int(m.GetReplicas()), Masters: int(m.GetMasters()), Failures: int(m.GetFailures()),
		})
	}
	return out
}

// nonNil makes an empty list appear as [] in JSON, not as null.
func nonNil(list []string) []string {
	if list == nil {
		return []string{}
	}
	return list
}

func modeOf(view *messages.OwnerView) string {
	if view.GetAutomatic() {
		return RebalanceAuto
	}
	return RebalanceManual
}

// ApprovedOf returns the applied plan in a ring's table; nil if there is none.
func ApprovedOf(table *messages.Table) *ApprovedStatus {
	plan := table.GetApproved()
	if plan == nil {
		return nil
	}
	out := &ApprovedStatus{ID: plan.GetId(), Since: protocol.TimeOf(plan.GetSince()), Partitions: len(plan.GetAssignments())}
	for _, wanted := range plan.GetAssignments() {
		if at := wanted.GetPartition(); at < uint64(len(table.GetAssignments())) && len(table.GetAssignments()[at].GetTarget()) == 0 &&
			!sameNodes(table.GetAssignments()[at].GetReplicas(), protocol.Destination(wanted)) {
			out.Waiting++
		}
	}
	return out
}

func sameNodes(a, b []*messages.ReplicaAddress) bool {
	return slices.EqualFunc(a, b, func(x, y *messages.ReplicaAddress) bool { return x.GetNodeId() == y.GetNodeId() })
}

// moveOf converts a move of the ring owner.
func moveOf(table *messages.Table, m *messages.OwnerMove) MoveView {
	v := changeOf(table, m.GetFrom(), m.GetTo())
	v.Partition = m.GetPartition()
	v.Reason = m.GetReason()
	v.Step = m.GetStep()
	v.Since = protocol.TimeOf(m.GetSince())
	v.Group = ring.GroupOf(table, v.Partition)
	nodes := map[uint64]string{}
	for _, r := range m.GetTo() {
		nodes[r.GetReplicaId()] = ring.NameOf(table, r.GetNodeId())
	}
	v.Copying = CopyingOf(m.GetCopies(), nodes)
	v.Percent = percentOf(v.Copying)
	return v
}

// changeOf finds the nodes that get or lose a replica.
func changeOf(table *messages.Table, from, to []*messages.ReplicaAddress) MoveView {
	v := MoveView{From: NamesOf(table, from), To: NamesOf(table, to), Added: []string{}, Removed: []string{}}
	for _, name := range v.To {
		if !slices.Contains(v.From, name) {
			v.Added = append(v.Added, name)
		}
	}
	for _, name := range v.From {
		if !slices.Contains(v.To, name) {
			v.Removed = append(v.Removed, name)
		}
	}
	return v
}

// CopyingOf converts the progress of new replicas; nodes has their names by replica ID.
func CopyingOf(replicas []*messages.CopyProgress, nodes map[uint64]string) []CopyStatus {
	var out []CopyStatus
	for _, c := range replicas {
		out = append(out, CopyStatus{
			Node: nodes[c.GetReplicaId()], Match: c.GetMatch(), Last: c.GetLast(),
			SnapshotSent: c.GetSnapshotSent(), SnapshotTotal: c.GetSnapshotTotal(), Step: c.GetStep(),
		})
	}
	return out
}

// percentOf is the progress of the slowest new replica. The last percent is the update of
// the ring's table, so the result is at most 99.
func percentOf(replicas []CopyStatus) int {
	percent := -1
	for _, c := range replicas {
		done := uint64(0)
		switch {
		case c.SnapshotTotal > 0:
			done = 100 * min(c.SnapshotSent, c.SnapshotTotal) / c.SnapshotTotal
		case c.Last > 0:
			done = 100 * min(c.Match, c.Last) / c.Last
		}
		if p := int(min(done, 99)); percent < 0 || p < percent {
			percent = p
		}
	}
	return max(percent, 0)
}
