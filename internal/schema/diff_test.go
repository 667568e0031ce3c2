package schema

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/encoding/prototext"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/descriptorpb"
	"google.golang.org/protobuf/types/known/anypb"
	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/structpb"
	"google.golang.org/protobuf/types/known/timestamppb"
	"google.golang.org/protobuf/types/known/wrapperspb"
)

func parse[M proto.Message](t *testing.T, m M, text string) M {
	t.Helper()
	if err := prototext.Unmarshal([]byte(text), m); err != nil {
		t.Fatal(err)
	}
	return m
}

func TestDiff(t *testing.T) {
	file := func(text string) proto.Message { return parse(t, &descriptorpb.FileDescriptorProto{}, text) }
	object := func(text string) proto.Message { return parse(t, &structpb.Struct{}, text) }
	packed := func(m proto.Message) proto.Message {
		a, _ := anypb.New(m)
		return a
	}
	long := strings.Repeat("é", 500)
	unknown := wrapperspb.Int64(0)
	unknown.ProtoReflect().SetUnknown([]byte{0x10, 1})
	for _, test := range []struct {
		name          string
		before, after proto.Message
		want          string
	}{
		{"equal", file(`name:"a"`), file(`name:"a"`), ""},
		{"zero", wrapperspb.Int64(0), wrapperspb.Int64(3), "value: 0 -> 3"},
		{"presence", file(`name:""`), file(`package:"p"`), "name: removed \"\"\npackage: added \"p\""},
		{
			"nested", file(`message_type{field{label:LABEL_OPTIONAL}}`), file(`message_type{field{label:LABEL_REPEATED}}`),
			"message_type[0].field[0].label: LABEL_OPTIONAL -> LABEL_REPEATED",
		},
		{"inserted", file(`public_dependency:[1,2,3]`), file(`public_dependency:[1,9,2,3]`), "public_dependency[1]: added 9"},
		{"removed", file(`public_dependency:[1,2,3]`), file(`public_dependency:[2,3]`), "public_dependency[0]: removed 1"},
		{
			"queue", file(`public_dependency:[1,2,3,4]`), file(`public_dependency:[2,3,4,5]`),
			"public_dependency[0]: removed 1\npublic_dependency[3]: added 5",
		},
		{
			"map", object(`fields{key:"a" value{number_value:1}} fields{key:"b" value{}}`),
			object(`fields{key:"a" value{number_value:2}} fields{key:"c" value{}}`),
			"fields[\"a\"].number_value: 1 -> 2\nfields[\"b\"]: removed {}\nfields[\"c\"]: added {}",
		},
		{"any", packed(wrapperspb.Int64(1)), packed(wrapperspb.Int64(2)), "value: 1 -> 2"},
		{
			"any of another type", packed(wrapperspb.Int64(1)), packed(wrapperspb.Int32(1)),
			"google.protobuf.Int64Value{value:1} -> google.protobuf.Int32Value{value:1}",
		},
		{"time", timestamppb.New(time.Unix(0, 0)), timestamppb.New(time.Unix(1, 5e8)), "1970-01-01T00:00:00Z -> 1970-01-01T00:00:01.5Z"},
		{"duration", durationpb.New(0), durationpb.New(time.Minute), "0s -> 1m0s"},
		{
			"long string", wrapperspb.String(long + "a"), wrapperspb.String(long + "bc"),
			`value: ..."ééééééa" (at byte 988 of 1001) -> ..."éééééébc" (at byte 988 of 1002)`,
		},
		{"control characters", wrapperspb.String(""), wrapperspb.String("\x1b[2J\n"), `value: "" -> "\x1b[2J\n"`},
		{"unknown fields", wrapperspb.Int64(0), unknown, `(unknown fields): "" -> "\x10\x01"`},
	} {
		if got := strings.Join(Diff(test.before, test.after).Lines(10), "\n"); got != test.want {
			t.Errorf("%s:\n%s\nwant\n%s", test.name, got, test.want)
		}
	}
}

func TestBytesThatDoNotDecode(t *testing.T) {
	typ := wrapperspb.Int64(0).ProtoReflect().Type()
	want := `state: "" -> "\xff"`
	if got := DiffEncoded(typ, nil, []byte{0xff}).Under("state").String(); got != want {
		t.Errorf("got %s, want %s", got, want)
	}
	want = `{"\b\x01"}`
	if got := TextOf(nil, []byte{8, 1}); got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

// A large list or string must not hide the small fields after it.
func TestLargeMessages(t *testing.T) {
	m := &descriptorpb.FileDescriptorProto{Name: new(strings.Repeat("x", 5000)), Syntax: new("last")}
	for i := range 100 {
		m.Dependency = append(m.Dependency, fmt.Sprint("d", i))
	}
	want := `{name:"xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx"...(5000 ` +
		`bytes) dependency:["d0" "d1" "d2" "d3" +96 more] syntax:"last"}`
	if got := Text(m); got != want {
		t.Errorf("got  %s\nwant %s", got, want)
	}
	m.Name = nil
	got := Diff(&descriptorpb.FileDescriptorProto{}, m).String()
	if want := `dependency[0]: added "d0", dependency[1]: added "d1", syntax: added "last", and 98 more`; got != want {
		t.Errorf("got  %s\nwant %s", got, want)
	}
}
