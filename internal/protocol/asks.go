package protocol

import (
	"bytes"
	"errors"
	"slices"

	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/ringmaster/ringmaster/messages"
)

// Ask is a query that a turn asks of an actor.
type Ask struct {
	Kind, Key, Method string
	Payload           []byte
	// Request is the type of Payload; nil for an ask of the runtime.
	Request protoreflect.MessageType
	// Reply is nil until the query has ended.
	Reply *messages.Reply
}

// Same reports whether two asks have the same actor, method and request.
func (a *Ask) Same(other *Ask) bool {
	if a.Key != other.Key || a.Method != other.Method || a.Kind != other.Kind {
		return false
	}
	return bytes.Equal(a.Payload, other.Payload) || (a.Request != nil && SameMessage(a.Request, a.Payload, other.Payload))
}

// OfRuntime reports whether the runtime makes the ask, after the handler has returned.
func (a *Ask) OfRuntime() bool { return a.Kind == TopicKind }

// ForRoom reports whether the ask is for a turn that publishes.
func (a *Ask) ForRoom() bool { return a.OfRuntime() && !a.Reserves() }

// Reserves reports whether the ask is for a turn that subscribes. It is the only ask that calls a command.
func (a *Ask) Reserves() bool { return a.OfRuntime() && a.Method == TopicReserve }

// Answers has what the earlier runs of a turn's handler have asked.
type Answers struct {
	Asks []*Ask
	// Waits counts those runs.
	Waits int
}

// With returns the answers after another run.
func (a Answers) With(asks []*Ask) Answers {
	if len(a.Asks) > 0 {
		asks = append(slices.Clip(a.Asks), asks...)
	}
	return Answers{Asks: asks, Waits: a.Waits + 1}
}

// UnansweredError is the cause of the error of a handler that needs answers. Its host gets them, and runs the handler
// again with the same seed.
type UnansweredError struct {
	Asks []*Ask
	// Contended is set if the asks keep changing between the runs, as when other turns change the state that they depend on.
	Contended bool
}

func (*UnansweredError) Error() string { return "the turn waits for the answers of other actors" }

// Unanswered returns the asks of the [UnansweredError] in err, or nil.
func Unanswered(err error) []*Ask {
	if e, ok := errors.AsType[*UnansweredError](err); ok {
		return e.Asks
	}
	return nil
}

// ContendedAsks reports whether err has an [UnansweredError] that is contended.
func ContendedAsks(err error) bool {
	e, ok := errors.AsType[*UnansweredError](err)
	return ok && e.Contended
}
