package apitypes

import (
	"fmt"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/ringmaster/ringmaster/actors"
)

// SchemaView is the response of GET /v1/schema?kind=KIND: the methods of a kind with all
// message types that they use.
type SchemaView struct {
	Kind    string `json:"kind"`
	Version uint64 `json:"version"`
	// State is the full name of the state's type.
	State   string         `json:"state"`
	Methods []SchemaMethod `json:"methods"`
	// Messages and Enums are the types by their full names, without the well-known types.
	Messages map[string]SchemaMessage `json:"messages"`
	Enums    map[string][]string      `json:"enums"`
}

// SchemaMethod describes a method. Request and Reply are names in Messages, or of well-known types.
type SchemaMethod struct {
	Name     string `json:"name"`
	Query    bool   `json:"query"`
	Internal bool   `json:"internal,omitempty"`
	Request  string `json:"request"`
	Reply    string `json:"reply"`
	// RequestWellKnown is set if the request is one of protobuf's own types; see SchemaField.WellKnown.
	RequestWellKnown string `json:"request_well_known,omitempty"`
	// GoRequest is the Go type of the request, such as "counterpb.AddRequest".
	GoRequest string `json:"go_request"`
}

// SchemaMessage describes a message type.
type SchemaMessage struct {
	Fields []SchemaField `json:"fields"`
}

// SchemaField describes a field.
type SchemaField struct {
	// Name is the name in JSON.
	Name string `json:"name"`
	// Type is a type of a proto file, such as "int64" or "string", or "enum" or "message".
	// For a map it is the type of the values.
	Type string `json:"type"`
	// JSON is the type in JSON: "string", "number", "boolean" or "object". 64-bit integers
	// are strings.
	JSON string `json:"json"`
	// Message and Enum name the type of such a field. WellKnown is its short name if it is one
	// of protobuf's own types, such as "timestamp", whose JSON form is special.
	Message   string `json:"message,omitempty"`
	Enum      string `json:"enum,omitempty"`
	WellKnown string `json:"well_known,omitempty"`
	Repeated  bool   `json:"repeated,omitempty"`
	// MapKey is the type of the keys of a map.
	MapKey string `json:"map_key,omitempty"`
	// OneOf is the group of fields of which only one can be set.
	OneOf    string `json:"oneof,omitempty"`
	Optional bool   `json:"optional,omitempty"`
}

// Schema describes the methods of a behavior and their messages.
func Schema(b *actors.Behavior) *SchemaView {
	v := &SchemaView{
		Kind: b.Kind(), Version: b.Version(), Methods: []SchemaMethod{},
		Messages: map[string]SchemaMessage{}, Enums: map[string][]string{},
	}
	v.State = v.add(b.State().Descriptor())
	for _, m := range b.Methods() {
		v.Methods = append(v.Methods, SchemaMethod{
			Name: m.Name, Query: m.Query, Internal: m.Internal, Request: v.add(m.Request.Descriptor()), Reply: v.add(m.Reply.Descriptor()),
			GoRequest: goType(m.Request.New().Interface()), RequestWellKnown: wellKnown(m.Request.Descriptor()),
		})
	}
	return v
}

func goType(m proto.Message) string {
	name := fmt.Sprintf("%T", m)
	if len(name) > 0 && name[0] == '*' {
		return name[1:]
	}
	return name
}

// add adds a message type and everything that it uses, and returns its name.
func (v *SchemaView) add(md protoreflect.MessageDescriptor) string {
	name := string(md.FullName())
	if _, known := v.Messages[name]; known || wellKnown(md) != "" {
		return name
	}
	v.Messages[name] = SchemaMessage{} // types can contain themselves
	fields := make([]SchemaField, md.Fields().Len())
	for i := range fields {
		fields[i] = v.field(md.Fields().Get(i))
	}
	v.Messages[name] = SchemaMessage{Fields: fields}
	return name
}

func (v *SchemaView) field(fd protoreflect.FieldDescriptor) SchemaField {
	f := SchemaField{Name: fd.JSONName(), Repeated: fd.IsList(), Optional: fd.HasOptionalKeyword()}
	if o := fd.ContainingOneof(); o != nil && !o.IsSynthetic() {
		f.OneOf = string(o.Name())
	}
	if fd.IsMap() {
		f.MapKey = fd.MapKey().Kind().String()
		fd = fd.MapValue()
	}
	f.Type = fd.Kind().String()
	switch fd.Kind() {
	case protoreflect.BoolKind:
		f.JSON = "boolean"
	case protoreflect.MessageKind, protoreflect.GroupKind:
		f.Type, f.JSON = "message", "object"
		f.Message = v.add(fd.Message())
		f.WellKnown = wellKnown(fd.Message())
	case protoreflect.EnumKind:
		f.JSON = "string"
		f.Enum = string(fd.Enum().FullName())
		if f.Enum == "google.protobuf.NullValue" {
			break
		}
		names := make([]string, fd.Enum().Values().Len())
		for i := range names {
			names[i] = string(fd.Enum().Values().Get(i).Name())
		}
		v.Enums[f.Enum] = names
	case protoreflect.Int32Kind, protoreflect.Sint32Kind, protoreflect.Uint32Kind, protoreflect.Fixed32Kind, protoreflect.Sfixed32Kind,
		protoreflect.FloatKind, protoreflect.DoubleKind:
		f.JSON = "number"
	default: // strings, bytes in base64, and 64-bit integers
		f.JSON = "string"
	}
	return f
}

// wellKnown is the short name of one of protobuf's own types; empty for others.
func wellKnown(md protoreflect.MessageDescriptor) string {
	return wellKnownTypes[md.FullName()]
}

var wellKnownTypes = map[protoreflect.FullName]string{
	"google.protobuf.Timestamp": "timestamp", "google.protobuf.Duration": "duration", "google.protobuf.Struct": "struct",
	"google.protobuf.Value": "value", "google.protobuf.ListValue": "list", "google.protobuf.Any": "any",
	"google.protobuf.FieldMask": "field_mask", "google.protobuf.Empty": "empty",
	"google.protobuf.BoolValue": "wrapper", "google.protobuf.StringValue": "wrapper", "google.protobuf.BytesValue": "wrapper",
	"google.protobuf.Int32Value": "wrapper", "google.protobuf.UInt32Value": "wrapper", "google.protobuf.Int64Value": "wrapper",
	"google.protobuf.UInt64Value": "wrapper", "google.protobuf.FloatValue": "wrapper", "google.protobuf.DoubleValue": "wrapper",
}
