package openapi

import (
	"encoding/json"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/anypb"
	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/emptypb"
	"google.golang.org/protobuf/types/known/fieldmaskpb"
	"google.golang.org/protobuf/types/known/structpb"
	"google.golang.org/protobuf/types/known/timestamppb"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/workflow"
	"github.com/ringmaster/ringmaster/examples/shop/shoppb"
	"github.com/ringmaster/ringmaster/internal/apitypes"
)

func TestPackedSchemasMatchTheJSONOfNodes(t *testing.T) {
	for _, m := range []proto.Message{
		&shoppb.Cart{}, &emptypb.Empty{}, &wrapperspb.Int64Value{}, &timestamppb.Timestamp{}, &durationpb.Duration{},
		&fieldmaskpb.FieldMask{}, &structpb.Struct{}, &structpb.ListValue{}, structpb.NewNullValue(), &anypb.Any{},
	} {
		packed, _ := anypb.New(m)
		text, err := apitypes.ProtoJSON(packed)
		var sent object
		if err != nil || json.Unmarshal(text, &sent) != nil {
			t.Fatalf("%T: %s, %v", m, text, err)
		}
		types := schemas{}
		md := m.ProtoReflect().Descriptor()
		parts := []object{types.packed(md)}
		if all, ok := parts[0]["allOf"].([]object); ok {
			parts = []object{all[0], types[string(md.FullName())]}
		}
		for _, part := range parts {
			for name := range part["properties"].(object) {
				if _, ok := sent[name]; !ok {
					t.Errorf("%s lacks %s", text, name)
				}
				delete(sent, name)
			}
		}
		if schema, _ := json.Marshal(parts); len(sent) > 0 || !strings.Contains(string(schema), `["`+packed.GetTypeUrl()+`"]`) {
			t.Errorf("%s does not describe %s", schema, text)
		}
	}
}

func TestRoutesOfAWorkflowHaveItsTypes(t *testing.T) {
	b := workflow.Define(workflow.New[*wrapperspb.StringValue, *shoppb.Cart]("fill"),
		func(*workflow.Run, *wrapperspb.StringValue) (*shoppb.Cart, error) { return &shoppb.Cart{}, nil })
	document := Document([]*actors.Behavior{b}, false)
	paths, types := document["paths"].(object), document["components"].(object)["schemas"].(schemas)
	for _, test := range []struct {
		part any
		want string
	}{
		{paths["/v1/workflows/fill"], `schemas/fill-Info"`},
		{paths["/v1/workflows/fill/{id}"], `schemas/fill-Info"`},
		{paths["/v1/workflows/fill/{id}/timeline"], `schemas/fill-Timeline"`},
		{paths["/v1/actors/fill/{key}/EraseRun"], `schemas/ringmaster.workflow.EraseRequest"`},
		{types["fill-Info"], `Cart"}]},{"type":"null"}]}`},
		{types["fill-Info"], `"status":{"type":"string"}`},
		{types["fill-Timeline"], `"info":{"$ref":"#/components/schemas/fill-Info"}`},
		{types["fill-Timeline"], `["type.googleapis.com/google.protobuf.StringValue"],"type":"string"},"value":{"type":"string"}`},
	} {
		if got, err := json.Marshal(test.part); err != nil || !strings.Contains(string(got), test.want) {
			t.Errorf("want %s in %s (%v)", test.want, got, err)
		}
	}
}
