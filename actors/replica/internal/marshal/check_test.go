package marshal

import (
	"errors"
	"testing"

	"google.golang.org/protobuf/types/known/structpb"
)

func TestEncodeRefusesWhatCannotBeDecoded(t *testing.T) {
	cycle := &structpb.Struct{}
	cycle.Fields = map[string]*structpb.Value{"a": structpb.NewListValue(&structpb.ListValue{
		Values: []*structpb.Value{structpb.NewStructValue(cycle)},
	})}
	if _, err := Encode(cycle, nil); !errors.Is(err, errCycle) {
		t.Errorf("a message that contains itself: %v", err)
	}
	inner := structpb.NewBoolValue(true)
	inner.ProtoReflect().SetUnknown([]byte{0xff})
	if _, err := Encode(&structpb.ListValue{Values: []*structpb.Value{inner}}, nil); !errors.Is(err, errUnknown) {
		t.Errorf("malformed unknown fields: %v", err)
	}
	// A message may occur twice, also at a depth that the writer leaves to the library.
	shared := structpb.NewBoolValue(true)
	list := &structpb.ListValue{}
	for range depthMax {
		list = &structpb.ListValue{Values: []*structpb.Value{shared, structpb.NewListValue(list)}}
	}
	if _, err := Encode(list, nil); err != nil {
		t.Errorf("a shared message: %v", err)
	}
}
