package tidy

import (
	"go/ast"
	"go/doc"
	"go/parser"
	"go/token"
	"maps"
	"path"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/ringmaster/ringmaster/internal/dev/testkit"
)

const (
	// engineHeading starts the last section of the package comment of actors. All before it is for users.
	engineHeading = "# For the engine"
	// engineNameMark follows the name in the comment of a declaration that users don't need.
	engineNameMark = " is for the engine: "
)

// Package actors serves both users and the engine. Each of its functions and types says for which of them it is.
func TestNamesOfActorsAreListedOrMarked(t *testing.T) {
	inActors := slices.DeleteFunc(slices.Clone(testkit.SourceFiles(t)), func(f *testkit.File) bool {
		return path.Dir(f.Path) != "actors" || f.Syntax == nil || f.Test()
	})
	for _, name := range unclearNames(t, inActors) {
		t.Errorf("actors.%s: either link it in actors/doc.go above %q, or continue its comment with %q after the name, as for its methods",
			name, engineHeading, engineNameMark)
	}
}

// unclearNames returns the exported functions and types that are both listed for users and marked for the engine, or neither.
// It adds the unmarked methods of marked types. Deprecated names need neither.
func unclearNames(t *testing.T, files []*testkit.File) []string {
	t.Helper()
	overview, comments := commentsOf(t, files)
	forUsers, _, _ := strings.Cut(overview, engineHeading)
	marked := func(name string) bool {
		ownName := name[strings.LastIndex(name, ".")+1:]
		return strings.HasPrefix(comments[name], ownName+engineNameMark)
	}
	var unclear []string
	for _, name := range slices.Sorted(maps.Keys(comments)) {
		typeName, _, isMethod := strings.Cut(name, ".")
		switch {
		case strings.Contains(comments[name], "\nDeprecated: "):
		case isMethod && marked(typeName) && !marked(name):
			unclear = append(unclear, name)
		case !isMethod && marked(name) == strings.Contains(forUsers, "["+name+"]"):
			unclear = append(unclear, name)
		}
	}
	return unclear
}

// commentsOf returns the comment of a package, and those of its exported functions, types and methods, such as "Tx.Now".
func commentsOf(t *testing.T, files []*testkit.File) (overview string, byName map[string]string) {
	t.Helper()
	positions := token.NewFileSet()
	var trees []*ast.File
	for _, f := range files {
		// Package doc changes the trees, which other tests share.
		tree, err := parser.ParseFile(positions, f.Path, f.Text, parser.ParseComments)
		if err != nil {
			t.Fatal(err)
		}
		trees = append(trees, tree)
	}
	p, err := doc.NewFromFiles(positions, trees, "p")
	if err != nil {
		t.Fatal(err)
	}
	byName = map[string]string{}
	add := func(prefix string, functions []*doc.Func) {
		for _, f := range functions {
			byName[prefix+f.Name] = f.Doc
		}
	}
	add("", p.Funcs)
	for _, typ := range p.Types {
		byName[typ.Name] = typ.Doc
		add("", typ.Funcs)
		add(typ.Name+".", typ.Methods)
	}
	return p.Doc, byName
}

func TestUnclearNamesAreFound(t *testing.T) {
	f, err := testkit.ParseFile("p/p.go", `// Package p has [Listed] and [Both].
//
// # For the engine
//
// See [Neither].
package p

// Listed is a type.
type Listed int

// Method does something.
func (Listed) Method() {}

// Marked is for the engine: it is a type.
type Marked int

// Method does something.
func (Marked) Method() {}

// Both is for the engine: it does something.
func Both() {}

// Neither does something. It is for the engine.
func Neither() Listed { return 0 }

// Old does something.
//
// Deprecated: don't.
func Old() {}
`)
	if err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff([]string{"Both", "Marked.Method", "Neither"}, unclearNames(t, []*testkit.File{f})); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}
