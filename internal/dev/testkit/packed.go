package testkit

import (
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/anypb"
	"google.golang.org/protobuf/types/known/structpb"
)

// PackedMap returns an Any with a Struct, whose keys are encoded in the given order. anypb.New picks that order at random.
func PackedMap(keys ...string) *anypb.Any {
	packed := &anypb.Any{TypeUrl: "type.googleapis.com/google.protobuf.Struct"}
	for _, key := range keys {
		entry := &structpb.Struct{Fields: map[string]*structpb.Value{key: structpb.NewStringValue(key)}}
		packed.Value, _ = proto.MarshalOptions{}.MarshalAppend(packed.Value, entry) // the keys are UTF-8
	}
	return packed
}
