package released_test

import (
	"errors"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"maps"
	"os"
	"path"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/ringmaster/ringmaster/internal/dev/released"
	"github.com/ringmaster/ringmaster/internal/dev/testkit"
)

// Programs that were written for any release still compile, on each supported system.
func TestReleasedAPIsCompile(t *testing.T) {
	testkit.Slow(t)
	l := newLoader()
	systems := []string{"linux", "darwin", "windows"}
	today := map[string]source{}
	for _, system := range systems {
		today[system] = l.load(t, testkit.Root, system)
	}
	for _, version := range released.Versions() {
		t.Run(version, func(t *testing.T) {
			release := l.load(t, testkit.OpenRelease(t, version).Dir(), "linux")
			for _, system := range systems {
				broken := brokenUses(t, release, today[system])
				for _, folder := range slices.Sorted(maps.Keys(broken)) {
					t.Errorf("on %s, package %s breaks programs for %s:\n%s", system, folder, version, strings.Join(broken[folder], "\n"))
				}
				if t.Failed() {
					return // the other systems would repeat the errors
				}
			}
		})
	}
}

// brokenUses writes code that uses all that a release exports, and checks that code against today's source. It returns
// the errors by the folder of the released package.
func brokenUses(t *testing.T, release, today source) map[string][]string {
	t.Helper()
	broken, checked := map[string][]string{}, 0
	for _, pkg := range release.packages {
		folder, ours := strings.CutPrefix(pkg.Path(), release.module+"/")
		// Generated messages have their own check, 'make breaking'.
		if !ours || pkg.Name() == "main" || folder == "messages" || strings.HasPrefix(folder, "examples/") || hidden(folder) {
			continue
		}
		checked++
		if problems := typeErrors(t, uses(pkg, release.module), today); len(problems) > 0 {
			broken[folder] = problems
		}
	}
	if checked == 0 {
		t.Fatal("the release has no public packages")
	}
	return broken
}

// typeErrors returns the errors in a file of Go code, each with the line that causes it.
func typeErrors(t *testing.T, code string, against source) (problems []string) {
	t.Helper()
	positions := token.NewFileSet()
	file, err := parser.ParseFile(positions, "uses.go", code, parser.SkipObjectResolution)
	if err != nil {
		t.Fatalf("%v in:\n%s", err, code)
	}
	lines := strings.Split(code, "\n")
	config := types.Config{Importer: against.packages, DisableUnusedImportCheck: true, Error: func(err error) {
		e, _ := errors.AsType[types.Error](err) // the checker reports no other type
		problems = append(problems, fmt.Sprintf("%s\n\tin: %s", e.Msg, lines[positions.Position(e.Pos).Line-1]))
	}}
	_, _ = config.Check("uses", positions, []*ast.File{file}, nil) // Error has received each error
	return problems
}

func TestBreakingChangesAreFound(t *testing.T) {
	// Each change is a package. want is a part of the error, or empty for a compatible change.
	changes := map[string]struct{ before, after, want string }{
		"removed_package":   {"func F() {}", "", "no longer has or uses the package"},
		"removed_function":  {"func F() {}", "func G() {}", "undefined: removed_function.F"},
		"changed_signature": {"func F(int) {}", "func F(int, ...int) {}", "cannot use changed_signature.F"},
		"removed_field":     {"type T struct{ A, B int }", "type T struct{ A int }", "v.B undefined"},
		"changed_field":     {"type T struct{ A int }", "type T struct{ A int64 }", "cannot use &v.A"},
		"removed_method":    {"type T int; func (T) M() {}", "type T int", "v.M undefined"},
		"wider_interface":   {"type I interface{ M() }", "type I interface{ M(); N() }", "missing method N"},
		"removed_constant":  {"const C = 1", "var C = 1", "is not constant"},
		"removed_variable":  {"var V = 1", "const V = 1", "cannot take address"},
		"narrower_generic":  {"func F[T any](T) {}", "func F[T comparable](T) {}", "does not satisfy comparable"},
		"additions":         {"type T struct{ A int }", "type T struct{ A, B int }; func (T) M() {}; func F() {}", ""},
		"renamed_by_alias":  {"type T int; func F(T) {}", "type U int; type T = U; func F(U) {}", ""},
		"internal/anything": {"func F() {}", "func G() {}", ""},
	}
	before, after := map[string]string{}, map[string]string{}
	for folder, c := range changes {
		before[folder] = c.before
		if c.after != "" {
			after[folder] = c.after
		}
	}
	l := newLoader()
	broken := brokenUses(t, l.load(t, writeModule(t, before), "linux"), l.load(t, writeModule(t, after), "linux"))
	for folder, c := range changes {
		if got := strings.Join(broken[folder], "\n"); !strings.Contains(got, c.want) || (c.want == "" && got != "") {
			t.Errorf("%s: got %q, want %q", folder, got, c.want)
		}
	}
}

// writeModule returns the directory of a new module, which has the given declarations in each folder.
func writeModule(t *testing.T, declarations map[string]string) string {
	t.Helper()
	files := fstest.MapFS{"go.mod": {Data: []byte("module example.com/m\n\ngo 1.27\n")}}
	for folder, text := range declarations {
		files[folder+"/p.go"] = &fstest.MapFile{Data: []byte("package " + path.Base(folder) + "\n" + text)}
	}
	dir := t.TempDir()
	if err := os.CopyFS(dir, files); err != nil {
		t.Fatal(err)
	}
	return dir
}
