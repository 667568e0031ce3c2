package protocol

// The built-in kinds. Package actors exports the first two.
const (
	systemKind       = "ring"
	subscriptionKind = "ringmaster-subscription"
	// TopicKind is the kind of the actors that run topics; see actors/internal/topic. The key is the topic's name.
	TopicKind = "ringmaster-topic"
	// LeaseKind is the kind of the actors that run leases; see actors/internal/lease.
	LeaseKind = "ringmaster-lease"
)

// KindProperties says how the engine treats the actors of a kind. Users' kinds have the zero value.
type KindProperties struct {
	// Reserved kinds belong to the cluster. Users can't define them, or send to them.
	Reserved bool
	// Hidden actors work for users' actors, and have no data or timers that users know of.
	Hidden bool
	// WritesToFullDisk keeps the cluster running on a full disk, so that nodes can be added.
	WritesToFullDisk bool
	// Relays is set if the actors pass on the messages of others. Each message keeps its own trace.
	Relays bool
	// QueriesSeeAllTurns keeps queries from overtaking a slow turn.
	QueriesSeeAllTurns bool
	// RewrittenByBackups is set if a backup changes the states, so that an archived delta would not fit them.
	RewrittenByBackups bool
}

// PropertiesOf returns the properties of any kind.
func PropertiesOf(kind string) KindProperties {
	switch kind {
	case systemKind:
		return KindProperties{Reserved: true, WritesToFullDisk: true}
	case subscriptionKind:
		return KindProperties{Reserved: true, WritesToFullDisk: true, QueriesSeeAllTurns: true, RewrittenByBackups: true}
	case TopicKind:
		return KindProperties{Reserved: true, Hidden: true, Relays: true}
	case LeaseKind:
		return KindProperties{Reserved: true, Hidden: true, WritesToFullDisk: true}
	}
	return KindProperties{}
}

// IsHiddenKind is short for [KindProperties.Hidden].
func IsHiddenKind(kind string) bool { return PropertiesOf(kind).Hidden }
