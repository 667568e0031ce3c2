package actors

import (
	"maps"
	"slices"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// BroadcastBytesMax limits the JSON form of a broadcast's message.
const BroadcastBytesMax = 4 << 10

// Broadcast is the token of a message to the members of an actor, such as the position of a cursor. Broadcasts are not stored,
// and arrive at most once. No handler sees those that members send. [Rights] say who may send and listen.
//
// The token is also the option of [Define] that declares the broadcast.
type Broadcast[M proto.Message] struct{ kind, name string }

// NewBroadcast returns the token of a broadcast. Its name has the form of a method's name.
func NewBroadcast[M proto.Message](kind, name string) Broadcast[M] { return Broadcast[M]{kind, name} }

// Kind is the kind of the actors that have the broadcast.
func (c Broadcast[M]) Kind() string { return c.kind }

// Name is the broadcast's name.
func (c Broadcast[M]) Name() string { return c.name }

func (c Broadcast[M]) apply(b *Behavior) {
	switch {
	case !validMethod(c.name):
		programmerError(b.kind, "%q is not a broadcast's name: use letters, digits and _, and start with a letter", c.name)
	case c.kind != b.kind:
		programmerError(b.kind, "the broadcast %s.%s belongs to another kind", c.kind, c.name)
	case b.broadcasts[c.name] != nil:
		programmerError(b.kind, "the broadcast %s is declared twice", c.name)
	case b.broadcasts == nil:
		b.broadcasts = map[string]protoreflect.MessageType{}
	}
	b.broadcasts[c.name] = definedType[M](b.kind, "the message of the broadcast "+c.name)
}

// Send sends a message to the listening members of the turn's actor, once the turn is committed. A failover can lose it.
//
// The log does not hold the message, so it is dropped if the mastership changes before the turn or its transaction commits.
func (c Broadcast[M]) Send(tx Turn, msg M) {
	t := inTurn(tx, "Send")
	if c.kind != t.actor.Kind {
		t.misuse("the broadcast %s.%s belongs to another kind; an actor reaches only its own members", c.kind, c.name)
	}
	t.checkBroadcast(c.name)
	text, err := protocol.JSON(msg)
	if err != nil {
		t.fail("the broadcast %s has no JSON form: %s", c.name, plainText(err))
	}
	if len(text) > BroadcastBytesMax {
		t.fail("the broadcast %s has %d bytes of JSON; the limit is %d", c.name, len(text), BroadcastBytesMax)
	}
	p := t.addEffect(len(text))
	p.broadcasts = append(p.broadcasts, &messages.Broadcast{Kind: c.kind, Key: t.actor.Key, Name: c.name, Json: text})
}

func (t *turn) checkBroadcast(name string) {
	if declared := t.activation.behavior.broadcasts; declared[name] == nil {
		t.misuse("the behavior has no broadcast %.80q; pass its token to actors.Define%s",
			name, suggestion(name, slices.Sorted(maps.Keys(declared))))
	}
}

// Broadcasts is for the engine: it returns the message types of the declared broadcasts, by name. The map must not be changed.
func (b *Behavior) Broadcasts() map[string]protoreflect.MessageType { return b.broadcasts }
