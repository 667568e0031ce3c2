package delivery

import (
	"strings"
	"testing"

	"google.golang.org/protobuf/encoding/prototext"
	"google.golang.org/protobuf/reflect/protodesc"
	"google.golang.org/protobuf/types/descriptorpb"
	"google.golang.org/protobuf/types/dynamicpb"
)

const saleFile = `name: "sale.proto" syntax: "proto3"
message_type { name: "Sale"
	field { name: "cents" number: 1 type: TYPE_INT32 }
	field { name: "parent" number: 2 type: TYPE_MESSAGE type_name: ".Sale" }
	field { name: "buyer" number: 3 type: TYPE_MESSAGE type_name: ".Buyer" } }
message_type { name: "Line" field { name: "item" number: 1 type: TYPE_STRING } }
message_type { name: "Buyer" field { name: "tier" number: 1 type: TYPE_ENUM type_name: ".Tier" } }
message_type { name: "Request" field { name: "unrelated" number: 1 type: TYPE_STRING } }
enum_type { name: "Tier" value { name: "BASIC" number: 0 } }`

func schemaOfFile(t *testing.T, text string) uint64 {
	t.Helper()
	source := &descriptorpb.FileDescriptorProto{}
	if err := prototext.Unmarshal([]byte(text), source); err != nil {
		t.Fatal(err)
	}
	file, err := protodesc.NewFile(source, nil)
	if err != nil {
		t.Fatal(err)
	}
	state := file.Messages().Get(0)
	line := file.Messages().Get(1)
	return valueTypes{
		"": {Own: dynamicpb.NewMessageType(state), InFiles: true}, "lines": {Own: dynamicpb.NewMessageType(line), Near: true},
	}.schema()
}

func TestSchemaFollowsTheJSON(t *testing.T) {
	for _, test := range []struct {
		before, after string
		changes       bool
	}{
		{"cents", "amount", true},
		{`"cents"`, `"cents" json_name: "amount"`, true},
		{"TYPE_INT32", "TYPE_INT64", true},
		{"tier", "rank", true},
		{"BASIC", "FREE", true},
		{"item", "article", true},
		{`"cents"`, `"amount" json_name: "cents"`, false},
		{"Sale", "Purchase", false},
		{"unrelated", "other", false},
	} {
		changes := schemaOfFile(t, saleFile) != schemaOfFile(t, strings.ReplaceAll(saleFile, test.before, test.after))
		if changes != test.changes {
			t.Errorf("from %s to %s: the schema changes: %v, want %v", test.before, test.after, changes, test.changes)
		}
	}
}
