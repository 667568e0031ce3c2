package schema

import (
	"fmt"
	"maps"
	"slices"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protodesc"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/descriptorpb"

	"github.com/ringmaster/ringmaster/actors"
)

// This file describes the messages of a kind or a whole program with protobuf's own
// descriptors, so that a program without that code can read and write its data.

// KindPath is the route that returns the [Kind] in its parameter kind.
const KindPath = "/v1/descriptors"

// Kind describes the message types of one kind. Messages are given by their full names.
type Kind struct {
	Kind    string `json:"kind"`
	Version uint64 `json:"version"`
	State   string `json:"state"`
	// Buckets maps the program's buckets to their value types in this kind, as far as these are known. The kind need not
	// use all these buckets.
	Buckets map[string]string `json:"buckets"`
	// SharedBuckets lists all types of each name that the program uses for several. Older programs omit it.
	SharedBuckets map[string][]string `json:"shared_buckets,omitempty"`
	// Requests maps each command that clients may call to its request type.
	Requests map[string]string `json:"requests"`
	// Replies maps each method to its reply type. Older programs omit it.
	Replies map[string]string `json:"replies"`
	// Files is a google.protobuf.FileDescriptorSet. Each file follows its imports.
	Files []byte `json:"files"`
}

// OfKind describes a behavior.
func OfKind(b *actors.Behavior) (*Kind, error) {
	k := &Kind{
		Kind: b.Kind(), Version: b.Version(), State: string(b.State().Descriptor().FullName()),
		Buckets: map[string]string{}, Requests: map[string]string{}, Replies: map[string]string{},
		SharedBuckets: map[string][]string{},
	}
	files := filesOf(b)
	for _, m := range b.Methods() {
		k.Replies[m.Name] = string(m.Reply.Descriptor().FullName())
		if !m.Query && !m.Internal {
			k.Requests[m.Name] = string(m.Request.Descriptor().FullName())
		}
	}
	buckets := bucketsOf(b, files)
	for _, name := range slices.Sorted(maps.Keys(buckets)) {
		bucket := buckets[name]
		if bucket.Own != nil {
			k.Buckets[name] = string(bucket.Own.FullName())
		}
		for _, md := range bucket.Types {
			files.add(md.ParentFile())
			if len(bucket.Types) > 1 {
				k.SharedBuckets[name] = append(k.SharedBuckets[name], string(md.FullName()))
			}
		}
	}
	var err error
	k.Files, err = files.encode()
	if err != nil {
		return nil, fmt.Errorf("encode the descriptors of %s: %w", b.Kind(), err)
	}
	return k, nil
}

// filesOf returns the files with a behavior's state, requests and replies.
func filesOf(b *actors.Behavior) *fileSet {
	files := &fileSet{}
	files.add(b.State().Descriptor().ParentFile())
	for _, m := range b.Methods() {
		files.add(m.Request.Descriptor().ParentFile())
		files.add(m.Reply.Descriptor().ParentFile())
	}
	return files
}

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
