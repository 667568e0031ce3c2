package protocol

import (
	"strconv"
	"strings"
	"time"

	"github.com/ringmaster/ringmaster/messages"
)

// LeaseKey returns the key of a lease's actor.
func LeaseKey(id uint64) string { return strconv.FormatUint(id, 16) }

// The commands of a lease. A node calls the first two. Actors with members send the others.
const (
	LeaseOpen    = "Open"
	LeaseRenew   = "Renew"
	LeaseHold    = "Hold"
	LeaseRelease = "Release"
	LeaseNotify  = "Notify"
)

const (
	// LeaseRenewal is the time between two renewals.
	LeaseRenewal = time.Second
	// LeaseTime is the time without one after which a lease expires.
	LeaseTime = 3 * time.Second
	// OutageAfter is the delay from which a timer of presence shows that the cluster was unavailable.
	OutageAfter = 2 * time.Second
	// ReturnTime is what nodes and clients get after an outage. It exceeds the longest pause between a client's attempts.
	ReturnTime = 5 * time.Second
)

// The buckets in which an actor has its members.
const (
	// MembersBucket has a messages.PresenceMember for each client.
	MembersBucket = "~members"
	// AttachedBucket and LostBucket index the members. Their keys start with a lease and with a deadline, respectively.
	AttachedBucket = "~members-attached"
	LostBucket     = "~members-lost"
	// SummaryKey is the key of the messages.PresenceSummary in CountsBucket.
	SummaryKey = "members"
)

// The commands with which every behavior maintains its members; see [IsRelationMethod].
const (
	// Nodes call these. ResumeMethod moves a member to a new connection. It returns the member's rights, like RightsMethod.
	ResumeMethod = "(resume)"
	RightsMethod = "(rights)"
	DetachMethod = "(detach)"

	LeaseExpiredMethod    = "(lease expired)"
	CheckMembersMethod    = "(check members)"
	AfterDeparturesMethod = "(after departures)"
)

// PresenceTimer is set while an actor has members.
const PresenceTimer = "~members"

// DeparturePrefix starts the correlation ID of a departure.
const DeparturePrefix = "\x00member "

// IsDeparture reports whether a send, which may be nil, is a departure.
func IsDeparture(s *messages.Send) bool {
	return strings.HasPrefix(s.GetCorrelationId(), DeparturePrefix)
}

// IsOfDepartures reports whether a send is a departure, or follows some. These sends keep their order only among themselves.
func IsOfDepartures(method, correlationID string) bool {
	return method == AfterDeparturesMethod || strings.HasPrefix(correlationID, DeparturePrefix)
}

// NotMember is the error of a request for a member that the actor does not have.
const NotMember = "the client is no longer a member, or has another connection"

// IsNotMember reports whether the reply to a node's request for a member has that error. Such requests have no other conflict,
// because a node never uses their IDs twice.
func IsNotMember(r *messages.Reply) bool { return r.GetCode() == messages.Code_CODE_CONFLICT }

// BroadcastBytes estimates the memory of a broadcast.
func BroadcastBytes(b *messages.Broadcast) int {
	const overhead = 128
	return len(b.GetKey()) + len(b.GetJson()) + len(b.GetCaller()) + overhead
}
