package specimens

import (
	"slices"
	"strings"
	"sync"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protodesc"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"
	"google.golang.org/protobuf/types/descriptorpb"
	"google.golang.org/protobuf/types/dynamicpb"
)

// More returns [Specimen] with further fields, whose names start with "added_": a copy of each field in [Removed]. It is a
// dynamic type with the same full name and file name.
var More = sync.OnceValue(func() protoreflect.MessageType {
	return release(func(m *descriptorpb.DescriptorProto) {
		for _, f := range m.GetField() {
			if !slices.Contains(Removed, f.GetName()) {
				continue
			}
			added := proto.CloneOf(f)
			added.Name = new("added_" + f.GetName())
			added.Number = new(1000 + f.GetNumber())
			added.JsonName = nil
			if i := slices.IndexFunc(m.GetNestedType(), isEntryOf(f)); i >= 0 {
				entry := proto.CloneOf(m.GetNestedType()[i])
				entry.Name = new("Added" + entry.GetName())
				added.TypeName = new(".specimens.Specimen." + entry.GetName())
				m.NestedType = append(m.NestedType, entry)
			}
			m.Field = append(m.Field, added)
		}
	})
})

// Less returns [Specimen] without the fields in [Removed]. It is a dynamic type with the same full name and file name.
var Less = sync.OnceValue(func() protoreflect.MessageType {
	return release(func(m *descriptorpb.DescriptorProto) {
		m.Field = slices.DeleteFunc(m.Field, func(f *descriptorpb.FieldDescriptorProto) bool {
			return slices.Contains(Removed, f.GetName())
		})
	})
})

// Removed names the fields that [Less] lacks: one for each form that an unset field has in JSON.
var Removed = []string{
	"plain_bool", "plain_int32", "plain_int64", "plain_double", "plain_string", "plain_bytes", "plain_enum", "repeated_string",
	"by_string", "timestamp",
}

func isEntryOf(f *descriptorpb.FieldDescriptorProto) func(*descriptorpb.DescriptorProto) bool {
	return func(m *descriptorpb.DescriptorProto) bool { return strings.HasSuffix(f.GetTypeName(), "."+m.GetName()) }
}

func release(edit func(*descriptorpb.DescriptorProto)) protoreflect.MessageType {
	file := protodesc.ToFileDescriptorProto(File_specimens_proto)
	edit(file.GetMessageType()[0])
	edited, err := protodesc.NewFile(file, protoregistry.GlobalFiles)
	if err != nil {
		panic(err)
	}
	return dynamicpb.NewMessageType(edited.Messages().Get(0))
}

// Files returns the file of a release of [Specimen], after its imports.
func Files(t protoreflect.MessageType) *descriptorpb.FileDescriptorSet {
	file := t.Descriptor().ParentFile()
	set := &descriptorpb.FileDescriptorSet{}
	for i := range file.Imports().Len() {
		set.File = append(set.File, protodesc.ToFileDescriptorProto(file.Imports().Get(i)))
	}
	set.File = append(set.File, protodesc.ToFileDescriptorProto(file))
	return set
}

// As returns a message as another release reads it. The fields that this release lacks become unknown fields.
func As(t protoreflect.MessageType, m proto.Message) proto.Message {
	read := t.New().Interface()
	if err := proto.Unmarshal(Encode(m), read); err != nil {
		panic(err)
	}
	return read
}
