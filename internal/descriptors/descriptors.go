// Package descriptors describes the messages of a kind with protobuf's own descriptors, so that a
// program without the kind's code can read and write its data.
package descriptors

import (
	"fmt"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protodesc"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/descriptorpb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/internal/declared"
)

// Path is the route that returns the [Kind] in its parameter kind.
const Path = "/v1/descriptors"

// Kind has the types of one kind. Messages are given by their full names.
type Kind struct {
	Kind    string `json:"kind"`
	Version uint64 `json:"version"`
	State   string `json:"state"`
	// Buckets has the values of the program's buckets whose types are in Files. The kind need not
	// use all of them.
	Buckets map[string]string `json:"buckets"`
	// Requests has the requests of the commands that clients may call.
	Requests map[string]string `json:"requests"`
	// Files is a google.protobuf.FileDescriptorSet. Each file follows its imports.
	Files []byte `json:"files"`
}

// Of describes a behavior.
func Of(b *actors.Behavior) (*Kind, error) {
	k := &Kind{
		Kind: b.Kind(), Version: b.Version(), State: string(b.State().Descriptor().FullName()),
		Buckets: map[string]string{}, Requests: map[string]string{},
	}
	set, seen := &descriptorpb.FileDescriptorSet{}, map[string]bool{}
	var add func(f protoreflect.FileDescriptor)
	add = func(f protoreflect.FileDescriptor) {
		if f.IsPlaceholder() || seen[f.Path()] {
			return
		}
		seen[f.Path()] = true
		for i := range f.Imports().Len() {
			add(f.Imports().Get(i).FileDescriptor)
		}
		set.File = append(set.File, protodesc.ToFileDescriptorProto(f))
	}
	add(b.State().Descriptor().ParentFile())
	for _, m := range b.Methods() {
		add(m.Request.Descriptor().ParentFile())
		add(m.Reply.Descriptor().ParentFile())
		if !m.Query && !m.Internal {
			k.Requests[m.Name] = string(m.Request.Descriptor().FullName())
		}
	}
	for bucket, md := range declared.BucketTypes(func(md protoreflect.MessageDescriptor) bool { return seen[md.ParentFile().Path()] }) {
		k.Buckets[bucket] = string(md.FullName())
	}
	var err error
	if k.Files, err = (proto.MarshalOptions{Deterministic: true}).Marshal(set); err != nil {
		return nil, fmt.Errorf("encode the descriptors of %s: %w", b.Kind(), err)
	}
	return k, nil
}
