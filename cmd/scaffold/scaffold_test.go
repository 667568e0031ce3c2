package scaffold_test

import (
	"bytes"
	"go/format"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/ringmaster/ringmaster/cmd/scaffold"
)

// checkout is the one that this test is part of.
func checkout(t *testing.T) scaffold.Library {
	t.Helper()
	dir, err := filepath.Abs("../..")
	if err != nil {
		t.Fatal(err)
	}
	if !scaffold.IsCheckout(dir) || scaffold.IsCheckout(t.TempDir()) {
		t.Fatalf("%s is not known as a checkout, or any folder is", dir)
	}
	return scaffold.Library{Version: "v0.1.0", Dir: dir}
}

func filesOf(t *testing.T, p scaffold.Project) map[string]string {
	t.Helper()
	if err := p.Check(); err != nil {
		t.Fatal(err)
	}
	files, err := p.Files(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	all := map[string]string{}
	for _, f := range files {
		all[f.Name] = string(f.Content)
	}
	return all
}

func TestFiles(t *testing.T) {
	files := filesOf(t, scaffold.Project{Name: "shop", Library: checkout(t)})
	want := []string{
		".dockerignore", ".gitignore", "AGENTS.md", "Dockerfile", "README.md", "behavior.go", "behavior_test.go", "compose.yaml",
		"go.mod", "go.sum",
		"main.go", "scenario.go", "shop.pb.go", "shop.proto", "sim_test.go",
	}
	var got []string
	for name, text := range files {
		got = append(got, name)
		if strings.Contains(text, "{{") || strings.Contains(text, "<no value>") {
			t.Errorf("%s is not filled in:\n%s", name, text)
		}
		if filepath.Ext(name) == ".go" {
			if formatted, err := format.Source([]byte(text)); err != nil || !bytes.Equal(formatted, []byte(text)) {
				t.Errorf("%s is not formatted: %v", name, err)
			}
		}
	}
	slices.Sort(got)
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("files (-want +got):\n%s", diff)
	}
}

func TestEmptyProjectHasNoSample(t *testing.T) {
	sample := regexp.MustCompile(`(?i)tally|delta|"Add"|\bBehavior\(\)|behavior(_test)?\.go|scenario\.go|shop\.(proto|pb)`)
	for _, web := range []bool{false, true} {
		for name, text := range filesOf(t, scaffold.Project{Name: "shop", Empty: true, Web: web, Library: checkout(t)}) {
			if name == "go.sum" || strings.HasPrefix(name, "web/ringmaster-client/") {
				continue
			}
			if found := sample.FindString(name + "\n" + text); found != "" {
				t.Errorf("%s mentions %q:\n%s", name, found, text)
			}
		}
	}
}

func TestNamesReachWhereTheyBelong(t *testing.T) {
	files := filesOf(t, scaffold.Project{Name: "my-shop", Kind: "basket", Module: "example.org/me/shop", Library: checkout(t)})
	for name, want := range map[string]string{
		"go.mod":           "module example.org/me/shop\n",
		"my-shop.proto":    "package my_shop;",
		"my-shop.pb.go":    "package main\n",
		"behavior.go":      `actors.Define("basket",`,
		"README.md":        "# my-shop\n",
		"behavior_test.go": "actorstest.New(t, program().Behaviors...)",
		".gitignore":       "/my-shop\n",
	} {
		if !strings.Contains(files[name], want) {
			t.Errorf("%s does not say %q:\n%s", name, want, files[name])
		}
	}
}

// A test with a list of its own would skip the kinds and scenarios that a user adds to main.go.
func TestGeneratedTestsUseTheProgram(t *testing.T) {
	ownList := regexp.MustCompile(`Behavior\(\)|range scenarios`)
	for _, p := range []scaffold.Project{
		{Name: "plain"}, {Name: "service", Service: true}, {Name: "web", Web: true}, {Name: "bare", Empty: true},
	} {
		p.Library = checkout(t)
		files := filesOf(t, p)
		if !strings.Contains(files["main.go"], "func main() { program().Main() }") {
			t.Errorf("%s: main runs something other than the program:\n%s", p.Name, files["main.go"])
		}
		for name, text := range files {
			if strings.HasSuffix(name, "_test.go") && (ownList.MatchString(text) || !strings.Contains(text, "program().Behaviors")) {
				t.Errorf("%s: %s does not test the program:\n%s", p.Name, name, text)
			}
		}
	}
}

// Names that mean something in protobuf or Go are names all the same.
func TestOddNames(t *testing.T) {
	for _, name := range []string{"message", "import", "service", "type", "main", "a", "x-1_y", "string", "google"} {
		if files := filesOf(t, scaffold.Project{Name: name, Library: checkout(t)}); files[name+".pb.go"] == "" {
			t.Errorf("%s: there is no generated code", name)
		}
	}
}

func TestGoMod(t *testing.T) {
	mod := filesOf(t, scaffold.Project{Name: "shop", Library: checkout(t)})["go.mod"]
	for _, want := range []string{
		"require (\n\tgithub.com/ringmaster/ringmaster v0.1.0\n\tgoogle.golang.org/protobuf v", "\tgithub.com/cockroachdb/pebble/v2 v",
		"// indirect\n", "replace github.com/ringmaster/ringmaster => ",
	} {
		if !strings.Contains(mod, want) {
			t.Errorf("go.mod does not say %q:\n%s", want, mod)
		}
	}
	released := filesOf(t, scaffold.Project{Name: "shop", Library: scaffold.Library{Version: "v1.2.3", GoVersion: "1.27.0"}})
	want := "module example.com/shop\n\ngo 1.27.0\n\nrequire github.com/ringmaster/ringmaster v1.2.3\n"
	if _, sum := released["go.sum"]; sum || released["go.mod"] != want {
		t.Errorf("of a released version: got\n%swant\n%s", released["go.mod"], want)
	}
}

func TestBadProjects(t *testing.T) {
	for _, test := range []struct {
		project scaffold.Project
		want    string
	}{
		{scaffold.Project{}, `invalid project name ""`},
		{scaffold.Project{Name: "Shop"}, "use only a-z"},
		{scaffold.Project{Name: "../shop"}, "use only a-z"},
		{scaffold.Project{Name: "a/b"}, "use only a-z"},
		{scaffold.Project{Name: "-x"}, "use only a-z"},
		{scaffold.Project{Name: "shop", Kind: "My Kind"}, "--kind"},
		{scaffold.Project{Name: "ring"}, "is reserved"},
		{scaffold.Project{Name: "shop", Empty: true, Kind: "basket"}, "--empty leaves out"},
		{scaffold.Project{Name: "shop", Empty: true, Service: true}, "--empty leaves out"},
		{scaffold.Project{Name: "shop", Module: "shop"}, "example.com/shop"},
		{scaffold.Project{Name: "shop", Module: "a b/c"}, "not a valid Go module path"},
		{scaffold.Project{Name: "shop", Module: "/a/b"}, "not a valid Go module path"},
		{scaffold.Project{Name: "shop", Module: "a//b"}, "not a valid Go module path"},
		{scaffold.Project{Name: "shop", Module: `a.b";x`}, "not a valid Go module path"},
	} {
		if err := test.project.Check(); err == nil || !strings.Contains(err.Error(), test.want) {
			t.Errorf("%+v: got %v, want %q", test.project, err, test.want)
		}
	}
	other := t.TempDir()
	if err := os.WriteFile(filepath.Join(other, "go.mod"), []byte("module example.com/other\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	for dir, want := range map[string]string{t.TempDir(): "go.mod", other: "contains the module example.com/other"} {
		p := scaffold.Project{Name: "shop", Library: scaffold.Library{Version: "v0.1.0", Dir: dir}}
		if err := p.Check(); err != nil {
			t.Fatal(err)
		}
		if _, err := p.Files(t.Context()); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("a checkout in %s: got %v, want %q", dir, err, want)
		}
	}
}

func TestWriteLeavesWhatIsThere(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "shop")
	files := []scaffold.File{{Name: "a.txt", Content: []byte("a")}, {Name: "b/c.txt", Content: []byte("c")}}
	if err := os.Mkdir(dir, 0o755); err != nil { // an empty folder will do
		t.Fatal(err)
	}
	if err := scaffold.Write(dir, files); err != nil {
		t.Fatal(err)
	}
	if got, err := os.ReadFile(filepath.Join(dir, "b", "c.txt")); err != nil || string(got) != "c" {
		t.Errorf("got %q, %v", got, err)
	}
	files[0].Content = []byte("other")
	if err := scaffold.Write(dir, files); err == nil || !strings.Contains(err.Error(), "not empty (a.txt, ...)") {
		t.Errorf("got %v, want a refusal", err)
	}
	if err := scaffold.Write(filepath.Join(dir, "a.txt"), files); err == nil {
		t.Error("a file was taken for a folder")
	}
	if got, err := os.ReadFile(filepath.Join(dir, "a.txt")); err != nil || string(got) != "a" {
		t.Errorf("what was there is now %q, %v", got, err)
	}
}

func TestFindModule(t *testing.T) {
	root, module, err := scaffold.FindModule("template")
	want, absErr := filepath.Abs("../..")
	if err != nil || absErr != nil || root != want || module != scaffold.Ringmaster {
		t.Errorf("got %q, %q, %v", root, module, err)
	}
	dir := t.TempDir()
	if root, module, err := scaffold.FindModule(dir); err != nil || root != "" || module != "" {
		t.Errorf("outside of modules: got %q, %q, %v", root, module, err)
	}
	if err := os.WriteFile(filepath.Join(dir, "go.mod"), []byte("// module x\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	if _, _, err := scaffold.FindModule(dir); err == nil || !strings.Contains(err.Error(), "does not name its module") {
		t.Errorf("got %v", err)
	}
}
