package operator

import (
	"cmp"
	"slices"
	"time"

	"github.com/ringmaster/ringmaster/internal/apitypes"
)

// Partition is a partition as all nodes see it together.
type Partition struct {
	ID     uint64 `json:"id"`
	Term   uint64 `json:"term"`
	Master string `json:"master"`
	// Group is the first of the partitions that share its log.
	Group uint64 `json:"group,omitempty"`
	// State is one of the constants below.
	State string `json:"state"`
	// Blocked is why its master does not serve calls; empty: it does.
	Blocked string `json:"blocked,omitempty"`
	// Lag is how many log entries the slowest slave lacks.
	Lag      uint64    `json:"lag"`
	Commit   uint64    `json:"commit"`
	Applied  uint64    `json:"applied"`
	Replicas []Replica `json:"copies"`
	// Bytes is the approximate size of a replica on disk, CallsPerSec the recent load.
	Bytes       uint64  `json:"bytes"`
	CallsPerSec float64 `json:"calls_per_s"`
	// Target are the nodes that the replicas move to; empty: they stay.
	Target     []string              `json:"target,omitempty"`
	MoveReason string                `json:"move_reason,omitempty"`
	MoveSince  time.Time             `json:"move_since,omitzero"`
	Step       string                `json:"step,omitempty"`
	Copying    []apitypes.CopyStatus `json:"copying,omitempty"`
	// Voters are the nodes whose replicas count for the majority.
	Voters []string `json:"-"`
}

// Replica is one replica of a partition.
type Replica struct {
	Node string `json:"node"`
	Role string `json:"role"`
	Up   bool   `json:"up"`
	// Commit is 0 if the node did not answer.
	Commit  uint64 `json:"commit"`
	Failure string `json:"failure,omitempty"`
	// Arriving: it is being created. Leaving: it is removed once the others exist.
	Arriving bool `json:"arriving,omitempty"`
	Leaving  bool `json:"leaving,omitempty"`
}

// States of a Partition.
const (
	StateOK         = "ok"
	StateBehind     = "behind"
	StateMoving     = "moving"
	StateMissing    = "copy missing"
	StateBlocked    = "blocked"
	StateNoMaster   = "no master"
	StateNoMajority = "no majority"
)

// behindMin is the lag at which a slave is behind: under load a few entries are always in
// flight, and the views of the nodes are not from the same instant.
const behindMin = 1000

// mergePartition combines what the nodes report about a partition.
func mergePartition(seen *apitypes.PartitionStatus, views map[string]*apitypes.Status, up map[string]bool) Partition {
	p := Partition{
		ID: seen.ID, Group: seen.Group, Term: seen.Term, Replicas: []Replica{},
		Target: seen.Target, MoveReason: seen.MoveReason, MoveSince: seen.MoveSince,
		Voters: seen.Replicas,
	}
	if up[seen.Master] {
		p.Master = seen.Master
	}
	for _, name := range seen.Replicas {
		p.add(Replica{Node: name, Leaving: len(seen.Target) > 0 && !slices.Contains(seen.Target, name)}, views[name], up[name])
	}
	for _, name := range seen.Target {
		if !slices.Contains(seen.Replicas, name) {
			p.add(Replica{Node: name, Arriving: true}, views[name], up[name])
		}
	}
	if len(p.Target) > 0 && p.Step == "" {
		p.Step = "waiting for its master"
	}
	p.setState()
	return p
}

// add adds a replica with what its own node reports about it.
func (p *Partition) add(r Replica, view *apitypes.Status, up bool) {
	r.Up = up
	own := partitionOf(view, p.ID)
	if own == nil {
		p.Replicas = append(p.Replicas, r)
		return
	}
	r.Role, r.Commit, r.Failure = own.Role, own.Commit, own.Failure
	r.Up = own.Role != apitypes.RoleStopped && own.Role != apitypes.RoleNone
	if own.Role == apitypes.RoleMaster && own.Term >= p.Term {
		p.Master, p.Term = r.Node, own.Term
		p.Blocked = cmp.Or(own.Blocked, own.Outdated)
		p.Step = stepOf(own)
		p.CallsPerSec, p.Copying = own.CallsPerSec, own.Copying
		if len(own.Voters) > 0 {
			p.Voters = own.Voters
		}
	}
	p.Bytes = max(p.Bytes, own.Bytes)
	p.Commit, p.Applied = max(p.Commit, own.Commit), max(p.Applied, own.Applied)
	p.Replicas = append(p.Replicas, r)
}

// stepOf is the current step of a move, as the master reports it.
func stepOf(own *apitypes.PartitionStatus) string {
	switch {
	case len(own.Target) == 0:
		return ""
	case len(own.Copying) > 0 && own.Copying[0].Step != "":
		return own.Copying[0].Step
	case len(own.Outgoing) > 0:
		return "switching to the new replicas"
	case len(own.Learners) > 0:
		return "new replicas are catching up"
	}
	return "starting"
}

// live counts the replicas that vote and are up.
func (p *Partition) live() int {
	live := 0
	for _, r := range p.Replicas {
		if r.Up && slices.Contains(p.Voters, r.Node) {
			live++
		}
	}
	return live
}

// setState derives the state from the replicas.
func (p *Partition) setState() {
	p.State = StateOK
	for _, r := range p.Replicas {
		if r.Up && r.Commit > 0 && !r.Arriving {
			p.Lag = max(p.Lag, p.Commit-r.Commit)
		}
	}
	live := p.live()
	switch {
	case live <= len(p.Voters)/2:
		p.State, p.Master = StateNoMajority, ""
	case p.Master == "":
		p.State = StateNoMaster
	case p.Blocked != "":
		p.State = StateBlocked
	case live < len(p.Voters):
		p.State = StateMissing
	case len(p.Target) > 0:
		p.State = StateMoving
	case p.Lag >= behindMin:
		p.State = StateBehind
	}
}

// partitionOf finds a partition in a node's view; nil: it is not there. The list is in the order
// of the IDs. A node's list of its own partitions has gaps.
func partitionOf(s *apitypes.Status, id uint64) *apitypes.PartitionStatus {
	if s == nil {
		return nil
	}
	if id < uint64(len(s.Partitions)) && s.Partitions[id].ID == id {
		return &s.Partitions[id]
	}
	at, found := slices.BinarySearchFunc(s.Partitions, id, func(p apitypes.PartitionStatus, id uint64) int { return cmp.Compare(p.ID, id) })
	if !found {
		return nil
	}
	return &s.Partitions[at]
}
