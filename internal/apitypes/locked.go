package apitypes

import (
	"time"

	"github.com/ringmaster/ringmaster/messages"
)

// LockedActor is an actor that waits for the decision of a transaction.
type LockedActor struct {
	// Actor is KIND/KEY, and Method the command of its prepared turn.
	Actor  string `json:"actor"`
	Method string `json:"method"`
	// WaitsFor is the transaction's next actor that this group has not locked, KIND/KEY, and Partition is that actor's partition.
	WaitsFor  string `json:"waits_for"`
	Partition uint64 `json:"waits_for_partition"`
	// Since is when the transaction began.
	Since time.Time `json:"since"`
	// Error is why the newest attempt to reach the next actor got no decision. A status omits it, because it may
	// have the text of a handler.
	Error string `json:"error,omitempty"`
}

// LockedActorOf converts a master's description, without its error.
func LockedActorOf(l *messages.LockedActor) LockedActor {
	return LockedActor{
		Actor: ActorText(l.GetActor()), Method: l.GetMethod(), WaitsFor: ActorText(l.GetWaitsFor()), Partition: l.GetPartition(),
		Since: time.Unix(0, l.GetSince()).UTC(),
	}
}

// NamesActor is a message that names an actor.
type NamesActor interface {
	GetKind() string
	GetKey() string
}

// ActorText returns KIND/KEY.
func ActorText(m NamesActor) string { return m.GetKind() + "/" + m.GetKey() }

// LockedActors are the actors that have waited for a transaction for some seconds.
type LockedActors struct {
	Count uint64 `json:"count"`
	// Oldest lists some of them: each group names its oldest.
	Oldest []LockedActor `json:"oldest,omitempty"`
}
