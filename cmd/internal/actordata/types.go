package actordata

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"net/url"
	"slices"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protodesc"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"
	"google.golang.org/protobuf/types/descriptorpb"
	"google.golang.org/protobuf/types/dynamicpb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cmd/internal/exit"
	"github.com/ringmaster/ringmaster/cmd/internal/nodeapi"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/internal/schema"
	"github.com/ringmaster/ringmaster/internal/turnview"
)

// Types holds the message types of one kind. It is safe for concurrent use.
type Types struct {
	// Kind and Version identify the behavior.
	Kind    string
	Version uint64
	// State is the type of the state.
	State protoreflect.MessageType
	// Unknown applies to the lines and rows that are parsed. Set it before the first.
	Unknown UnknownFields

	described *schema.Kind
	dynamic   *dynamicpb.Types
	buckets   map[string]schema.Bucket
	// generated is set if this program has code for the same types, which is faster.
	generated bool
}

// FetchTypes asks a cluster for the types of a kind. own is this program's behavior of the kind, or
// nil. The types of own are used if the node is too old to answer.
func FetchTypes(ctx context.Context, nodes *nodeapi.Client, kind string, own *actors.Behavior) (*Types, error) {
	described, err := nodeapi.Get[schema.Kind](ctx, nodes, schema.KindPath+"?"+url.Values{"kind": {kind}}.Encode())
	if err == nil {
		return newTypes(&described, own)
	}
	if _, answered := errors.AsType[*nodeapi.ProblemError](err); !answered {
		return nil, err
	}
	// A node that serves the kind lacks the route.
	served, listErr := nodeapi.Get[apitypes.KindsView](ctx, nodes, "/v1/kinds")
	switch {
	case listErr != nil || !slices.ContainsFunc(served.Kinds, func(k apitypes.KindView) bool { return k.Kind == kind }):
		return nil, err
	case own == nil:
		return nil, exit.Errorf(exit.Failed, "this program lacks the types of %s, "+
			"and the node is too old to provide them; run this command with the cluster's program", kind)
	}
	return TypesOf(own)
}

// TypesOf returns the types of one of this program's behaviors.
func TypesOf(b *actors.Behavior) (*Types, error) {
	described, err := schema.OfKind(b)
	if err != nil {
		return nil, err
	}
	return newTypes(described, b)
}

func newTypes(described *schema.Kind, own *actors.Behavior) (*Types, error) {
	set := &descriptorpb.FileDescriptorSet{}
	if err := proto.Unmarshal(described.Files, set); err != nil {
		return nil, fmt.Errorf("invalid descriptors of %s: %w", described.Kind, err)
	}
	files, err := protodesc.FileOptions{AllowUnresolvable: true}.NewFiles(set)
	if err != nil {
		return nil, fmt.Errorf("invalid descriptors of %s: %w", described.Kind, err)
	}
	t := &Types{Kind: described.Kind, Version: described.Version, described: described, dynamic: dynamicpb.NewTypes(files)}
	if own != nil {
		mine, err := schema.OfKind(own)
		t.generated = err == nil && bytes.Equal(mine.Files, described.Files)
	}
	var ok bool
	t.State, ok = t.message(described.State)
	if !ok {
		return nil, fmt.Errorf("invalid descriptors of %s: they lack the state, %s", described.Kind, described.State)
	}
	t.findBuckets()
	return t, nil
}

func (t *Types) findBuckets() {
	t.buckets = map[string]schema.Bucket{}
	for name, message := range t.described.Buckets {
		own, _ := t.message(message)
		t.buckets[name] = schema.Bucket{Own: own}
	}
	for name, messages := range t.described.SharedBuckets {
		bucket := t.buckets[name]
		for _, message := range messages {
			if shared, ok := t.message(message); ok {
				bucket.Shared = append(bucket.Shared, shared)
			}
		}
		t.buckets[name] = bucket
	}
}

// entryType returns the type of an entry's value; nil if it is unknown.
func (t *Types) entryType(e *Entry) protoreflect.MessageType {
	return t.buckets[e.GetBucket()].TypeOf(e.GetValue())
}

// message finds a type among the kind's files.
func (t *Types) message(name string) (protoreflect.MessageType, bool) {
	dynamic, err := t.dynamic.FindMessageByName(protoreflect.FullName(name))
	if err != nil {
		return nil, false
	}
	if t.generated {
		if generated, err := protoregistry.GlobalTypes.FindMessageByName(protoreflect.FullName(name)); err == nil {
			return generated, true
		}
	}
	return dynamic, true
}

// Request returns the request of a command that clients may call.
func (t *Types) Request(method string) (protoreflect.MessageType, bool) {
	return t.message(t.described.Requests[method])
}

// ForHistory returns the types with which turns are described.
func (t *Types) ForHistory() *turnview.Types {
	find := func(names map[string]string) map[string]protoreflect.MessageType {
		types := map[string]protoreflect.MessageType{}
		for key, name := range names {
			types[key], _ = t.message(name)
		}
		return types
	}
	return &turnview.Types{State: t.State, Replies: find(t.described.Replies), Buckets: find(t.described.Buckets)}
}

// Resolver finds the types in fields of type Any, and extensions. It finds only the types in the kind's files, so that all
// programs write the same JSON.
func (t *Types) Resolver() *dynamicpb.Types { return t.dynamic }
