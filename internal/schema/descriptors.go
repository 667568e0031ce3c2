package schema

import (
	"fmt"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/internal/protocol"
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
	// Buckets maps the program's buckets to their value types, if these types are in Files. The kind need not
	// use all these buckets.
	Buckets map[string]string `json:"buckets"`
	// Requests maps each command that clients may call to its request type.
	Requests map[string]string `json:"requests"`
	// Files is a google.protobuf.FileDescriptorSet. Each file follows its imports.
	Files []byte `json:"files"`
}

// OfKind describes a behavior.
func OfKind(b *actors.Behavior) (*Kind, error) {
	k := &Kind{
		Kind: b.Kind(), Version: b.Version(), State: string(b.State().Descriptor().FullName()),
		Buckets: map[string]string{}, Requests: map[string]string{},
	}
	var files fileSet
	files.add(b.State().Descriptor().ParentFile())
	for _, m := range b.Methods() {
		files.add(m.Request.Descriptor().ParentFile())
		files.add(m.Reply.Descriptor().ParentFile())
		if !m.Query && !m.Internal {
			k.Requests[m.Name] = string(m.Request.Descriptor().FullName())
		}
	}
	for bucket, md := range protocol.BucketTypes(files.has) {
		k.Buckets[bucket] = string(md.FullName())
	}
	var err error
	k.Files, err = files.encode()
	if err != nil {
		return nil, fmt.Errorf("encode the descriptors of %s: %w", b.Kind(), err)
	}
	return k, nil
}
