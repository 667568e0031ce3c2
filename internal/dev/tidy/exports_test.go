package tidy

import (
	"go/ast"
	"maps"
	"path"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/ringmaster/ringmaster/internal/dev/testkit"
)

// A release freezes every export, so the packages that are part of the engine must not gain any. The package released
// names what the releases have, and exportsFile the rest. An export is written "folder.Name" or "folder.Type.Member".
const (
	releasedFolder = "internal/dev/released"
	exportsFile    = "internal/dev/tidy/testdata/engine_exports.txt"
)

func TestEnginePackagesGainNoExports(t *testing.T) {
	for _, problem := range exportProblems(testkit.SourceFiles(t)) {
		t.Error(problem)
	}
}

func exportProblems(files []*testkit.File) (problems []string) {
	engine := publicPackages(files)
	declared, released, recorded := map[string]bool{}, map[string]bool{}, map[string]bool{}
	for _, f := range files {
		switch folder := path.Dir(f.Path); {
		case f.Path == exportsFile:
			for line := range strings.Lines(f.Text) {
				if name := strings.TrimSpace(line); name != "" && !strings.HasPrefix(name, "#") {
					recorded[name] = true
				}
			}
		case f.Syntax == nil || f.Test():
		case folder == releasedFolder:
			addUses(released, f.Syntax)
		case engine[folder] && !strings.HasSuffix(f.Path, ".pb.go"):
			addExports(declared, folder, f.Syntax)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(declared)) {
		if !released[name] && !recorded[name] {
			problems = append(problems, name+" is a new export of an engine package: unexport it, move it below internal, "+
				"or record it with the reason in "+exportsFile)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(recorded)) {
		if released[name] {
			problems = append(problems, name+" is released now: delete it from "+exportsFile)
		} else if !declared[name] {
			problems = append(problems, name+" is gone: unless a release has it, delete it from "+exportsFile)
		}
	}
	return problems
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
				_, receiver := typeName(n.Recv.List[0].Type)
				add(receiver, n.Name.Name)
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
			if _, embedded := typeName(field.Type); len(field.Names) == 0 {
				names = append(names, embedded)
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

// typeName returns the package and the name of a type such as *p.T[X].
func typeName(t ast.Expr) (pkg, name string) {
	switch t := t.(type) {
	case *ast.Ident:
		return "", t.Name
	case *ast.SelectorExpr:
		_, pkg = typeName(t.X)
		return pkg, t.Sel.Name
	case *ast.StarExpr:
		return typeName(t.X)
	case *ast.IndexExpr:
		return typeName(t.X)
	case *ast.IndexListExpr:
		return typeName(t.X)
	}
	return "", ""
}

// addUses adds the exports that a file of the package released uses. It reaches the members of a type through the
// parameter of a function.
func addUses(names map[string]bool, file *ast.File) {
	owners := map[string]string{}
	for _, spec := range file.Imports {
		imported, _ := strconv.Unquote(spec.Path.Value)
		owners[spec.Name.Name], _ = folderOf(imported)
	}
	ast.Inspect(file, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.FuncDecl:
			for _, parameter := range n.Type.Params.List {
				pkg, name := typeName(parameter.Type)
				owners[parameter.Names[0].Name] = owners[pkg] + "." + name
			}
		case *ast.SelectorExpr:
			owner, name := typeName(n)
			names[owners[owner]+"."+name] = true
		}
		return true
	})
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
		releasedFolder + "/a.go": `package released
			import x "` + module + `/a"
			const _ = x.Old
			func _[X any](v *x.T[X]) { _ = &v.OldField; _ = v.OldMethod }`,
		exportsFile: "# Why.\na.Recorded\na.Old\na.Removed\n",
	} {
		f, err := testkit.ParseFile(name, text)
		if err != nil {
			t.Fatal(err)
		}
		files = append(files, f)
	}
	var got []string
	for _, problem := range exportProblems(files) {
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
