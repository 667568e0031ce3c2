package schema

import (
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protodesc"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/descriptorpb"
)

// fileSet collects proto files, each after its imports. The zero value is empty.
type fileSet struct {
	files []protoreflect.FileDescriptor
	seen  map[string]bool
}

func (s *fileSet) add(f protoreflect.FileDescriptor) {
	if f.IsPlaceholder() || s.seen[f.Path()] {
		return
	}
	if s.seen == nil {
		s.seen = map[string]bool{}
	}
	s.seen[f.Path()] = true
	for i := range f.Imports().Len() {
		s.add(f.Imports().Get(i).FileDescriptor)
	}
	s.files = append(s.files, f)
}

// has reports whether the set has the file of a message.
func (s *fileSet) has(md protoreflect.MessageDescriptor) bool { return s.seen[md.ParentFile().Path()] }

// encode returns a google.protobuf.FileDescriptorSet.
func (s *fileSet) encode() ([]byte, error) {
	set := &descriptorpb.FileDescriptorSet{}
	for _, f := range s.files {
		set.File = append(set.File, protodesc.ToFileDescriptorProto(f))
	}
	return proto.MarshalOptions{Deterministic: true}.Marshal(set)
}
