package schema_test

import (
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/ringmaster/ringmaster/cmd/protogo"
	"github.com/ringmaster/ringmaster/internal/schema"
)

// generate returns the code of proto files, which are separated by |.
func generate(t *testing.T, text string) map[string]*schema.Code {
	t.Helper()
	root, syntax := fstest.MapFS{}, `syntax = "proto3";`
	if rest, old := strings.CutPrefix(text, "proto2:"); old {
		text, syntax = rest, `syntax = "proto2";`
	}
	var names []string
	for i, source := range strings.Split(text, "|") {
		names = append(names, string(rune('a'+i))+".proto")
		root[names[i]] = &fstest.MapFile{Data: []byte(syntax + `option go_package = "example.com/p";` + source)}
	}
	files, err := protogo.Generate(t.Context(), root, "example.com/p", names...)
	if err != nil {
		t.Fatal(err)
	}
	code := map[string]*schema.Code{}
	for _, f := range files {
		code[f.Name] = schema.ParseCode(f.Content)
	}
	return code
}

func TestCompareCode(t *testing.T) {
	const (
		times = `import "google/protobuf/timestamp.proto"; import "google/protobuf/duration.proto"; `
		calls = ` { rpc Add(A) returns (A); } message A {}`
	)
	for _, test := range []struct{ before, after, want string }{
		{`message A { string p = 2; }`, `message A { oneof o { string p = 3; string m = 4; } }`, "A.p from 2 to 3"},
		{`message A { oneof o { string p = 2; } }`, `message A { string p = 3; }`, "A.p from 2 to 3"},
		{`message A { message B { int32 n = 1; } }`, `message A { message B { int32 n = 2; } }`, "A.B.n from 1 to 2"},
		{`message A { enum E { X = 0; Y = 1; } }`, `message A { enum E { X = 0; Y = 2; } }`, "A_Y from 1 to 2"},
		{`message A { int32 n = 1; } |`, `| message A { int32 n = 2; }`, "A.n from 1 to 2"},
		{`package a; message A { int32 n = 1; }`, `package b; message A { int32 n = 2; }`, "A.n from 1 to 2"},
		{`message A { B b = 1; } message B { int32 n = 1; }`, `message A { C b = 1; } message C { int32 n = 2; }`, "B.n from 1 to 2"},
		{`message A { int64 n = 1; }`, `message A { string n = 1; }`, "change A.n from int64 to string"},
		{`message A { int64 n = 1; }`, `message A { int32 n = 1; }`, "change A.n from int64 to int32"},
		{`message A { int64 n = 1; }`, `message A { sint64 n = 1; }`, "change A.n from int64 to sint64"},
		{`message A { float n = 1; }`, `message A { double n = 1; }`, "change A.n from float to double"},
		{`message A { int64 n = 1; }`, `message A { string other = 1; }`, "change A.other from int64 to string"},
		{`message A { repeated string s = 1; }`, `message A { string s = 1; }`, "change A.s from repeated string to string"},
		{`message A { map<string, int64> m = 1; }`, `message A { map<int64, int64> m = 1; }`, "change A.MEntry.key from string to int64"},
		{
			times + `message A { google.protobuf.Timestamp t = 1; }`, times + `message A { google.protobuf.Duration t = 1; }`,
			"change A.t from google.protobuf.Timestamp to google.protobuf.Duration",
		},
		{
			`message A { string a = 1; string b = 2; }`,
			`message A { oneof o { string a = 1; string b = 2; } }`, "put A.a and b into one oneof",
		},
		{`message A { reserved 1; }`, `message A { string s = 1; }`, "give A.s the reserved number 1"},
		{`proto2:message A {}`, `proto2:message A { required string s = 1; }`, "make A.s required"},
		{
			`proto2:message A { optional int32 n = 1; }`,
			`proto2:message A { optional int32 n = 1 [default = 5]; }`, "change the default of A.n",
		},
		{`service Cart` + calls, `service Basket` + calls, "replace the kind cart by basket"},

		{`message A { int32 n = 1; }`, `message A { int32 n = 1; A next = 3; }`, ""},
		{`message A { int32 n = 1; }`, `message A { E n = 1; } enum E { X = 0; }`, ""},
		{`message A { int32 n = 1; }`, `message A { int64 n = 1; }`, "note: A.n is widened from int32 to int64. During a rollout"},
		{`message A { uint32 n = 1; }`, `message A { uint64 n = 1; }`, "note: A.n is widened from uint32 to uint64"},
		{`message A { sint32 n = 1; }`, `message A { sint64 n = 1; }`, "note: A.n is widened from sint32 to sint64"},
		{`message A { bool n = 1; }`, `message A { E n = 1; } enum E { X = 0; }`, "note: A.n is widened from bool to E"},
		{`message A { string s = 1; }`, `message A { repeated bytes s = 1; }`, "note: A.s is widened from string to repeated bytes"},
		{`message A { A a = 1; }`, `message A { bytes a = 1; }`, "note: A.a is widened from A to bytes"},
		{`message A { A a = 1; }`, `message A { repeated A a = 1; }`, "note: A.a is widened from A to repeated A"},
		{`message A { map<string, int32> m = 1; }`, `message A { map<string, int64> m = 1; }`, "note: A.MEntry.value is widened"},
		{`message A { string a = 1; }`, `message A { oneof o { string a = 1; string b = 2; } }`, "note: A.a now tells zero from unset"},
		{`message A { string a = 1; string b = 2; }`, `message A { optional string a = 1; optional string b = 2; }`, "note: A.a now tells"},
		{`message A { oneof o { A a = 1; A b = 2; } }`, `message A { A a = 1; A b = 2; }`, "note: A.a and b can now both be set"},
		{`message A { oneof o { string a = 1; string b = 2; } }`, `message A { oneof p { string a = 1; string b = 2; } }`, ""},
		{
			`message A { B b = 1; } message B { B b = 1; }`, `import "b.proto"; message A { C b = 1; } | message C { C b = 1; }`,
			"note: messages are renamed or removed: B. ",
		},
		{
			`package a; message A { map<string, A> m = 1; }`, `package b; message A { map<string, A> m = 1; }`,
			"note: messages are renamed or removed: a.A. ",
		},
		{`message A { string s = 1; }`, `message A { reserved 1; }`, ""},
		{`message A { string s = 1; }`, `message A {}`, "note: A.s is removed"},
		{`message A { string s = 1; }`, `message A { string t = 1; }`, "note: A.t gets the stored values of s"},
		{`service Cart` + calls, `message A {}`, "note: no service has the kind cart"},
		{`message A {} |`, `| message A {}`, ""},
		{`enum E { X = 0; PAID = 1; }`, `enum E { X = 0; REFUNDED = 1; }`, "note: E_REFUNDED gets the stored values of PAID"},
		{`enum E { X = 0; PAID = 1; }`, `enum E { X = 0; }`, "note: E.PAID is removed"},
		{`enum E { X = 0; PAID = 1; }`, `enum E { X = 0; reserved 1; OPEN = 2; }`, ""},
		{`enum E { X = 0; }`, `enum E { option allow_alias = true; X = 0; Y = 0; }`, ""},
		{`service Cart` + calls, `service Cart { rpc Put(A) returns (A); } message A {}`, "note: Cart.Add is renamed or removed"},
		{`service Cart` + calls, `service Cart { rpc Add(B) returns (A); } message A {} message B {}`, "note: Cart.Add now takes B"},
	} {
		c := schema.CompareCode(generate(t, test.before), generate(t, test.after))
		got := strings.Join(slices.Concat(c.Renumbered, c.Breaking), "; ")
		if (got == "") != (len(c.Files) == 0) {
			t.Errorf("%s: got the changes %q in the files %v", test.after, got, c.Files)
		}
		if got == "" && len(c.Notes) > 0 {
			got = "note: " + c.Notes[0]
		}
		if !strings.HasPrefix(got, test.want) || (test.want == "" && got != "") {
			t.Errorf("from %s\nto %s\ngot %q, want %q", test.before, test.after, got, test.want)
		}
	}
}

func TestCodeOfOlderGenerators(t *testing.T) {
	code := schema.ParseCode([]byte("package p\nvar file_a_proto_rawDesc = []byte{0x0a, 0x01, 0x61, 0x22, 0x03, 0x0a, 0x01, 0x4d}"))
	if code.Proto == nil || code.Proto.Messages().ByName("M") == nil {
		t.Errorf("got %v, want a file with the message M", code.Proto)
	}
	if code := schema.ParseCode([]byte("<<<<<<< HEAD")); code.Proto != nil {
		t.Errorf("got %v from a file that is not Go", code.Proto)
	}
}
