package schema

import (
	"strings"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"

	"github.com/ringmaster/ringmaster/messages"
)

// Effect is one part of a turn's outcome.
type Effect struct {
	// Path names the part. Two effects with one path and one target differ only in their messages and options.
	Path, Target string
	Type         protoreflect.MessageType
	Message      []byte
	// Options may be nil.
	Options proto.Message
}

func (e Effect) String() string {
	if e.Type == nil && len(e.Message) == 0 && e.Target != "" {
		return e.Target
	}
	return strings.TrimSpace(e.Target + " " + TextOf(e.Type, e.Message))
}

// EventType returns the type of an event, or nil if the program lacks it.
func EventType(e *messages.Emitted) protoreflect.MessageType {
	t, _ := protoregistry.GlobalTypes.FindMessageByName(protoreflect.FullName(e.GetType()))
	return t
}

// CompareEffects returns the differences between two outcomes of a turn.
func CompareEffects(first, second []Effect) (changes Differences) {
	unpaired := make(map[string]*Effect, len(second))
	for i := range second {
		unpaired[second[i].Path] = &second[i]
	}
	for _, a := range first {
		switch b := unpaired[a.Path]; {
		case b == nil:
			changes = append(changes, Difference{Path: a.Path, Before: a.String()})
		case a.Target == b.Target:
			changes = append(changes, DiffEncoded(a.Type, a.Message, b.Message).Under(a.Path)...)
			if a.Options != nil && b.Options != nil {
				changes = append(changes, Diff(a.Options, b.Options).Under(a.Path)...)
			}
		default:
			changes = append(changes, Difference{Path: a.Path, Before: a.String(), After: b.String()})
		}
		delete(unpaired, a.Path)
	}
	for _, b := range second {
		if unpaired[b.Path] != nil {
			changes = append(changes, Difference{Path: b.Path, After: b.String()})
		}
	}
	return changes
}
