package openapi

import (
	"math"

	"google.golang.org/protobuf/reflect/protoreflect"
)

// schemas are JSON schemas by name. They describe protobuf's JSON format as nodes write it.
type schemas map[string]object

// message adds a message and the types that it uses, and returns the schema that refers to it.
func (s schemas) message(md protoreflect.MessageDescriptor) object {
	if special := s.wellKnown(md); special != nil {
		return special
	}
	name := string(md.FullName())
	if s[name] == nil {
		properties := object{}
		s[name] = object{"type": "object", "properties": properties} // first, because types can contain themselves
		for i := range md.Fields().Len() {
			fd := md.Fields().Get(i)
			properties[fd.JSONName()] = s.field(fd)
		}
	}
	return ref("schemas", name)
}

func (s schemas) field(fd protoreflect.FieldDescriptor) object {
	if fd.IsMap() {
		return object{"type": "object", "additionalProperties": s.value(fd.MapValue())}
	}
	value := s.value(fd)
	switch oneof := fd.ContainingOneof(); {
	case fd.IsList():
		return arrayOf(value)
	case oneof == nil && fd.HasPresence(): // replies have null for such a field if it is not set
		return nullable(value)
	case oneof != nil && !oneof.IsSynthetic():
		value["description"] = "At most one field of the group " + string(oneof.Name()) + " is set."
	}
	return value
}

// value is the schema of a single value of a field.
func (s schemas) value(fd protoreflect.FieldDescriptor) object {
	switch fd.Kind() {
	case protoreflect.MessageKind, protoreflect.GroupKind:
		return s.message(fd.Message())
	case protoreflect.EnumKind:
		return s.enum(fd.Enum())
	case protoreflect.BoolKind:
		return typed("boolean")
	case protoreflect.BytesKind:
		return object{"type": "string", "contentEncoding": "base64"}
	case protoreflect.Int32Kind, protoreflect.Sint32Kind, protoreflect.Sfixed32Kind:
		return object{"type": "integer", "format": "int32"}
	case protoreflect.Uint32Kind, protoreflect.Fixed32Kind:
		return object{"type": "integer", "format": "int64", "minimum": 0, "maximum": uint32(math.MaxUint32)}
	case protoreflect.Int64Kind, protoreflect.Sint64Kind, protoreflect.Sfixed64Kind:
		return object{"type": "string", "pattern": "^-?[0-9]+$"}
	case protoreflect.Uint64Kind, protoreflect.Fixed64Kind:
		return object{"type": "string", "pattern": "^[0-9]+$"}
	case protoreflect.FloatKind, protoreflect.DoubleKind:
		return object{"anyOf": []object{typed("number"), {"type": "string", "enum": []string{"NaN", "Infinity", "-Infinity"}}}}
	}
	return typed("string")
}

func (s schemas) enum(ed protoreflect.EnumDescriptor) object {
	name := string(ed.FullName())
	if name == "google.protobuf.NullValue" {
		return typed("null")
	}
	values := make([]string, ed.Values().Len())
	for i := range values {
		values[i] = string(ed.Values().Get(i).Name())
	}
	s[name] = object{"type": "string", "enum": values}
	return ref("schemas", name)
}

// wellKnown returns the schema of a type with a special JSON form, or nil.
func (s schemas) wellKnown(md protoreflect.MessageDescriptor) object {
	if md.ParentFile().Path() == "google/protobuf/wrappers.proto" {
		return s.value(md.Fields().Get(0))
	}
	switch md.FullName() {
	case "google.protobuf.Timestamp":
		return object{"type": "string", "format": "date-time"}
	case "google.protobuf.Duration":
		return object{"type": "string", "pattern": `^-?[0-9]+(\.[0-9]+)?s$`}
	case "google.protobuf.FieldMask":
		return typed("string")
	case "google.protobuf.Struct":
		return object{"type": "object", "additionalProperties": true}
	case "google.protobuf.Any":
		return object{"type": "object", "properties": object{"@type": typed("string")}, "additionalProperties": true}
	case "google.protobuf.ListValue":
		return arrayOf(object{})
	case "google.protobuf.Value":
		return object{}
	}
	return nil
}

func typed(name string) object { return object{"type": name} }

func arrayOf(items object) object { return object{"type": "array", "items": items} }
