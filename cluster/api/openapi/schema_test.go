package openapi

import (
	"encoding/json"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/descriptorpb"
	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/structpb"
	"google.golang.org/protobuf/types/known/timestamppb"
	"google.golang.org/protobuf/types/known/typepb"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/examples/shop/shoppb"
	"github.com/ringmaster/ringmaster/messages"
)

func TestSchemas(t *testing.T) {
	for _, test := range []struct {
		message proto.Message
		want    string
	}{
		{&shoppb.Cart{}, `"items":{"additionalProperties":{"format":"int32","type":"integer"},"type":"object"}`},
		{&shoppb.Cart{}, `"orders":{"pattern":"^-?[0-9]+$","type":"string"}`},
		{
			&descriptorpb.DescriptorProto{},
			`"nestedType":{"items":{"$ref":"#/components/schemas/google.protobuf.DescriptorProto"},"type":"array"}`,
		},
		{&typepb.Type{}, `"sourceContext":{"anyOf":[{"$ref":"#/components/schemas/google.protobuf.SourceContext"},{"type":"null"}]}`},
		{&typepb.Type{}, `"google.protobuf.Syntax":{"enum":["SYNTAX_PROTO2",`},
		{&typepb.Option{}, `"@type":{"type":"string"}`},
		{&messages.Question{}, `At most one field of the group question`},
		{&timestamppb.Timestamp{}, `[{"format":"date-time","type":"string"},{}]`},
		{&durationpb.Duration{}, `s$","type":"string"},{}]`},
		{&structpb.Value{}, `[{},{}]`},
		{&wrapperspb.BytesValue{}, `[{"contentEncoding":"base64","type":"string"},{}]`},
		{&wrapperspb.DoubleValue{}, `{"type":"number"},{"enum":["NaN",`},
	} {
		types := schemas{}
		got, err := json.Marshal([]any{types.message(test.message.ProtoReflect().Descriptor()), types})
		if err != nil || !strings.Contains(string(got), test.want) {
			t.Errorf("%T: want %s in %s (%v)", test.message, test.want, got, err)
		}
	}
}
