package guard

import (
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// Class is a class of turns, or a set of them. Each turn has exactly one class.
type Class uint32

// The classes. Upkeep maintains the relations and members of a user's actor, and runs no handler. Hidden turns are those of
// topics and leases.
const (
	Question    Class = 1 << iota // about a partition; it reaches no actor
	Query                         // of a client
	LiveQuery                     // run again by the master
	Ask                           // the query of another actor's turn
	Command                       // of a client, including a join
	Deletion                      // or an erasure
	Repair                        // a put of an operator
	UpkeepCall                    // a node resumes or detaches a member, or reads its rights; the master gives a verdict
	HiddenCall                    // a node renews its lease; the master passes on receipts
	AtomicSend                    // part of a transaction
	Send                          // including a topic's message and a notice
	Departure                     // of a member, or the cleanup behind it
	UpkeepSend                    // a watch, a probe, the expiry of a lease
	HiddenSend                    // to a topic, unless it is a ControlSend
	ControlSend                   // to a lease, the end of a subscription, or a step of an erasure
	Timer                         // including an expiry
	UpkeepTimer                   // ends grace periods, and the state "failing"
	HiddenTimer                   // probes subscribers, or ends a lease
	Discard                       // of a timer, by an operator
	TaskStep                      // a result, failure or report
	endOfClasses
)

const (
	none    Class = 0
	all           = endOfClasses - 1
	turns         = all &^ Question
	queries       = Query | LiveQuery | Ask
	writes        = turns &^ queries
	calls         = Command | Deletion | Repair | UpkeepCall | HiddenCall
	sends         = Send | Departure | UpkeepSend | HiddenSend | ControlSend
	timers        = Timer | UpkeepTimer | HiddenTimer | Discard
	hidden        = HiddenCall | HiddenSend | ControlSend | HiddenTimer
	// stateless turns run no handler. They are the way out for an actor that can't be activated.
	stateless = Deletion | Repair | UpkeepCall | UpkeepSend | UpkeepTimer | Discard
)

// OfCall returns the class of a call that has no cause, and is no query.
func OfCall(c *messages.Call) Class {
	switch {
	case c.GetDelete():
		return Deletion
	case c.GetMethod() == messages.MethodPut:
		return Repair
	case protocol.IsRelationMethod(c.GetMethod()):
		return UpkeepCall
	case protocol.IsHiddenKind(c.GetKind()):
		return HiddenCall
	}
	return Command
}

// OfSend returns the class of a send to an actor of a kind.
func OfSend(kind, method, correlationID string) Class {
	switch {
	case protocol.IsOfDepartures(method, correlationID):
		return Departure
	case protocol.IsRelationMethod(method):
		return UpkeepSend
	case kind == protocol.TopicKind && method != protocol.TopicUnsubscribe && method != protocol.TopicErase:
		return HiddenSend
	case protocol.PropertiesOf(kind).Reserved:
		return ControlSend
	}
	return Send
}

// OfTimer returns the class of a timer, unless an operator discards it.
func OfTimer(kind, name string) Class {
	switch {
	case protocol.IsRelationTimer(name):
		return UpkeepTimer
	case protocol.IsHiddenKind(kind):
		return HiddenTimer
	}
	return Timer
}
