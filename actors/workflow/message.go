package workflow

import (
	"reflect"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/anypb"
	"google.golang.org/protobuf/types/known/emptypb"

	"github.com/ringmaster/ringmaster/internal/protocol"
)

// typeURL returns the name of a message type in an Any.
func typeURL[M proto.Message]() string {
	var zero M
	return urlOf(zero)
}

func urlOf(m proto.Message) string {
	return "type.googleapis.com/" + string(m.ProtoReflect().Descriptor().FullName())
}

// pack encodes a message for the journal. A nil pointer means the empty message.
func pack(m proto.Message) (*anypb.Any, error) {
	data, err := proto.MarshalOptions{Deterministic: true}.Marshal(m)
	if err == nil {
		err = protocol.CheckDepth(m, data)
	}
	return &anypb.Any{TypeUrl: urlOf(m), Value: data}, err
}

// unpack decodes a message. It ignores the stored type name, so that programs can rename
// messages.
func unpack[M proto.Message](data []byte) (M, error) {
	// Replays mostly decode. This takes half the time of protoreflect's New and a reset.
	m := reflect.New(reflect.TypeFor[M]().Elem()).Interface().(M)
	return m, proto.UnmarshalOptions{Merge: true, RecursionLimit: protocol.StoredDepthMax}.Unmarshal(data, m)
}

// raw is a message of any type: an Empty keeps what it decodes as unknown fields, and encodes them
// again. With raw, a run starts steps from stored requests, and one command takes all their results.
type raw = *emptypb.Empty

func rawOf(a *anypb.Any) raw {
	m := &emptypb.Empty{}
	m.ProtoReflect().SetUnknown(a.GetValue())
	return m
}

func bytesOf(m raw) []byte { return m.ProtoReflect().GetUnknown() }
