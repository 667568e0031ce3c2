package tidy

import (
	"errors"
	"go/ast"
	"go/build"
	"go/parser"
	"go/token"
	"go/types"
	"path"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"github.com/ringmaster/ringmaster/internal/dev/testkit"
)

// uses is what some files take from the package messages and from parsed rows.
type uses struct {
	// fields has the folded names of fields that the files read or set.
	fields map[string]bool
	// asserted has the messages in type assertions and type switches.
	asserted map[string]bool
	// sorts has the strings that a field Sort is compared with, and the keys of maps.
	sorts map[string]bool
}

// fold gives a field the same name in Go and in protobuf: Turn.DurationUs and Turn.duration_us are turn.durationus.
func fold(name string) string { return strings.ToLower(strings.ReplaceAll(name, "_", "")) }

// typedSource finds the types in the module's source, without a build. Of other packages, it knows only outsideNames. An
// expression that depends on the rest has no type, so it counts as no use.
type typedSource struct {
	t         *testing.T
	positions *token.FileSet
	packages  map[string]*types.Package
}

// outsideNames declares the names of other packages through which the readers pass messages.
var outsideNames = map[string]string{
	"cmp":                              "func Or[T any](...T) T",
	"iter":                             "type (Seq[V any] func(func(V) bool); Seq2[K, V any] func(func(K, V) bool))",
	"slices":                           "func Backward[E any]([]E) func(func(int, E) bool); func Clone[S any](S) S",
	"google.golang.org/protobuf/proto": "type Message = any; func CloneOf[M any](M) M",
}

// Import implements types.Importer.
func (s *typedSource) Import(name string) (*types.Package, error) {
	switch folder, ours := folderOf(name); {
	case s.packages[name] != nil:
	case ours:
		s.packages[name], _ = s.check(folder, nil)
	case outsideNames[name] != "":
		file, err := parser.ParseFile(s.positions, "", "package "+path.Base(name)+";"+outsideNames[name], 0)
		if err != nil {
			s.t.Fatal(err)
		}
		config := types.Config{Error: func(error) {}}
		s.packages[name], _ = config.Check(name, s.positions, []*ast.File{file}, nil) // the missing bodies are errors
	default:
		return nil, errors.New("not needed")
	}
	return s.packages[name], nil
}

// check finds the types of a package. Without info, it skips the bodies of functions.
func (s *typedSource) check(folder string, info *types.Info) (*types.Package, map[string]*ast.File) {
	dir := filepath.Join(testkit.Root, folder)
	found, err := build.ImportDir(dir, 0)
	if err != nil {
		s.t.Fatal(err)
	}
	var files []*ast.File
	byName := map[string]*ast.File{}
	for _, name := range found.GoFiles {
		byName[name], err = parser.ParseFile(s.positions, filepath.Join(dir, name), nil, parser.SkipObjectResolution)
		if err != nil {
			s.t.Fatal(err)
		}
		files = append(files, byName[name])
	}
	config := types.Config{Importer: s, IgnoreFuncBodies: info == nil, Error: func(error) {}}
	checked, _ := config.Check(module+"/"+folder, s.positions, files, info) // the missing imports are errors
	return checked, byName
}

// usesIn examines the files that match some patterns.
func (s *typedSource) usesIn(patterns []string) *uses {
	u := &uses{fields: map[string]bool{}, asserted: map[string]bool{}, sorts: map[string]bool{}}
	for _, pattern := range patterns {
		info := &types.Info{Types: map[ast.Expr]types.TypeAndValue{}, Selections: map[*ast.SelectorExpr]*types.Selection{}}
		folder, names := filepath.Split(pattern)
		_, files := s.check(strings.TrimSuffix(folder, "/"), info)
		matched := false
		for name, file := range files {
			if match, _ := filepath.Match(names, name); match {
				matched = true
				for n := range ast.Preorder(file) {
					u.addFields(n, info)
					u.addSorts(n)
				}
			}
		}
		if !matched {
			s.t.Fatalf("%s: no file matches %s", readersFile, pattern)
		}
	}
	return u
}

func (u *uses) addFields(n ast.Node, info *types.Info) {
	switch n := n.(type) {
	case *ast.SelectorExpr:
		if selected := info.Selections[n]; selected != nil {
			u.fields[fold(messageName(ownerOf(selected))+"."+strings.TrimPrefix(n.Sel.Name, "Get"))] = true
		} else if message, field, isCase := strings.Cut(messageName(info.TypeOf(n)), "_"); isCase && info.Types[n].IsType() {
			u.fields[fold(message+"."+field)] = true // the type of one case of a oneof
		}
	case *ast.CompositeLit:
		for _, element := range n.Elts {
			if pair, ok := element.(*ast.KeyValueExpr); ok {
				u.fields[fold(messageName(info.TypeOf(n))+"."+types.ExprString(pair.Key))] = true
			}
		}
	case *ast.TypeAssertExpr:
		u.addAsserted(info, n.Type)
	case *ast.CaseClause:
		u.addAsserted(info, n.List...)
	}
}

func (u *uses) addAsserted(info *types.Info, list ...ast.Expr) {
	for _, e := range list {
		if name := messageName(info.Types[e].Type); name != "" {
			u.asserted[name] = true
		}
	}
}

func (u *uses) addSorts(n ast.Node) {
	isSort := func(e ast.Expr) bool {
		selector, ok := e.(*ast.SelectorExpr)
		return ok && selector.Sel.Name == "Sort"
	}
	var compared []ast.Expr
	switch n := n.(type) {
	case *ast.KeyValueExpr:
		compared = append(compared, n.Key)
	case *ast.BinaryExpr:
		if isSort(n.X) {
			compared = append(compared, n.Y)
		}
	case *ast.SwitchStmt:
		if isSort(n.Tag) {
			for _, clause := range n.Body.List {
				compared = append(compared, clause.(*ast.CaseClause).List...)
			}
		}
	}
	for _, e := range compared {
		if text, err := strconv.Unquote(types.ExprString(e)); err == nil {
			u.sorts[text] = true
		}
	}
}

// ownerOf returns the type that declares a selected field or method, which may be embedded.
func ownerOf(s *types.Selection) types.Type {
	owner := s.Recv()
	for _, i := range s.Index()[:len(s.Index())-1] {
		if fields, ok := pointee(owner).Underlying().(*types.Struct); ok {
			owner = fields.Field(i).Type()
		}
	}
	return owner
}

func pointee(t types.Type) types.Type {
	if pointer, ok := types.Unalias(t).(*types.Pointer); ok {
		t = pointer.Elem()
	}
	return types.Unalias(t)
}

// messageName returns the name of a type of the package messages, or of a pointer to one; empty for other types.
func messageName(t types.Type) string {
	if named, ok := pointee(t).(*types.Named); ok && named.Obj().Pkg() != nil && named.Obj().Pkg().Path() == module+"/messages" {
		return named.Obj().Name()
	}
	return ""
}
