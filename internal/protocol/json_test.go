package protocol

import (
	"bytes"
	"fmt"
	"math"
	"testing"

	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/dynamicpb"
	"google.golang.org/protobuf/types/known/anypb"
	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/emptypb"
	"google.golang.org/protobuf/types/known/structpb"
	"google.golang.org/protobuf/types/known/timestamppb"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/actors/testdata/statepb"
	"github.com/ringmaster/ringmaster/messages/runpb"
)

// checkJSON compares JSON with protojson.
func checkJSON(t *testing.T, name string, m proto.Message) {
	t.Helper()
	got, err := JSON(m)
	want, wantErr := libraryJSON(nil, m)
	if fmt.Sprint(err) != fmt.Sprint(wantErr) || !bytes.Equal(got, want) {
		t.Errorf("%s: got %s, %v\nwant %s, %v", name, got, err, want, wantErr)
	}
}

// jsonSamples returns values whose JSON form has special rules.
func jsonSamples() map[string]proto.Message {
	type kinds = statepb.Kinds
	var ascii []byte
	for c := range byte(0x80) {
		ascii = append(ascii, c)
	}
	return map[string]proto.Message{
		"nil message":    (*kinds)(nil),
		"nil elements":   &kinds{RepeatedMessage: []*kinds{nil}, ToMessage: map[string]*kinds{"": nil}},
		"text":           &kinds{PlainString: string(ascii) + "é\u2028\ufffd😀", PlainBytes: ascii},
		"invalid text":   &kinds{PlainMessage: &kinds{PlainString: "\xff"}},
		"invalid key":    &kinds{ToBool: map[string]bool{"\xff": true}},
		"integers":       &kinds{PlainInt32: math.MinInt32, PlainInt64: math.MinInt64, PlainUint64: math.MaxUint64},
		"floats":         &kinds{RepeatedFloat: []float32{0.1, 1e-6, 1e-7, 1e20, 1e21, -1e-30, float32(math.NaN())}},
		"doubles":        &kinds{RepeatedDouble: []float64{0.1, 1e-6, 1e-7, 1e20, 1e21, math.Copysign(0, -1), math.Inf(1), math.Inf(-1)}},
		"enums":          &kinds{ToEnum: map[string]statepb.Color{"b": 1, "a\n": 99, "": 0}},
		"signed keys":    &kinds{FromInt32: map[int32]*statepb.Leaf{10: {}, 9: {}, -1: {}, -2: {}}},
		"unsigned keys":  &kinds{FromUint64: map[uint64]*statepb.Leaf{10: {}, 9: {}, math.MaxUint64: {}}},
		"bool keys":      &statepb.Flags{Names: map[bool]string{true: "a", false: "b"}},
		"required field": &kinds{Proto2: &statepb.Proto2{Required: map[uint32]*statepb.Required{1: {}}}},
		"dynamic":        dynamicpb.NewMessage((&kinds{}).ProtoReflect().Descriptor()),
		"wrapper":        wrapperspb.Int64(-3),
		"float wrapper":  wrapperspb.Float(0.1),
		"duration":       durationpb.New(1500),
		"empty":          &emptypb.Empty{},
		"value":          structpb.NewNullValue(),
		"unknown type":   &runpb.Info{Result: &anypb.Any{TypeUrl: "type.googleapis.com/no.Such"}},
		"no type":        &runpb.Info{Result: &anypb.Any{}},
		"malformed Any":  &runpb.Info{Result: &anypb.Any{TypeUrl: "x/google.protobuf.BoolValue", Value: []byte{8}}},
	}
}

// wireValues has an encoded value of each wire type. The bytes are also a valid text, list and message.
var wireValues = map[protowire.Type]string{
	protowire.VarintType: "\xfd\xff\xff\xff\xff\xff\xff\xff\xff\x01", protowire.BytesType: "\x08\x08\x01\x08\x02\x08\x03\x08\x04",
	protowire.Fixed32Type: "\x01\x02\x03\xc4", protowire.Fixed64Type: "\x01\x02\x03\x04\x05\x06\x07\xc8",
}

func TestJSONEqualsThatOfTheLibrary(t *testing.T) {
	checkJSON(t, "nil", nil)
	for _, m := range []proto.Message{&statepb.Kinds{}, &runpb.Info{}} {
		fields := m.ProtoReflect().Descriptor().Fields()
		for i := range fields.Len() {
			for wireType, value := range wireValues {
				if proto.Unmarshal(append(protowire.AppendTag(nil, fields.Get(i).Number(), wireType), value...), m) == nil {
					checkJSON(t, string(fields.Get(i).Name()), m)
				}
			}
		}
	}
	for name, m := range jsonSamples() {
		checkJSON(t, name, m)
		if packed, err := anypb.New(m); err == nil {
			checkJSON(t, name+" in an Any", &runpb.Info{Result: packed})
		}
	}
	for _, seconds := range []int64{0, -1, 1798523470, -62135596800, -62135596801, 253402300799, 253402300800} {
		for _, nanos := range []int32{0, 1, 10, 1000, 120_000, 1e6, 1e8, 999_999_999, 1e9, -1} {
			checkJSON(t, "time", &runpb.Info{StartTime: &timestamppb.Timestamp{Seconds: seconds, Nanos: nanos}})
		}
	}
}

func FuzzJSON(f *testing.F) {
	for _, m := range jsonSamples() {
		if data, err := proto.Marshal(m); err == nil {
			f.Add(data)
		}
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		for _, m := range []proto.Message{&statepb.Kinds{}, &runpb.Timeline{}, &runpb.Info{}} {
			if proto.Unmarshal(data, m) == nil {
				checkJSON(t, string(proto.MessageName(m)), m)
			}
		}
	})
}
