package index

import (
	"bytes"
	"cmp"
	"fmt"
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

	"github.com/ringmaster/ringmaster/messages"
)

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

// stateType has a field of each scalar type, named after it, and a few others.
var stateType = func() protoreflect.MessageDescriptor {
	fields := `field {name: "enum" number: 20 type: TYPE_ENUM type_name: ".Color"}
		field {name: "seen_at" number: 21 type: TYPE_MESSAGE type_name: ".google.protobuf.Timestamp"}
		field {name: "inner" number: 22 type: TYPE_MESSAGE type_name: ".State"}
		field {name: "tags" number: 23 type: TYPE_STRING label: LABEL_REPEATED}
		field {name: "numbers" number: 24 type: TYPE_INT32 label: LABEL_REPEATED}`
	for i, name := range strings.Fields(
		"string bytes bool int32 int64 sint32 sint64 sfixed32 sfixed64 uint32 uint64 fixed32 fixed64 float double",
	) {
		fields += fmt.Sprintf(" field {name: %q number: %d type: TYPE_%s}", name, i+1, strings.ToUpper(name))
	}
	file := &descriptorpb.FileDescriptorProto{}
	must(0, prototext.Unmarshal([]byte(`name: "state.proto" syntax: "proto3" dependency: "google/protobuf/timestamp.proto"
		enum_type {name: "Color" value {name: "RED" number: 0} value {name: "BLUE" number: 1}}
		message_type {name: "State" `+fields+"}"), file))
	return must(protodesc.NewFile(file, protoregistry.GlobalFiles)).Messages().Get(0)
}()

func stateOf(json string) []byte {
	m := dynamicpb.NewMessage(stateType)
	must(0, protojson.Unmarshal([]byte(json), m))
	return must(proto.MarshalOptions{Deterministic: true}.Marshal(m))
}

func matches(x *Index, filter string, state []byte) bool {
	return must(Plan(stateType, []*Index{x}, filter, nil)).Contains(Entry(x.ID, x.Fields, "key", state))
}

func TestEveryTypeKeepsItsOrder(t *testing.T) {
	for fields, ascending := range map[string]string{
		"string":                `"" "\u0000" "\u0000\u0001" "\u0001" "A" "a" "a\u0000" "aa" "ü"`,
		"bytes":                 `"" "AA==" "AP8=" "/w==" "//8="`,
		"bool":                  `false true`,
		"int32 sint32 sfixed32": `-2147483648 -1 0 255 256 2147483647`,
		"int64 sint64 sfixed64": `-9223372036854775808 -1 0 1 9223372036854775807`,
		"uint32 fixed32":        `0 255 256 4294967295`,
		"uint64 fixed64":        `0 1 9223372036854775808 18446744073709551615`,
		"float double":          `"-Infinity" -2.5 -0.1 0 0.1 1e+30 "Infinity"`,
		"enum":                  `-1 "RED" "BLUE" 7`,
		"seenAt": `"0001-01-01T00:00:00Z" "1969-12-31T23:59:59.5Z" ` +
			`"1970-01-01T00:00:00Z" "2030-01-01T01:00:00+02:00" "2030-01-01T00:00:00Z"`,
	} {
		for field := range strings.FieldsSeq(fields) {
			checkOrder(t, field, strings.Fields(ascending))
		}
	}
}

func checkOrder(t *testing.T, field string, values []string) {
	t.Helper()
	x := must(New(stateType, field))
	state := func(i int) []byte { return stateOf(fmt.Sprintf(`{%q: %s}`, field, values[i])) }
	for i := range values {
		if shown := x.Values(state(i))[0]; !matches(x, fmt.Sprintf("%s = %q", field, shown), state(i)) {
			t.Errorf("%s: %s is shown as %q, which does not find it", field, values[i], shown)
		}
		for j, operand := range values {
			order := bytes.Compare(Entry(x.ID, x.Fields, "k", state(i)), Entry(x.ID, x.Fields, "k", state(j)))
			if order != cmp.Compare(i, j) || Unchanged(x.Fields, state(i), state(j)) != (i == j) {
				t.Errorf("%s: %s and %s compare wrongly", field, values[i], operand)
			}
			for operator, want := range map[string]bool{"=": i == j, "<": i < j, "<=": i <= j, ">": i > j, ">=": i >= j} {
				if matches(x, field+operator+operand, state(i)) != want {
					t.Errorf("%s: %s %s %s should be %t", field, values[i], operator, operand, want)
				}
			}
		}
	}
}

func TestFilters(t *testing.T) {
	long := strings.Repeat("x", TextBytesMax)
	for _, test := range []struct {
		fields, state, filter string
		want                  bool
	}{
		{"string", `{"string":"a b"}`, "\uFEFF string == 'a b'\r\n", true},
		{"string", `{"string":"a@b.c"}`, `string=a@b.c`, true},
		{"string", `{"string":"abc"}`, `string STARTS  WITH "ab" AND string < b`, true},
		{"string", `{"string":"a, b)"}`, `string IN( 'a, b)' )`, true},
		{"string", `{"string":"a,b"}`, `string = a,b`, true},
		{"string", `{}`, `string in ()`, false},
		{"string", `{"string":"ac"}`, `string starts with ab`, false},
		{"string", `{}`, `string starts with ""`, true},
		{"string", `{"string":"` + long + `yz"}`, "string = " + long, false},
		{"string", `{"string":"` + long + `yz"}`, "string > " + long + " and string starts with " + long, true},
		{"string int32", `{"string":"a","int32":5}`, `int32 > 4 and string = a and int32 <= 5`, true},
		{"string int32", `{"string":"b","int32":5}`, `string = a and int32 > 4`, false},
		{"string int32", `{"string":"b"}`, `string = a and string = b and int32 = 0`, false},
		{"string seen_at", `{"string":"a"}`, `string = a`, true},
		{"string seen_at", `{"string":"a"}`, `string = a and seen_at < 2030-01-01`, false},
		{"inner.int32", `{"int32":1,"inner":{}}`, `inner.int32 = 0`, true},
		{"inner.int32", `{}`, `inner.int32 <= 0`, false},
		{"double", `{"double":-0.0}`, `double = 0`, true},
		{"double", `{"double":"NaN"}`, `double >= -Inf`, false},
	} {
		if got := matches(must(New(stateType, strings.Fields(test.fields)...)), test.filter, stateOf(test.state)); got != test.want {
			t.Errorf("%+v: got %t", test, got)
		}
	}
}

// numbers returns a list of n values.
func numbers(n int) string {
	values := make([]string, n)
	for i := range values {
		values[i] = fmt.Sprint(i)
	}
	return "(" + strings.Join(values, ",") + ")"
}

func TestPlanTakesOneRange(t *testing.T) {
	indexes := []*Index{must(New(stateType, "int32"))}
	for _, filter := range []string{"int32 != 1", "int32 in " + numbers(RangesMax)} {
		if _, err := Plan(stateType, indexes, filter, nil); err == nil || !strings.Contains(err.Error(), "several ranges") {
			t.Errorf("%.20s: got %v", filter, err)
		}
	}
}

func TestCursorOfAnotherList(t *testing.T) {
	x := must(New(stateType, "string", "int32"))
	s := must(Select(stateType, []*Index{x}, &messages.FindActors{Where: "string in (a, b)"}, false))
	after := s.Branches[0].Position(Entry(x.ID, x.Fields, "k", stateOf(`{"string":"a"}`)))
	for filter, valid := range map[string]bool{"string in (b, a, b)": true, "string in (a, c)": false, "string = a": false} {
		if _, err := Select(stateType, []*Index{x}, &messages.FindActors{Where: filter, After: after}, false); (err == nil) != valid {
			t.Errorf("%s: got %v", filter, err)
		}
	}
}

func TestErrorsNameTheCause(t *testing.T) {
	indexes := []*Index{must(New(stateType, "string", "int32")), must(New(stateType, "enum"))}
	for filter, want := range map[string]string{
		"":                          "expected a condition",
		"string !== a":              "expected =, !=, <",
		"string <> a":               "expected =, !=, <",
		"string in a":               "in parentheses",
		"string in (a b)":           `expected "," or ")"`,
		"string in (a":              "ends too early",
		"string in (a,)":            "expected a value",
		"string in ((a))":           "expected a value",
		"string in (a, b)":          "another filter",
		"enum in (RED, green)":      "use RED, BLUE",
		"string != a and int32 = 1": "all but the last",
		"string =":                  "expected a value",
		`string = "a`:               "closing",
		"string = “a”":              "straight quotes",
		"string = a or string = b":  `has no "or"`,
		"string = a b":              `expected "and"`,
		"string = \xff":             "UTF-8",
		"name = a":                  `no field "name"`,
		"int32 = 1":                 "indexes on (string,int32), (enum)",
		"string > a and int32 = 1":  "all but the last",
		"string = a and int32 = x":  "use an integer",
		"enum = red":                "use RED, BLUE",
		"enum starts with R":        "not a string",
		"string = b":                "another filter",

		"string = " + strings.Repeat("x", TextBytesMax+1):           "the limit is 512",
		"string in " + numbers(RangesMax+1):                         "more than 1000 values",
		"string in " + numbers(11) + " and int32 in " + numbers(91): "more than 1000 ranges",
		"string in " + numbers(501) + " and int32 != 0":             "more than 1000 ranges",
		"string = a" + strings.Repeat(" ", FilterBytesMax):          "the limit is 49152",
	} {
		if _, err := Plan(stateType, indexes, filter, []byte("foreign cursor")); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: got %v, want %q", filter, err, want)
		}
	}
	for fields, want := range map[string]string{
		"numbers": "list or a map", "tags.x": "list or a map", "bool tags": "only be the first field",
		"inner": "is a message", "bool.x": "not a message", "seen_at seenAt": "twice", "a b c d e": "1 to 4",
	} {
		if _, err := New(stateType, strings.Fields(fields)...); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("an index on %s: got %v, want %q", fields, err, want)
		}
	}
}

func TestPositionSelectsTheIndex(t *testing.T) {
	indexes := []*Index{must(New(stateType, "int32")), must(New(stateType, "int32", "bool"))}
	for after, want := range map[string]int{
		"": 0, string(Prefix(7)): 0, string(Prefix(indexes[1].ID)): 1, string(Entry(indexes[1].ID, indexes[1].Fields, "k", nil)): 1,
	} {
		if got := must(Plan(stateType, indexes, "int32 = 0", []byte(after))).Index; got != indexes[want] {
			t.Errorf("after %x: got the index on %s", after, got.Name)
		}
	}
}

func TestStoredFormat(t *testing.T) {
	x := must(New(stateType, "string", "inner.int32", "seen_at"))
	got := fmt.Sprintf("%x", Entry(x.ID, x.Fields, "k", stateOf(`{"string":"a","inner":{"int32":-1}}`)))
	if want := "d0c5fcb300722d70" + "01610001" + "017fffffffffffffff" + "00" + "006b"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

// FuzzPlan checks that no filter or state causes a panic, and that entries keep their keys.
func FuzzPlan(f *testing.F) {
	f.Add(`string = "a" and inner.seen_at >= 2030-01-01`, stateOf(`{"string":"a","inner":{"seenAt":"2031-01-01T00:00:00Z"}}`))
	f.Add(`string in (a, "b") and inner.seen_at != 2030-01-01`, stateOf(`{"string":"b"}`))
	x := must(New(stateType, "string", "inner.seen_at", "float", "enum"))
	f.Fuzz(func(t *testing.T, filter string, state []byte) {
		entry := Entry(x.ID, x.Fields, "key", state)
		if r, err := Plan(stateType, []*Index{x}, filter, entry); (err == nil && r.Contains(entry)) || Key(entry) != "key" {
			t.Errorf("the entry %x of %q is wrong, or follows itself", entry, x.Values(state))
		}
		x.Values(state)
	})
}
