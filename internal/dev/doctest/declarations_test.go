package doctest

import (
	"cmp"
	"go/ast"
	"go/constant"
	"go/token"
	"path"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/internal/dev/testkit"
)

// declarations finds the types and constants of the project by package and name. It follows
// aliases and imports, so it does not matter which file declares them.
type declarations struct {
	// files has the Go files of each folder, without tests.
	files map[string][]*testkit.File
}

func readDeclarations(t *testing.T) declarations {
	t.Helper()
	d := declarations{map[string][]*testkit.File{}}
	for _, f := range testkit.SourceFiles(t) {
		if f.Syntax != nil && !f.Test() {
			d.files[path.Dir(f.Path)] = append(d.files[path.Dir(f.Path)], f)
		}
	}
	return d
}

// A declaration is a constant with its value, or a type with its definition.
type declaration struct {
	file *testkit.File
	name string
	doc  *ast.CommentGroup
	expr ast.Expr
}

// in returns the constants or the types of a folder, in the order of the source.
func (d declarations) in(folder string, kind token.Token) []declaration {
	var all []declaration
	for _, f := range d.files[folder] {
		for _, decl := range f.Syntax.Decls {
			group, ok := decl.(*ast.GenDecl)
			if !ok || group.Tok != kind {
				continue
			}
			for _, spec := range group.Specs {
				switch spec := spec.(type) {
				case *ast.TypeSpec:
					all = append(all, declaration{f, spec.Name.Name, spec.Doc, spec.Type})
				case *ast.ValueSpec:
					doc := spec.Doc
					if len(group.Specs) == 1 && doc == nil {
						doc = group.Doc
					}
					for i, value := range spec.Values {
						all = append(all, declaration{f, spec.Names[i].Name, doc, value})
					}
				}
			}
		}
	}
	return all
}

// find returns a constant or a type. If it only names another one, find returns that one.
func (d declarations) find(folder, name string, kind token.Token) (declaration, bool) {
	for _, decl := range d.in(folder, kind) {
		if decl.name == name {
			if target, ok := d.resolve(decl.file, decl.expr, kind); ok {
				return target, true
			}
			return decl, true
		}
	}
	return declaration{}, false
}

func (d declarations) mustFind(t *testing.T, folder, name string, kind token.Token) declaration {
	t.Helper()
	decl, ok := d.find(folder, name, kind)
	if !ok {
		t.Fatalf("%s does not declare the %s %s", folder, kind, name)
	}
	return decl
}

// resolve returns the declaration that a name in a file refers to.
func (d declarations) resolve(f *testkit.File, e ast.Expr, kind token.Token) (declaration, bool) {
	switch e := e.(type) {
	case *ast.Ident:
		return d.find(path.Dir(f.Path), e.Name, kind)
	case *ast.SelectorExpr:
		for _, imp := range f.Syntax.Imports {
			importPath, _ := strconv.Unquote(imp.Path.Value)
			name := path.Base(importPath)
			if imp.Name != nil {
				name = imp.Name.Name
			}
			if name == lastName(e.X) {
				return d.find(strings.TrimPrefix(importPath, testkit.Module+"/"), e.Sel.Name, kind)
			}
		}
	}
	return declaration{}, false
}

var timeUnits = map[string]time.Duration{
	"Nanosecond": time.Nanosecond, "Microsecond": time.Microsecond, "Millisecond": time.Millisecond,
	"Second": time.Second, "Minute": time.Minute, "Hour": time.Hour,
}

// evaluate returns the value of a constant number in a file. Other expressions are unknown.
func (d declarations) evaluate(f *testkit.File, e ast.Expr) constant.Value {
	if decl, ok := d.resolve(f, e, token.CONST); ok {
		return d.evaluate(decl.file, decl.expr)
	}
	switch e := e.(type) {
	case *ast.BasicLit:
		if e.Kind == token.INT || e.Kind == token.FLOAT {
			return constant.MakeFromLiteral(e.Value, e.Kind, 0)
		}
	case *ast.ParenExpr:
		return d.evaluate(f, e.X)
	case *ast.SelectorExpr:
		if unit, ok := timeUnits[e.Sel.Name]; ok && lastName(e.X) == "time" {
			return constant.MakeInt64(int64(unit))
		}
	case *ast.CallExpr:
		if len(e.Args) == 1 && strings.HasPrefix(lastName(e.Fun), "int") { // a conversion
			return d.evaluate(f, e.Args[0])
		}
	case *ast.BinaryExpr:
		x := d.evaluate(f, e.X)
		y := d.evaluate(f, e.Y)
		if n, ok := constant.Uint64Val(constant.ToInt(y)); ok && e.Op == token.SHL {
			return constant.Shift(x, token.SHL, uint(n))
		}
		return constant.BinaryOp(x, e.Op, y)
	}
	return constant.MakeUnknown()
}

// defaults returns the numbers that the method or function WithDefaults of a type assigns to its
// fields, as set(&l.Field, value), cmp.Or(max(l.Field, 0), value) or l.Field = value.
func (d declarations) defaults(typ declaration) map[string]constant.Value {
	found := map[string]constant.Value{}
	for _, f := range d.files[path.Dir(typ.file.Path)] {
		note := func(field, value ast.Expr) {
			if v := d.evaluate(f, value); v.Kind() != constant.Unknown {
				found[lastName(field)] = v
			}
		}
		for _, decl := range f.Syntax.Decls {
			fn, ok := decl.(*ast.FuncDecl)
			if !ok || !strings.EqualFold(fn.Name.Name, "withDefaults") {
				continue
			}
			if subject := cmp.Or(fn.Recv, fn.Type.Params).List; len(subject) == 0 || lastName(subject[0].Type) != typ.name {
				continue
			}
			ast.Inspect(fn, func(n ast.Node) bool {
				if call, ok := n.(*ast.CallExpr); ok && len(call.Args) == 2 {
					if lastName(call.Fun) == "max" {
						return false
					}
					field := call.Args[0]
					if inner, ok := field.(*ast.CallExpr); ok && lastName(inner.Fun) == "max" {
						field = inner.Args[0]
					}
					note(field, call.Args[1])
				} else if assign, ok := n.(*ast.AssignStmt); ok {
					note(assign.Lhs[0], assign.Rhs[0])
				}
				return true
			})
		}
	}
	return found
}

// lastName returns x for the expressions x, a.x, *x and &a.x, and "" for others.
func lastName(e ast.Expr) string {
	switch e := e.(type) {
	case *ast.Ident:
		return e.Name
	case *ast.SelectorExpr:
		return e.Sel.Name
	case *ast.StarExpr:
		return lastName(e.X)
	case *ast.UnaryExpr:
		return lastName(e.X)
	}
	return ""
}
