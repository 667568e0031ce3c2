package tidy

import (
	"go/ast"
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/ringmaster/ringmaster/internal/dev/released"
	"github.com/ringmaster/ringmaster/internal/dev/testkit"
)

// exportsFile lists the exports of engine packages that no release has yet. An export is written "folder.Name" or
// "folder.Type.Member".
const exportsFile = "internal/dev/tidy/testdata/engine_exports.txt"

// A release freezes every export, so the packages that are part of the engine must not gain any.
func TestEnginePackagesGainNoExports(t *testing.T) {
	testkit.Slow(t)
	files := testkit.SourceFiles(t)
	dir := testkit.OpenRelease(t, released.Newest()).Dir()
	var release []*testkit.File
	for folder := range publicPackages(files) {
		release = append(release, goFiles(t, dir, folder)...)
	}
	for _, problem := range exportProblems(release, files) {
		t.Error(problem)
	}
}

// goFiles returns the Go files in a folder of root. The folder may be missing.
func goFiles(t *testing.T, root, folder string) (files []*testkit.File) {
	t.Helper()
	names, err := fs.Glob(os.DirFS(root), folder+"/*.go")
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range names {
		text, err := os.ReadFile(filepath.Join(root, name))
		if err != nil {
			t.Fatal(err)
		}
		f, err := testkit.ParseFile(name, string(text))
		if err != nil {
			t.Fatal(err)
		}
		files = append(files, f)
	}
	return files
}

// exportProblems compares the exports in today's files with those in the files of the newest release.
func exportProblems(release, files []*testkit.File) (problems []string) {
	engine := publicPackages(files)
	frozen := exportsOf(release, engine)
	declared := exportsOf(files, engine)
	recorded := map[string]bool{}
	for _, f := range files {
		if f.Path != exportsFile {
			continue
		}
		for line := range strings.Lines(f.Text) {
			if name := strings.TrimSpace(line); name != "" && !strings.HasPrefix(name, "#") {
				recorded[name] = true
			}
		}
	}
	for _, name := range slices.Sorted(maps.Keys(declared)) {
		if !frozen[name] && !recorded[name] {
			problems = append(problems, name+" is a new export of an engine package: unexport it, move it below internal, "+
				"or record it with the reason in "+exportsFile)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(recorded)) {
		if frozen[name] {
			problems = append(problems, name+" is released now: delete it from "+exportsFile)
		} else if !declared[name] {
			problems = append(problems, name+" is gone: delete it from "+exportsFile)
		}
	}
	return problems
}

// exportsOf returns the exports that handwritten files declare in the given folders.
func exportsOf(files []*testkit.File, folders map[string]bool) map[string]bool {
	names := map[string]bool{}
	for _, f := range files {
		if folder := path.Dir(f.Path); folders[folder] && f.Syntax != nil && !f.Test() && !strings.HasSuffix(f.Path, ".pb.go") {
			addExports(names, folder, f.Syntax)
		}
	}
	return names
}

// addExports adds the exported names that a file declares, with the fields and methods of exported types.
func addExports(names map[string]bool, folder string, file *ast.File) {
	add := func(parts ...string) {
		if !slices.ContainsFunc(parts, func(part string) bool { return !ast.IsExported(part) }) {
			names[folder+"."+strings.Join(parts, ".")] = true
		}
	}
	ast.Inspect(file, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.FuncDecl:
			if n.Recv == nil {
				add(n.Name.Name)
			} else {
				add(typeName(n.Recv.List[0].Type), n.Name.Name)
			}
		case *ast.ValueSpec:
			for _, name := range n.Names {
				add(name.Name)
			}
		case *ast.TypeSpec:
			add(n.Name.Name)
			for _, member := range memberNames(n.Type) {
				add(n.Name.Name, member)
			}
		default:
			return true
		}
		return false
	})
}

// memberNames returns the fields of a struct, or the methods of an interface.
func memberNames(t ast.Expr) (names []string) {
	var members []*ast.Field
	switch t := t.(type) {
	case *ast.InterfaceType:
		members = t.Methods.List
	case *ast.StructType:
		members = t.Fields.List
		for _, field := range members {
			if len(field.Names) == 0 {
				names = append(names, typeName(field.Type))
			}
		}
	}
	for _, member := range members {
		for _, name := range member.Names {
			names = append(names, name.Name)
		}
	}
	return names
}

// typeName returns the name in a type such as *p.T[X].
func typeName(t ast.Expr) string {
	switch t := t.(type) {
	case *ast.Ident:
		return t.Name
	case *ast.SelectorExpr:
		return t.Sel.Name
	case *ast.StarExpr:
		return typeName(t.X)
	case *ast.IndexExpr:
		return typeName(t.X)
	case *ast.IndexListExpr:
		return typeName(t.X)
	}
	return ""
}

func TestNewExportsAreFound(t *testing.T) {
	var files []*testkit.File
	for name, text := range map[string]string{
		"a/a.go": `// Package a is part of the engine: it does a.
			package a
			const Old, NewConstant, Recorded, private = 1, 2, 3, 4
			type T[X any] struct { OldField, NewField, private int; *b.NewEmbedded }
			type NewInterface interface { Method() }
			type hidden struct { Field int }
			func (*T[X]) OldMethod() { var Local int }
			func (T[X]) NewMethod() {}
			func (hidden) Method() {}
			func NewFunction() {}`,
		"a/a.pb.go":   "package a\ntype Generated int",
		"a/a_test.go": "package a\nfunc TestA() {}",
		"b/b.go":      "// Package b is for users.\npackage b\ntype NewEmbedded int",
		exportsFile:   "# Why.\na.Recorded\na.Old\na.Removed\n",
	} {
		f, err := testkit.ParseFile(name, text)
		if err != nil {
			t.Fatal(err)
		}
		files = append(files, f)
	}
	old, err := testkit.ParseFile("a/old.go", `package a
		const Old = 1
		type T[X any] struct { OldField int }
		func (*T[X]) OldMethod() {}`)
	if err != nil {
		t.Fatal(err)
	}
	var got []string
	for _, problem := range exportProblems([]*testkit.File{old}, files) {
		got = append(got, strings.Fields(problem)[0])
	}
	want := []string{
		"a.NewConstant", "a.NewFunction", "a.NewInterface", "a.NewInterface.Method", "a.T.NewEmbedded", "a.T.NewField", "a.T.NewMethod",
		"a.Old", "a.Removed",
	}
	if !slices.Equal(got, want) {
		t.Errorf("got  %q\nwant %q", got, want)
	}
}
