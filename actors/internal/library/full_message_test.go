package library

import (
	"testing"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/descriptorpb"
	"google.golang.org/protobuf/types/known/structpb"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/messages"
)

func TestFullMessageHasEveryField(t *testing.T) {
	for _, state := range []proto.Message{
		&structpb.Struct{}, &descriptorpb.FileDescriptorProto{}, &messages.TurnSample{},
		&wrapperspb.FloatValue{}, &wrapperspb.DoubleValue{},
	} {
		m := FullMessage(state.ProtoReflect().Type())
		fields := m.Descriptor().Fields()
		for i := range fields.Len() {
			if f := fields.Get(i); !m.Has(f) {
				t.Errorf("%s is empty", f.FullName())
			}
		}
	}
}
