package protogo_test

import (
	"bytes"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/google/go-cmp/cmp"

	"github.com/ringmaster/ringmaster/cmd/protogo"
)

const (
	tree   = "../.."
	module = "github.com/ringmaster/ringmaster"
)

// protosBelow lists the proto files below a folder of the project.
func protosBelow(t *testing.T, folder string) []string {
	t.Helper()
	var names []string
	err := fs.WalkDir(os.DirFS(filepath.Join(tree, folder)), ".", func(name string, _ fs.DirEntry, err error) error {
		if err == nil && filepath.Ext(name) == ".proto" {
			names = append(names, name)
		}
		return err
	})
	if err != nil || len(names) == 0 {
		t.Fatalf("%s: %d proto files, %v", folder, len(names), err)
	}
	return names
}

// withoutVersions drops the header's lines that name the makers' versions.
func withoutVersions(code []byte) string {
	var kept []string
	for line := range strings.Lines(string(code)) {
		if !strings.HasPrefix(line, "// \tprotoc") {
			kept = append(kept, line)
		}
	}
	return strings.Join(kept, "")
}

// The project's own code was made by buf and protoc-gen-go. Made here, it is the
// same, and belongs to the same places.
func TestAsProtocGenGo(t *testing.T) {
	for _, folder := range []string{"messages", "examples"} {
		names := protosBelow(t, folder)
		files, err := protogo.Generate(t.Context(), os.DirFS(filepath.Join(tree, folder)), module, names...)
		if err != nil {
			t.Fatal(err)
		}
		if len(files) < len(names) {
			t.Errorf("%s: got %d files of %d", folder, len(files), len(names))
		}
		for _, f := range files {
			want, err := os.ReadFile(filepath.Join(tree, f.Name))
			if err != nil {
				t.Error(err)
				continue
			}
			if diff := cmp.Diff(withoutVersions(want), withoutVersions(f.Content)); diff != "" {
				t.Errorf("%s (-committed +made here):\n%s", f.Name, diff)
			}
		}
	}
}

func proto(lines ...string) *fstest.MapFile {
	return &fstest.MapFile{Data: []byte("syntax = \"proto3\";\n" + strings.Join(lines, "\n") + "\n")}
}

func TestWhereCodeBelongs(t *testing.T) {
	root := fstest.MapFS{
		"shop.proto": proto(`package shop;`, `option go_package = "example.com/shop;main";`,
			`import "parts/item.proto";`, `import "google/protobuf/timestamp.proto";`,
			`message Shop { parts.Item item = 1; google.protobuf.Timestamp since = 2; }`),
		"parts/item.proto": proto(`package parts;`, `option go_package = "example.com/shop/pb/items";`, `message Item {}`),
	}
	for _, test := range []struct {
		module      string
		shop, parts string
	}{
		{"example.com/shop", "shop.pb.go", "pb/items/item.pb.go"},
		{"", "shop.pb.go", "parts/item.pb.go"},
	} {
		files, err := protogo.Generate(t.Context(), root, test.module, "shop.proto", "parts/item.proto")
		if err != nil {
			t.Fatal(err)
		}
		got := map[string]string{}
		for _, f := range files {
			got[f.Source] = f.Name
		}
		if diff := cmp.Diff(map[string]string{"shop.proto": test.shop, "parts/item.proto": test.parts}, got); diff != "" {
			t.Errorf("module %q (-want +got):\n%s", test.module, diff)
		}
		for _, f := range files {
			if f.Source == "shop.proto" && !bytes.Contains(f.Content, []byte("\npackage main\n")) {
				t.Errorf("shop.pb.go is not of package main:\n%.300s", f.Content)
			}
		}
	}
}

func TestMistakesAreNamedWithTheirPlace(t *testing.T) {
	ok := `option go_package = "example.com/shop";`
	many := []string{ok}
	for range 40 {
		many = append(many, "message A { Nothing x = 1; }")
	}
	for _, test := range []struct {
		name string
		file *fstest.MapFile
		want []string
	}{
		{"syntax", proto(ok, "message A {", "  int64 value = ;", "}"), []string{"shop.proto:4:17: syntax error"}},
		{"two", proto(ok, "message A {", "  Nothing x = 1;", "  None y = 2;", "}"), []string{
			"shop.proto:4:3: field A.x: unknown type Nothing", "shop.proto:5:3: field A.y: unknown type None",
		}},
		{"number", proto(ok, "message A { int64 a = 1; int64 b = 1; }"), []string{"shop.proto:3:36: ", "both have the same tag 1"}},
		{"import", proto(ok, `import "nowhere.proto";`), []string{"shop.proto:3:8: ", "nowhere.proto"}},
		{"way out", proto(ok, `import "../secret.proto";`), []string{"shop.proto:3:8: "}},
		{"Latin-1", proto(ok, "// Gr\xf6\xdfe"), []string{"shop.proto is not UTF-8"}},
		{"UTF-16", &fstest.MapFile{Data: []byte("\xff\xfes\x00y\x00")}, []string{"shop.proto is not UTF-8"}},
		{"many", proto(many...), []string{"shop.proto:4:9: ", "more than 20 errors"}},
		{"no package", proto("message A {}"), []string{`shop.proto: `, `add: option go_package = "example.com/shop";`}},
		{
			"other module", proto(`option go_package = "example.com/shopping";`),
			[]string{`"example.com/shopping" is not in the module example.com/shop`},
		},
	} {
		t.Run(test.name, func(t *testing.T) {
			files, err := protogo.Generate(t.Context(), fstest.MapFS{"shop.proto": test.file}, "example.com/shop", "shop.proto")
			if err == nil {
				t.Fatalf("got %d files, want an error", len(files))
			}
			for _, want := range test.want {
				if !strings.Contains(err.Error(), want) {
					t.Errorf("got:\n%v\nwant it to say %q", err, want)
				}
			}
		})
	}
	if _, err := protogo.Generate(t.Context(), fstest.MapFS{}, "", "shop.proto"); err == nil ||
		!strings.Contains(err.Error(), "shop.proto") {
		t.Errorf("got %v about a file that is not there, want one that names it", err)
	}
}

// A program that links two files of one path panics when it starts.
func TestNamesThatAreTaken(t *testing.T) {
	file := proto(`option go_package = "example.com/shop";`, "message A {}")
	_, err := protogo.Generate(t.Context(), fstest.MapFS{"google/protobuf/any.proto": file}, "", "google/protobuf/any.proto")
	if err == nil || !strings.Contains(err.Error(), "google.golang.org/protobuf/types/known/anypb has a proto file with the same path") {
		t.Errorf("got %v, want one that names the other", err)
	}
}

func TestCollisions(t *testing.T) {
	const head = `option go_package = "example.com/shop";`
	for _, test := range []struct{ name, first, second, want string }{
		{"b/a.proto", "message A {}", "message B {}", "would get the same Go file, a.pb.go"},
		{"A.proto", "message A {}", "message B {}", "would get the same Go file"},
		{
			"a.actors.proto", "message A {} service S { rpc Add(A) returns (A); }",
			"message B {}", "would get the same Go file, a.actors.pb.go",
		},
		{"b.proto", "package a; message Item {}", "package b; message Item {}", "a.proto and b.proto both need the Go name Item"},
		{"b.proto", "message A { message B {} } message A_B {}", "", "two declarations need the Go name A_B"},
		{"b.proto", "package google.protobuf; message Any {}", "", "anypb also declares google.protobuf.Any"},
		{"b.proto", "package google.protobuf.Any;", "", "also declares google.protobuf.Any"},
		{"b.proto", "message google {}", "", "also declares google"},
	} {
		root := fstest.MapFS{"a.proto": proto(head, test.first), test.name: proto(head, test.second)}
		_, err := protogo.Generate(t.Context(), root, "example.com/shop", "a.proto", test.name)
		if err == nil || !strings.Contains(err.Error(), test.want) {
			t.Errorf("%s with %s: got %v, want %q", test.first, test.name, err, test.want)
		}
	}
}

func TestRenumbered(t *testing.T) {
	var code [][]byte
	for _, fields := range []string{"string phone = 2;", "oneof contact { string phone = 3; }"} {
		root := fstest.MapFS{"a.proto": proto(`option go_package = "example.com/shop";`, "message A {", fields, "}")}
		files, err := protogo.Generate(t.Context(), root, "example.com/shop", "a.proto")
		if err != nil {
			t.Fatal(err)
		}
		code = append(code, files[0].Content)
	}
	if diff := cmp.Diff([]string{"A.phone from 2 to 3"}, protogo.Renumbered(code[0], code[1])); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}
