package rows

import (
	"errors"
	"fmt"

	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
)

// ErrNewerVersion is the error of an entry that a newer program wrote.
var ErrNewerVersion = errors.New(
	"it has a type of change that this program does not know: a newer version wrote it; start this node with that version",
)

func unknownField(message string, tag uint64) error {
	return fmt.Errorf("field %d of %s: %w", tag>>3, message, ErrNewerVersion)
}

// decodeKnown merges a message of an entry into m, unless it has an unknown field or enum value.
func decodeKnown(data []byte, m proto.Message) error {
	if err := checkKnown(m.ProtoReflect().Descriptor(), data); err != nil {
		return err
	}
	return proto.UnmarshalOptions{Merge: true}.Unmarshal(data, m)
}

// checkKnown finds fields and values of enums that this program does not know.
func checkKnown(message protoreflect.MessageDescriptor, data []byte) error {
	return eachField(data, func(tag, number uint64, value []byte) error {
		field := message.Fields().ByNumber(protoreflect.FieldNumber(tag >> 3))
		switch {
		case field == nil, !hasWireType(field, tag&7):
			return unknownField(string(message.Name()), tag)
		case field.Message() != nil && tag&7 == length:
			return checkKnown(field.Message(), value)
		case field.Enum() != nil && tag&7 == varint && field.Enum().Values().ByNumber(protoreflect.EnumNumber(number)) == nil:
			return fmt.Errorf("value %d of %s: %w", number, field.Name(), ErrNewerVersion)
		}
		return nil
	})
}

// hasWireType reports whether protobuf decodes the field from that wire type. Otherwise, protobuf takes it for an unknown field.
func hasWireType(field protoreflect.FieldDescriptor, wireType uint64) bool {
	if field.IsList() && wireType == length {
		return true // numbers may be packed
	}
	switch field.Kind() {
	case protoreflect.MessageKind, protoreflect.StringKind, protoreflect.BytesKind:
		return wireType == length
	case protoreflect.Fixed64Kind, protoreflect.Sfixed64Kind, protoreflect.DoubleKind:
		return wireType == fixed64
	case protoreflect.Fixed32Kind, protoreflect.Sfixed32Kind, protoreflect.FloatKind:
		return wireType == uint64(protowire.Fixed32Type)
	default:
		return wireType == varint
	}
}
