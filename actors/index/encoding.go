package index

import (
	"encoding/binary"
	"math"

	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/ringmaster/ringmaster/messages"
)

// TextBytesMax limits a string or bytes value in a filter. Entries keep one more byte of a
// longer value, so every comparison is exact and no state is too large to be indexed.
const TextBytesMax = 512

// Each value in an entry starts with one of these bytes.
const (
	absent  = 0
	present = 1
)

const signBit = 1 << 63

// locate returns the bytes of a field in an encoded state; nil for an omitted zero value.
func locate(f *messages.IndexField, state []byte) (value []byte, hasValue bool) {
	path := f.GetPath()
	for _, number := range path[:len(path)-1] {
		state, hasValue = wireField(state, number, protowire.BytesType)
		if !hasValue {
			return nil, false
		}
	}
	value, hasValue = wireField(state, path[len(path)-1], wireType(protoreflect.Kind(f.GetType())))
	return value, hasValue || !f.GetHasPresence()
}

// wireField finds a field in a message. States are encoded canonically, so it occurs once.
func wireField(message []byte, number int32, want protowire.Type) (value []byte, found bool) {
	value, _, found = nextWireField(message, number, want)
	return value, found
}

// nextWireField finds the first occurrence of a field, and also returns what follows it.
func nextWireField(message []byte, number int32, want protowire.Type) (value, rest []byte, found bool) {
	for len(message) > 0 {
		field, wire, n := protowire.ConsumeTag(message)
		if n < 0 {
			break
		}
		message = message[n:]
		n = protowire.ConsumeFieldValue(field, wire, message)
		if n < 0 {
			break
		}
		if int32(field) == number && wire == want {
			value = message[:n]
			if wire == protowire.BytesType {
				value, _ = protowire.ConsumeBytes(value)
			}
			return value, message[n:], true
		}
		message = message[n:]
	}
	return nil, nil, false
}

func wireType(kind protoreflect.Kind) protowire.Type {
	switch kind {
	case protoreflect.StringKind, protoreflect.BytesKind, protoreflect.MessageKind:
		return protowire.BytesType
	case protoreflect.Fixed32Kind, protoreflect.Sfixed32Kind, protoreflect.FloatKind:
		return protowire.Fixed32Type
	case protoreflect.Fixed64Kind, protoreflect.Sfixed64Kind, protoreflect.DoubleKind:
		return protowire.Fixed64Type
	default:
		return protowire.VarintType
	}
}

// wireNumber decodes a number; 0 for nil.
func wireNumber(value []byte, wire protowire.Type) uint64 {
	if wire == protowire.VarintType {
		n, _ := protowire.ConsumeVarint(value)
		return n
	}
	var fixed [8]byte
	copy(fixed[:], value)
	return binary.LittleEndian.Uint64(fixed[:])
}

// appendField appends the value that a field has in an encoded state.
func appendField(b []byte, f *messages.IndexField, state []byte) []byte {
	return appendFieldUpTo(b, f, state, TextBytesMax+1)
}

func appendFieldUpTo(b []byte, f *messages.IndexField, state []byte, textBytes int) []byte {
	value, hasValue := locate(f, state)
	if !hasValue {
		return append(b, absent)
	}
	kind := protoreflect.Kind(f.GetType())
	switch n := wireNumber(value, wireType(kind)); kind {
	case protoreflect.StringKind, protoreflect.BytesKind:
		return appendText(b, value[:min(len(value), textBytes)])
	case protoreflect.MessageKind:
		seconds, _ := wireField(value, 1, protowire.VarintType)
		nanos, _ := wireField(value, 2, protowire.VarintType)
		return appendTime(b, int64(wireNumber(seconds, protowire.VarintType)), uint32(wireNumber(nanos, protowire.VarintType)))
	case protoreflect.Int32Kind, protoreflect.Sfixed32Kind, protoreflect.EnumKind:
		return appendInt(b, int64(int32(n)))
	case protoreflect.Int64Kind, protoreflect.Sfixed64Kind:
		return appendInt(b, int64(n))
	case protoreflect.Sint32Kind, protoreflect.Sint64Kind:
		return appendInt(b, protowire.DecodeZigZag(n))
	case protoreflect.FloatKind:
		return appendFloat(b, float64(math.Float32frombits(uint32(n))))
	case protoreflect.DoubleKind:
		return appendFloat(b, math.Float64frombits(n))
	default:
		return appendUint(b, n)
	}
}

// textEnd ends a text. It sorts before an escaped zero byte, which is 0 255.
const textEnd = "\x00\x01"

func appendText(b, text []byte) []byte {
	b = append(b, present)
	for _, c := range text {
		b = append(b, c)
		if c == 0 {
			b = append(b, 0xff)
		}
	}
	return append(b, textEnd...)
}

func appendUint(b []byte, n uint64) []byte {
	return binary.BigEndian.AppendUint64(append(b, present), n)
}

func appendInt(b []byte, n int64) []byte { return appendUint(b, uint64(n)^signBit) }

func appendTime(b []byte, seconds int64, nanos uint32) []byte {
	return binary.BigEndian.AppendUint32(appendInt(b, seconds), nanos)
}

// appendFloat treats NaN as no value, and -0 as 0.
func appendFloat(b []byte, f float64) []byte {
	switch {
	case math.IsNaN(f):
		return append(b, absent)
	case f < 0:
		return appendUint(b, ^math.Float64bits(f))
	}
	return appendUint(b, math.Float64bits(f)|signBit)
}
