package clienttypes

import "google.golang.org/protobuf/reflect/protoreflect"

// shape is the JSON form of a single value.
type shape int

const (
	// shapeDeclared is a message or an enum with a name in the file.
	shapeDeclared shape = iota
	shapeBool
	shapeInt32
	shapeInt64
	shapeFloat
	shapeString
	shapeBytes
	// The remaining shapes are JSON that the packages pass on unchanged.
	shapeObject
	shapeArray
	shapeAny
)

// valueOf returns the shape of a field's value, or of the values of a list or a map. The descriptor is that of a
// declared type.
func valueOf(fd protoreflect.FieldDescriptor) (shape, protoreflect.Descriptor) {
	if fd.IsMap() {
		fd = fd.MapValue()
	}
	switch fd.Kind() {
	case protoreflect.MessageKind, protoreflect.GroupKind:
		return messageShape(fd.Message()), fd.Message()
	case protoreflect.EnumKind:
		if fd.Enum().FullName() == "google.protobuf.NullValue" {
			return shapeAny, nil
		}
		return shapeDeclared, fd.Enum()
	case protoreflect.BoolKind:
		return shapeBool, nil
	case protoreflect.StringKind:
		return shapeString, nil
	case protoreflect.BytesKind:
		return shapeBytes, nil
	case protoreflect.FloatKind, protoreflect.DoubleKind:
		return shapeFloat, nil
	case protoreflect.Int64Kind, protoreflect.Sint64Kind, protoreflect.Sfixed64Kind, protoreflect.Uint64Kind, protoreflect.Fixed64Kind:
		return shapeInt64, nil
	default:
		return shapeInt32, nil
	}
}

// messageShape knows the types with a special JSON form.
func messageShape(md message) shape {
	if md.ParentFile().Path() == "google/protobuf/wrappers.proto" {
		wrapped, _ := valueOf(md.Fields().Get(0))
		return wrapped
	}
	switch md.FullName() {
	case "google.protobuf.Timestamp", "google.protobuf.Duration", "google.protobuf.FieldMask":
		return shapeString
	case "google.protobuf.Struct", "google.protobuf.Any":
		return shapeObject
	case "google.protobuf.ListValue":
		return shapeArray
	case "google.protobuf.Value":
		return shapeAny
	}
	return shapeDeclared
}
