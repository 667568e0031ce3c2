package schema

import (
	"slices"

	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/internal/protocol"
)

// Bucket has the types that the values of one bucket of a kind may have.
type Bucket struct {
	// Own is the type of the kind's token; nil if the program leaves open which token that is.
	Own protoreflect.MessageType
	// Shared lists the types of all tokens with the bucket's name, if they differ.
	Shared []protoreflect.MessageType
	// Near is set if the kind's Go packages declare the name. InFiles is set if its methods' proto files have Own.
	Near, InFiles bool
}

// Buckets returns the program's buckets as a kind sees them. The kind need not use them all.
func Buckets(b *actors.Behavior) map[string]Bucket {
	buckets := map[string]Bucket{}
	files := filesOf(b)
	for name, found := range bucketsOf(b, files) {
		bucket := Bucket{Near: found.Near, InFiles: found.Own != nil && files.has(found.Own)}
		for _, md := range found.Types {
			t, err := protoregistry.GlobalTypes.FindMessageByName(md.FullName())
			if err != nil {
				continue // such values stay binary
			}
			if md == found.Own {
				bucket.Own = t
			}
			if len(found.Types) > 1 {
				bucket.Shared = append(bucket.Shared, t)
			}
		}
		buckets[name] = bucket
	}
	return buckets
}

// bucketsOf leaves out the engine's buckets, unless the kind is made of the engine's messages, like a workflow.
func bucketsOf(b *actors.Behavior, files *fileSet) map[string]protocol.KindBucket {
	return protocol.BucketsOf(b.Kind(), b.State().Descriptor(), func(md protoreflect.MessageDescriptor) bool {
		return !OfEngine(md) || files.has(md)
	})
}

// BucketTypes returns [Bucket.Own] for each bucket that has it.
func BucketTypes(b *actors.Behavior) map[string]protoreflect.MessageType {
	types := map[string]protoreflect.MessageType{}
	for name, bucket := range Buckets(b) {
		if bucket.Own != nil {
			types[name] = bucket.Own
		}
	}
	return types
}

// TypeOf returns the type of an encoded value; nil if it is unknown. Among several types, it never chooses by likeness:
// without Own, the value must rule out all types but one.
func (b Bucket) TypeOf(value []byte) protoreflect.MessageType {
	if b.Own != nil && (len(b.Shared) == 0 || !rulesOut(value, b.Own)) {
		return b.Own
	}
	possible := slices.DeleteFunc(slices.Clone(b.Shared), func(t protoreflect.MessageType) bool { return rulesOut(value, t) })
	if len(possible) != 1 {
		return nil
	}
	return possible[0]
}

// rulesOut reports whether no release of a type can have written a value. An unknown number proves nothing, because its
// field may have been removed; a field with another wire type does.
func rulesOut(value []byte, t protoreflect.MessageType) bool {
	m := t.New()
	if (proto.UnmarshalOptions{AllowPartial: true}).Unmarshal(value, m.Interface()) != nil {
		return true
	}
	// Well-known types never change.
	fixed := m.Descriptor().ParentFile().Package() == "google.protobuf"
	for rest := m.GetUnknown(); len(rest) > 0; {
		number, _, size := protowire.ConsumeField(rest) // Unmarshal has checked it
		if fixed || m.Descriptor().Fields().ByNumber(number) != nil {
			return true
		}
		rest = rest[size:]
	}
	return false
}
