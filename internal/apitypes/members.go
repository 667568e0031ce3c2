package apitypes

import (
	"fmt"
	"time"

	"github.com/ringmaster/ringmaster/messages"
)

// MembersView is the response of GET /v1/members.
type MembersView struct {
	// Node is the name of the responding node.
	Node    string         `json:"node"`
	Members []MemberStatus `json:"members"`
}

// MemberStatus is the state of a member as this node sees it.
type MemberStatus struct {
	Name   string `json:"name"`
	NodeID string `json:"node_id"`
	Zone   string `json:"zone"`
	// State is "alive", "failed" or "left" according to gossip, or "unknown" if gossip has
	// not seen the member.
	State string `json:"state"`
	// Since is when State last changed, according to this node's clock.
	Since time.Time `json:"since,omitzero"`
	Self  bool      `json:"self"`
	// Linked means that this node has a working link to it.
	Linked bool `json:"linked"`
	// RTTMillis is the round-trip time of the newest probe; 0: no probe yet.
	RTTMillis float64 `json:"rtt_ms"`
	// ClockAheadMillis is how far the member's wall clock is ahead of most members' clocks;
	// negative: behind; 0: equal or unknown.
	ClockAheadMillis int64  `json:"clock_ahead_ms,omitempty"`
	APIAddress       string `json:"api_address"`
	PeerAddress      string `json:"peer_address"`
	GossipAddress    string `json:"gossip_address"`
	Version          string `json:"version"`
	Release          string `json:"release,omitempty"`
	Boot             uint64 `json:"boot"`
	// Masters and Copies are the member's masterships and replicas, as far as this node
	// knows. Arriving and Leaving are the replicas that move to it and away from it.
	Masters  int `json:"masters"`
	Copies   int `json:"copies"`
	Arriving int `json:"arriving"`
	Leaving  int `json:"leaving"`
	// Weight is the member's capacity relative to other members, Level the newest feature
	// level that its program supports.
	Weight uint32 `json:"weight"`
	Level  uint32 `json:"level"`
	// Standing is the member state that the ring owner or an operator set: "drained",
	// "leaving", "dead" or "quarantined"; "former" for a removed node that still runs;
	// empty: in service.
	Standing       string    `json:"standing,omitempty"`
	StandingSince  time.Time `json:"standing_since,omitzero"`
	StandingReason string    `json:"standing_reason,omitempty"`
}

// ClockTolerance is the difference between a member's clock and the others' from which it is
// reported.
const ClockTolerance = 500 * time.Millisecond

// ClockText describes the difference of the member's clock; empty within the tolerance.
func (m *MemberStatus) ClockText() string {
	ahead := time.Duration(m.ClockAheadMillis) * time.Millisecond
	switch {
	case ahead >= ClockTolerance:
		return fmt.Sprintf("clock %v ahead", ahead.Round(100*time.Millisecond))
	case ahead <= -ClockTolerance:
		return fmt.Sprintf("clock %v behind", -ahead.Round(100*time.Millisecond))
	}
	return ""
}

// Values of MemberStatus.Standing.
const (
	StandingDrained     = "drained"
	StandingLeaving     = "leaving"
	StandingDead        = "dead"
	StandingQuarantined = "quarantined"
	StandingFormer      = "former"
)

// StandingName is the name of a member state; empty for a member in service.
func StandingName(state messages.StandingState) string {
	switch state {
	case messages.StandingState_STANDING_STATE_DRAINED:
		return StandingDrained
	case messages.StandingState_STANDING_STATE_LEAVING:
		return StandingLeaving
	case messages.StandingState_STANDING_STATE_DEAD:
		return StandingDead
	case messages.StandingState_STANDING_STATE_QUARANTINED:
		return StandingQuarantined
	case messages.StandingState_STANDING_STATE_UNSPECIFIED:
	}
	return ""
}

// FormerStatus is a node that was removed from the cluster.
type FormerStatus struct {
	Name   string    `json:"name"`
	NodeID string    `json:"node_id"`
	Since  time.Time `json:"since,omitzero"`
	Reason string    `json:"reason"`
}

// StandView is the response of POST /v1/members/{name}/{decision}: the new state of the
// member. Its consequences, such as moves, follow later.
type StandView struct {
	// Node is the name of the responding node, Member the name of the member.
	Node   string `json:"node"`
	Member string `json:"member"`
	// NodeID is the member's ID; another node may have the same name later, or had it before.
	NodeID string `json:"node_id"`
	// Standing is the member's state; empty: in service.
	Standing string `json:"standing"`
	// Changed means that the member had another state before.
	Changed bool   `json:"changed"`
	Epoch   uint64 `json:"epoch"`
	// Masters and Copies are the member's current masterships and replicas, as far as the
	// node knows.
	Masters int `json:"masters"`
	Copies  int `json:"copies"`
	// Message describes what happens next.
	Message string `json:"message"`
}

// StakeView is the response of GET /v1/members/{name}/{decision} and of GET
// /v1/chaos/nodes/{name}/{fault}: what the POST request with the same path would do.
type StakeView struct {
	// Stake describes the consequences, Command does the same on the command line.
	Stake   string `json:"stake"`
	Command string `json:"command"`
}

// ReasonOrUnknown returns a reason, or a placeholder if it is empty.
func ReasonOrUnknown(reason string) string {
	if reason == "" {
		return "no reason is known"
	}
	return reason
}
