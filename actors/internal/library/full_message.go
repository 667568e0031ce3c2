package library

import (
	"math"

	"google.golang.org/protobuf/reflect/protoreflect"
)

// fillDepth ends the filling of recursive messages.
const fillDepth = 3

// FullMessage returns a message in which each field has another value than its default. Numbers are large, but a loop up to one
// of them still ends soon.
func FullMessage(of protoreflect.MessageType) protoreflect.Message {
	m := of.New()
	fillMessage(m, fillDepth)
	return m
}

func fillMessage(m protoreflect.Message, depth int) {
	if depth == 0 {
		return
	}
	fields := m.Descriptor().Fields()
	for i := range fields.Len() {
		switch f := fields.Get(i); {
		case f.IsMap():
			entries := m.Mutable(f).Map()
			entries.Set(filled(f.MapKey().Default(), depth).MapKey(), filled(entries.NewValue(), depth))
		case f.IsList():
			list := m.Mutable(f).List()
			list.Append(filled(list.NewElement(), depth))
		default:
			m.Set(f, filled(m.NewField(f), depth))
		}
	}
}

// filled returns the replacement of a default value.
func filled(empty protoreflect.Value, depth int) protoreflect.Value {
	switch v := empty.Interface().(type) {
	case protoreflect.Message:
		fillMessage(v, depth-1)
	case protoreflect.EnumNumber:
		return protoreflect.ValueOfEnum(v + 1)
	case bool:
		return protoreflect.ValueOfBool(!v)
	case string:
		return protoreflect.ValueOfString("x")
	case []byte:
		return protoreflect.ValueOfBytes([]byte("x"))
	case int32:
		return protoreflect.ValueOfInt32(math.MaxInt16)
	case int64:
		return protoreflect.ValueOfInt64(math.MaxInt16)
	case uint32:
		return protoreflect.ValueOfUint32(math.MaxInt16)
	case uint64:
		return protoreflect.ValueOfUint64(math.MaxInt16)
	case float32:
		return protoreflect.ValueOfFloat32(math.MaxInt16)
	case float64:
		return protoreflect.ValueOfFloat64(math.MaxInt16)
	}
	return empty
}
