package protocol

import (
	"fmt"

	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"
)

// Protobuf encodes messages of any depth, but by default decodes only 10,000 levels. So do the readers of JSON, where a message in
// a list takes two levels.

const (
	// DepthMax limits the nesting of the messages that an application gives to the runtime.
	DepthMax = 4000
	// StoredDepthMax is the nesting that the runtime reads, because earlier releases have stored messages of any depth. It
	// takes some tens of MiB of stack.
	StoredDepthMax = 100_000
)

// ErrTooDeep is the error of a message that exceeds DepthMax.
var ErrTooDeep = fmt.Errorf("its messages are nested more than %d deep (actors.DepthMax); keep the parts in a list or a bucket", DepthMax)

// DecodeStored decodes an application's message that the runtime has accepted earlier.
func DecodeStored(data []byte, m proto.Message) error {
	return proto.UnmarshalOptions{RecursionLimit: StoredDepthMax}.Unmarshal(data, m)
}

// CheckDepth returns ErrTooDeep if the encoding of m exceeds DepthMax.
func CheckDepth(m proto.Message, encoded []byte) error {
	if ExcessDepth(m, encoded) > 0 {
		return ErrTooDeep
	}
	return nil
}

// ExcessDepth returns the number of levels by which an encoded message of m's type exceeds DepthMax. It stops counting beyond
// StoredDepthMax. The entry of a map counts as a level, and so does the content of an Any whose type this program has.
func ExcessDepth(m proto.Message, encoded []byte) int {
	if 1+len(encoded)/levelBytesMin <= DepthMax {
		return 0
	}
	d := m.ProtoReflect().Descriptor()
	// The engine's own messages only wrap those that were checked before.
	if c := contentsOf(d); !(c.aCycle || c.anAny) || OfEngine(d) {
		return 0
	}
	w := depthWalk{deepest: DepthMax}
	w.message(d, encoded, 1)
	return w.deepest - DepthMax
}

// OfEngine reports whether a type belongs to the runtime, and not to an application.
func OfEngine(d protoreflect.MessageDescriptor) bool {
	name := d.ParentFile().Package()
	return name == "ringmaster" || name == "ringmaster.workflow"
}

// levelBytesMin is the size of a tag and a length.
const levelBytesMin = 2

// depthWalk finds the deepest level of an encoding. It skips the fields that are too short to be deeper than what it has seen,
// which are nearly all.
type depthWalk struct{ deepest int }

// message walks the fields of a message, and returns what follows the end of a group. d is nil for an unknown group.
func (w *depthWalk) message(d protoreflect.MessageDescriptor, b []byte, level int) (rest []byte) {
	w.deepest = max(w.deepest, level)
	var url []byte // if d is an Any
	for len(b) > 0 && w.deepest <= StoredDepthMax {
		number, kind, n := protowire.ConsumeTag(b)
		if n < 0 {
			return nil
		}
		b = b[n:]
		switch kind {
		case protowire.EndGroupType:
			return b
		case protowire.StartGroupType:
			b = w.message(fieldType(d, number, nil), b, level+1)
			continue
		case protowire.BytesType:
			var value []byte
			value, n = protowire.ConsumeBytes(b)
			if level+1+len(value)/levelBytesMin > w.deepest {
				if inner := fieldType(d, number, url); inner != nil {
					w.message(inner, value, level+1)
				}
			}
			url = value
		default:
			n = protowire.ConsumeFieldValue(number, kind, b)
		}
		if n < 0 {
			return nil
		}
		b = b[n:]
	}
	return nil
}

// fieldType returns the type of the message in a field, or nil. url is the previous field, which in an Any names that type.
func fieldType(d protoreflect.MessageDescriptor, number protowire.Number, url []byte) protoreflect.MessageDescriptor {
	if d == nil {
		return nil
	}
	if d.FullName() == anyName {
		if t, err := protoregistry.GlobalTypes.FindMessageByURL(string(url)); err == nil {
			return t.Descriptor()
		}
		return nil
	}
	if f := d.Fields().ByNumber(number); f != nil {
		return f.Message()
	}
	if x, err := protoregistry.GlobalTypes.FindExtensionByNumber(d.FullName(), number); err == nil {
		return x.TypeDescriptor().Message()
	}
	return nil
}
