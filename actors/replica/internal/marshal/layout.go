package marshal

import (
	"reflect"
	"unsafe"

	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/reflect/protoreflect"
)

// layout describes the struct of a message type. It is immutable once it is built.
type layout struct {
	// goType is the pointer type.
	goType reflect.Type
	// supported is false if the library has to encode this type.
	supported bool
	// hasMaps is set if the message can contain a map, at any depth.
	hasMaps bool
	// fields are in the order of the encoding.
	fields []field
	// unknown is the offset of the unknown fields.
	unknown uintptr
}

// field is a field of the struct: one of the message, or a oneof.
type field struct {
	value
	shape  shape
	offset uintptr
	// entries is set for a map, and cases for a oneof. Neither has a value.
	entries mapWriter
	cases   []oneofCase
}

// oneofCase is a field of a oneof. Wrapper is a pointer to a struct that contains only the value.
type oneofCase struct {
	value
	wrapper reflect.Type
}

// shape is how a struct's field holds its values.
type shape uint8

const (
	implicit       shape = iota // a scalar that is omitted if it is zero
	implicitUint64              // the same for uint64Kind, which is frequent enough for a shortcut
	pointer                     // a pointer to a scalar, omitted if it is nil
	nilable                     // a message or bytes, omitted if it is nil
	repeated                    // a slice with a tag for each element
	packed                      // a slice of numbers with one tag
	mapped                      // a map
	oneof                       // an interface
)

// value describes a single value: a field, an element of a list, or a key or value of a map.
type value struct {
	tag  uint64
	kind kind
	// size is the size in memory, in bytes.
	size uintptr
	// message is set for messageKind.
	message *layout
}

// kind is how a value is read and encoded. Protobuf's kinds share one if their bits are treated alike.
type kind uint8

const (
	boolKind kind = iota
	int32Kind
	uint32Kind
	uint64Kind
	sint32Kind
	sint64Kind
	fixed32Kind
	fixed64Kind
	mapFloatKind
	stringKind
	bytesKind
	messageKind
)

// kinds has the encoding and the Go type of each supported kind of protobuf.
var kinds = map[protoreflect.Kind]struct {
	kind   kind
	wire   protowire.Type
	goKind reflect.Kind
}{
	protoreflect.BoolKind:     {boolKind, protowire.VarintType, reflect.Bool},
	protoreflect.EnumKind:     {int32Kind, protowire.VarintType, reflect.Int32},
	protoreflect.Int32Kind:    {int32Kind, protowire.VarintType, reflect.Int32},
	protoreflect.Uint32Kind:   {uint32Kind, protowire.VarintType, reflect.Uint32},
	protoreflect.Int64Kind:    {uint64Kind, protowire.VarintType, reflect.Int64},
	protoreflect.Uint64Kind:   {uint64Kind, protowire.VarintType, reflect.Uint64},
	protoreflect.Sint32Kind:   {sint32Kind, protowire.VarintType, reflect.Int32},
	protoreflect.Sint64Kind:   {sint64Kind, protowire.VarintType, reflect.Int64},
	protoreflect.Sfixed32Kind: {fixed32Kind, protowire.Fixed32Type, reflect.Int32},
	protoreflect.Fixed32Kind:  {fixed32Kind, protowire.Fixed32Type, reflect.Uint32},
	protoreflect.FloatKind:    {fixed32Kind, protowire.Fixed32Type, reflect.Float32},
	protoreflect.Sfixed64Kind: {fixed64Kind, protowire.Fixed64Type, reflect.Int64},
	protoreflect.Fixed64Kind:  {fixed64Kind, protowire.Fixed64Type, reflect.Uint64},
	protoreflect.DoubleKind:   {fixed64Kind, protowire.Fixed64Type, reflect.Float64},
	protoreflect.StringKind:   {stringKind, protowire.BytesType, reflect.String},
	protoreflect.BytesKind:    {bytesKind, protowire.BytesType, reflect.Slice},
	protoreflect.MessageKind:  {messageKind, protowire.BytesType, reflect.Pointer},
}

// isZero reports whether the scalar at p is omitted. It compares bits, because a negative zero is not.
func (v *value) isZero(p unsafe.Pointer) bool {
	switch {
	case v.kind == stringKind:
		return *(*string)(p) == ""
	case v.kind == bytesKind:
		return len(*(*[]byte)(p)) == 0
	case v.size == 8:
		return *(*uint64)(p) == 0
	case v.size == 4:
		return *(*uint32)(p) == 0
	}
	return !*(*bool)(p)
}
