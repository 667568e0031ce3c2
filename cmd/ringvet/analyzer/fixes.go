package analyzer

import (
	"fmt"
	"go/ast"
	"go/token"
	"go/types"
	"slices"

	"golang.org/x/tools/go/analysis"
)

// fixes returns the suggested edit for a violation in a workflow, if there is a mechanical one.
func (c *check) fixes(u *unit, v localViolation) []analysis.SuggestedFix {
	var fix analysis.SuggestedFix
	switch v.rule {
	case clock, randomness:
		fix = c.useRun(u, v.from)
	case stepOrder, unsorted:
		if i := slices.IndexFunc(u.loops, func(l *loop) bool { return l.span == v.span }); i >= 0 {
			fix = c.sortKeys(u.loops[i].stmt)
		}
	case ignoredTimer:
		if call, ok := pathTo(u.body, v.to-1)[0].(*ast.CallExpr); ok {
			if sel, ok := ast.Unparen(call.Fun).(*ast.SelectorExpr); ok {
				fix = edit("Use Sleep", replace(spanOf(sel.Sel), "Sleep"))
			}
		}
	case lostContinue:
		path := pathTo(u.body, v.to-1)
		if _, alone := path[1].(*ast.ExprStmt); alone && c.canReturn(u, path) {
			fix = edit("Return the result", insert(v.from, "return "))
		}
	}
	if len(fix.TextEdits) == 0 {
		return nil
	}
	return []analysis.SuggestedFix{fix}
}

func edit(message string, edits ...analysis.TextEdit) analysis.SuggestedFix {
	return analysis.SuggestedFix{Message: message, TextEdits: edits}
}

func replace(s span, text string) analysis.TextEdit {
	return analysis.TextEdit{Pos: s.from, End: s.to, NewText: []byte(text)}
}

func insert(at token.Pos, text string) analysis.TextEdit { return replace(span{at, at}, text) }

// canReturn reports whether the function around the call at the start of a path has its results.
func (c *check) canReturn(u *unit, path []ast.Node) bool {
	sig := u.sig
	for _, n := range slices.Backward(path) {
		if lit, ok := n.(*ast.FuncLit); ok {
			sig = c.TypesInfo.TypeOf(lit).(*types.Signature)
		}
	}
	return types.Identical(sig.Results(), c.TypesInfo.TypeOf(path[0].(ast.Expr)))
}

// lookup returns what a name means at a position, or nil.
func (c *check) lookup(name string, at token.Pos) types.Object {
	_, obj := c.Pkg.Scope().Innermost(at).LookupParent(name, at)
	return obj
}

// runAt returns the name of the unit's parameter with the Run, unless that is hidden at a position.
func (c *check) runAt(u *unit, at token.Pos) string {
	for _, v := range inputs(u.sig) {
		if named := namedOf(v.Type()); named != nil && isWorkflow(named.Obj(), "Run") && c.lookup(v.Name(), at) == v {
			return v.Name()
		}
	}
	return ""
}

// useRun replaces the call of the clock or of math/rand/v2 at a position.
func (c *check) useRun(u *unit, at token.Pos) analysis.SuggestedFix {
	run := c.runAt(u, at)
	call := callAt(u.body, at)
	if run == "" || call == nil {
		return analysis.SuggestedFix{}
	}
	fn := functionNamed(c.TypesInfo, call.Fun)
	sel, qualified := call.Fun.(*ast.SelectorExpr)
	if fn == nil || !qualified || sel.Sel.Pos() != at {
		return analysis.SuggestedFix{}
	}
	now := run + ".Now()"
	switch name := fullName(fn); {
	case name == "time.Now":
		return edit("Use "+now, replace(spanOf(call), now))
	case name == "time.Since":
		return edit("Use "+now, replace(spanOf(sel), now+".Sub"))
	case name == "time.Until":
		if _, dereferenced := call.Args[0].(*ast.StarExpr); !dereferenced {
			arg := call.Args[0]
			return edit("Use "+now, replace(span{call.Pos(), arg.Pos()}, ""), replace(span{arg.End(), call.End()}, ".Sub("+now+")"))
		}
	case name == timestampPath+".Now":
		return edit("Use "+now, replace(span{at, call.End()}, "New("+now+")"))
	case fn.Pkg().Path() == "math/rand/v2" && fn.Name() != "N": // a generic function has no method
		return edit("Use "+run+".Rand()", replace(spanOf(sel.X), run+".Rand()"))
	}
	return analysis.SuggestedFix{}
}

// sortKeys makes a loop range over the sorted keys of its map.
func (c *check) sortKeys(n *ast.RangeStmt) analysis.SuggestedFix {
	m, isMap := c.TypesInfo.TypeOf(n.X).Underlying().(*types.Map)
	key, named := n.Key.(*ast.Ident)
	source := types.ExprString(n.X)
	// The edit evaluates the map in each iteration, which only a variable, field or getter allows.
	repeatable := !contains(n.X, func(e ast.Expr) bool {
		switch e := e.(type) {
		case *ast.Ident, *ast.SelectorExpr:
			return false
		case *ast.CallExpr:
			return plain(e) == types.ExprString(e)
		}
		return true
	})
	if !isMap || !named || key.Name == "_" || n.Tok != token.DEFINE || !repeatable ||
		c.mentions(n.X, func(v *types.Var) bool { return v.Name() == key.Name }) {
		return analysis.SuggestedFix{}
	}
	if basic, ok := m.Key().Underlying().(*types.Basic); !ok || basic.Info()&types.IsOrdered == 0 {
		return analysis.SuggestedFix{}
	}
	head := fmt.Sprintf("_, %s := range slices.Sorted(maps.Keys(%s)) {", key.Name, source)
	if value, ok := n.Value.(*ast.Ident); ok && value.Name != "_" {
		if c.TypesInfo.Scopes[n.Body].Lookup(value.Name) != nil {
			return analysis.SuggestedFix{} // the body declares the name again
		}
		head += fmt.Sprintf("\n%s := %s[%s]", value.Name, source, key.Name)
		if len(n.Body.List) > 0 && c.Fset.Position(n.Body.List[0].Pos()).Line == c.Fset.Position(n.Body.Lbrace).Line {
			head += ";"
		}
	}
	fix := edit("Sort the keys", replace(span{key.Pos(), n.Body.Lbrace + 1}, head))
	for _, path := range []string{"maps", "slices"} {
		edits, ok := c.importAt(path, n.Pos())
		if !ok {
			return analysis.SuggestedFix{}
		}
		fix.TextEdits = append(fix.TextEdits, edits...)
	}
	return fix
}

// importAt returns the edits that make a standard package visible at a position. It fails if the
// name means something else there.
func (c *check) importAt(path string, at token.Pos) ([]analysis.TextEdit, bool) {
	if obj := c.lookup(path, at); obj != nil {
		name, ok := obj.(*types.PkgName)
		return nil, ok && name.Imported().Path() == path
	}
	file := c.Files[slices.IndexFunc(c.Files, func(f *ast.File) bool { return encloses(f, at) })]
	if decl, ok := file.Decls[0].(*ast.GenDecl); ok && decl.Tok == token.IMPORT && decl.Lparen.IsValid() {
		return []analysis.TextEdit{insert(decl.Lparen+1, fmt.Sprintf("\n\t%q", path))}, true
	}
	return []analysis.TextEdit{insert(file.Name.End(), fmt.Sprintf("\n\nimport %q", path))}, true
}
