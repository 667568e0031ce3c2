package protocol

import (
	"bytes"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/descriptorpb"
	"google.golang.org/protobuf/types/known/anypb"
	"google.golang.org/protobuf/types/known/structpb"

	"github.com/ringmaster/ringmaster/messages"
)

func nestedTypes(depth int) *descriptorpb.DescriptorProto {
	m := &descriptorpb.DescriptorProto{}
	for range depth - 1 {
		m = &descriptorpb.DescriptorProto{NestedType: []*descriptorpb.DescriptorProto{{}, m}}
	}
	return m
}

func TestExcessDepth(t *testing.T) {
	packed := func(m proto.Message) *anypb.Any {
		a, _ := anypb.New(m)
		return a
	}
	// A Struct, its entry and its Value are three levels.
	maps := &structpb.Struct{}
	for range DepthMax / 3 {
		maps = &structpb.Struct{Fields: map[string]*structpb.Value{"a": structpb.NewStructValue(maps)}}
	}
	groups := &structpb.Struct{}
	groups.ProtoReflect().SetUnknown(append(bytes.Repeat([]byte{15<<3 | 3}, DepthMax+1), bytes.Repeat([]byte{15<<3 | 4}, DepthMax+1)...))
	deep, _ := proto.Marshal(nestedTypes(2 * DepthMax))
	for name, c := range map[string]struct {
		m    proto.Message
		want int
	}{
		"at the limit":       {nestedTypes(DepthMax), 0},
		"beyond":             {nestedTypes(DepthMax + 7), 7},
		"maps":               {maps, 0},
		"maps in a value":    {structpb.NewStructValue(maps), 1},
		"any":                {packed(packed(nestedTypes(DepthMax))), 2},
		"unknown groups":     {groups, 2},
		"any of no type":     {&anypb.Any{TypeUrl: "x/y", Value: deep}, 0},
		"bytes":              {&messages.Call{Payload: deep}, 0},
		"text like a nested": {structpb.NewStringValue(strings.Repeat("\x0a\x7f", 2*DepthMax)), 0},
	} {
		encoded, err := proto.Marshal(c.m)
		if got := ExcessDepth(c.m, encoded); err != nil || got != c.want {
			t.Errorf("%s: got %d, want %d (%v)", name, got, c.want, err)
		}
		if _, isAny := c.m.(*anypb.Any); isAny || c.m == groups {
			continue
		}
		err = proto.UnmarshalOptions{RecursionLimit: DepthMax}.Unmarshal(encoded, c.m.ProtoReflect().New().Interface())
		if (err != nil) != (c.want > 0) {
			t.Errorf("%s: protobuf counts differently: %v", name, err)
		}
	}
}

// BenchmarkCheckDepth checks a large state of a recursive type.
func BenchmarkCheckDepth(b *testing.B) {
	m := &structpb.ListValue{}
	for range 1000 {
		record, _ := structpb.NewValue(map[string]any{"name": "some name", "age": 7, "tags": []any{"a", "b"}})
		m.Values = append(m.Values, record)
	}
	encoded, _ := proto.Marshal(m)
	b.SetBytes(int64(len(encoded)))
	for b.Loop() {
		_ = CheckDepth(m, encoded)
	}
}
