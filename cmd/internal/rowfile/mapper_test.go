package rowfile

import (
	"strings"
	"testing"

	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/encoding/prototext"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protodesc"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"
	"google.golang.org/protobuf/types/descriptorpb"
	"google.golang.org/protobuf/types/dynamicpb"
	_ "google.golang.org/protobuf/types/known/timestamppb"
)

const orderFile = `name: "order.proto" syntax: "proto3" dependency: "google/protobuf/timestamp.proto"
enum_type { name: "Tier" value { name: "TIER_NONE" number: 0 } value { name: "TIER_GOLD" number: 1 } }
message_type { name: "Order"
  field { name: "unit_price" number: 1 type: TYPE_DOUBLE }
  field { name: "count" number: 2 type: TYPE_INT32 }
  field { name: "paid" number: 3 type: TYPE_BOOL }
  field { name: "phone" number: 4 type: TYPE_STRING }
  field { name: "tier" number: 5 type_name: ".Tier" }
  field { name: "gift" number: 6 type_name: ".Order" }
  field { name: "tags" number: 7 type: TYPE_STRING label: LABEL_REPEATED }
  field { name: "due" number: 8 type_name: ".google.protobuf.Timestamp" } }`

func orderType(t *testing.T) protoreflect.MessageType {
	text := &descriptorpb.FileDescriptorProto{}
	if err := prototext.Unmarshal([]byte(orderFile), text); err != nil {
		t.Fatal(err)
	}
	file, err := protodesc.NewFile(text, protoregistry.GlobalFiles)
	if err != nil {
		t.Fatal(err)
	}
	return dynamicpb.NewMessageType(file.Messages().Get(0))
}

func TestRowsBecomeRequests(t *testing.T) {
	order := orderType(t)
	// A row is JSON, or a column and its cell in a file with semicolons. The result is JSON or an error.
	for row, want := range map[string]string{
		"Unit Price=1,5":           `{"unitPrice":1.5}`,
		"unitPrice=1.234,50":       `{"unitPrice":1234.5}`,
		"UNIT_PRICE=1,234":         "may mean 1234 or 1.234",
		"unit_price=1.234":         "may mean 1.234 or 1234",
		"count=1,234,567":          `{"count":1234567}`,
		"count=12.0":               `{"count":12}`,
		"count=12,5":               "not a whole number",
		"count=3000000000":         "out of the range",
		"count=1.2E+11":            "a spreadsheet has rounded",
		"phone=4,9E+11":            "a spreadsheet has rounded",
		"Tel=007":                  `{"phone":"007"}`,
		"paid=TRUE":                `{"paid":true}`,
		"tier=gold":                `{"tier":"TIER_GOLD"}`,
		"Gift.Count=2":             `{"gift":{"count":2}}`,
		`tags=["a"]`:               `{"tags":["a"]}`,
		"due=2024-01-02 03:04+01":  `{"due":"2024-01-02T02:04:00Z"}`,
		"due=2024-01-02 03:04 CST": "is not a time",
		"phone=#REF!":              "error of a spreadsheet's formula",
		"count=NA":                 "use --null 'NA'",
		"phone=ObjectId(65a1b2c3d4e5f60718293a4b)": `{"phone":"65a1b2c3d4e5f60718293a4b"}`,
		"due=2024-01-02":             "no time zone",
		"due=2024-01-02 03:04:05+01": `{"due":"2024-01-02T02:04:05Z"}`,
		"cuont=1":                    "the closest field is count",
		"ID=b":                       "both have the key",
		`{"ID":7,"gift":{"Unit Price":1e2,"tags":["},"]},"count":null}`:                     `{"gift":{"unitPrice":100,"tags":["},"]}}`,
		`{"id":"a","count":1,"Count":2}`:                                                    "both set count",
		`{"id":"a","gift":{"cuont":1}}`:                                                     "the closest field is gift.count",
		`{"id":{"$oid":"a"},"due":{"$date":{"$numberLong":"-1000"}},"tags":[{"$oid":"b"}]}`: `{"due":"1969-12-31T23:59:59Z","tags":["b"]}`,
		`{"id":{"$numberLong":"7"},"gift":{"unit_price":{"$numberDecimal":"1.234"}}}`:       `{"gift":{"unitPrice":1.234}}`,
		`{"id":"a","due":{"$date":"2024-01-02T03:04:05.6Z"},"count":{"$numberInt":"3"}}`:    `{"due":"2024-01-02T03:04:05.6Z","count":3}`,
		`{"count":1}`: `no column "id"`,
	} {
		cfg := MapperConfig{Request: order, Key: "id"}
		column, cell, isCell := strings.Cut(row, "=")
		if column == "Tel" {
			cfg.Fields = map[string]string{"tel": "phone"}
		}
		m, err := NewMapper(cfg)
		if err != nil {
			t.Fatal(err)
		}
		var payload []byte
		if !isCell {
			_, payload, err = m.Object([]byte(row))
		} else {
			_, err = m.UseHeader([]string{"id", column}, ';')
			if err == nil {
				_, payload, err = m.Cells([]string{"a", cell})
			}
		}
		got := order.New().Interface()
		wanted := order.New().Interface()
		if protojson.Unmarshal([]byte(want), wanted) != nil {
			if err == nil || !strings.Contains(err.Error(), want) {
				t.Errorf("%s: got %v, want an error with %q", row, err, want)
			}
		} else if err != nil || proto.Unmarshal(payload, got) != nil || !proto.Equal(got, wanted) {
			t.Errorf("%s: got %v, %v; want %s", row, got, err, want)
		}
	}
}
