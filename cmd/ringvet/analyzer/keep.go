package analyzer

import (
	"go/ast"
	"go/token"
	"go/types"
	"slices"
)

// goroutine checks a go statement. The goroutine's code is not part of the turn, but the
// evaluation of its arguments is.
func (w *walker) goroutine(n *ast.GoStmt) {
	w.add(w.unit, n, goroutines, "a go statement")
	w.asyncCall(n.Call)
}

// asyncCall checks a call that runs a function on another goroutine.
func (w *walker) asyncCall(n *ast.CallExpr) {
	exprs := slices.Clone(n.Args)
	if lit, ok := ast.Unparen(n.Fun).(*ast.FuncLit); ok {
		exprs = append(exprs, lit)
	}
	for _, e := range exprs {
		if id := w.turnIn(e); id != nil {
			w.add(w.unit, id, keeping, "handing "+id.Name+" to another goroutine")
		}
		if _, lit := ast.Unparen(e).(*ast.FuncLit); !lit {
			w.in(e)
		}
	}
}

// task checks a call of actors.Do or actors.DoWith.
func (w *walker) task(n *ast.CallExpr) {
	for _, a := range n.Args {
		if id := w.turnIn(a); id != nil {
			w.add(w.unit, id, keeping, "handing "+id.Name+" to a task")
		}
	}
}

// send checks a send on a channel.
func (w *walker) send(n *ast.SendStmt) {
	w.add(w.unit, n, waiting, "a send on a channel")
	if w.holdsTurn(n.Value) {
		w.add(w.unit, n.Value, keeping, "sending the turn on a channel")
	}
}

// turnIn returns the first identifier in an expression that refers to a turn declared outside of
// it.
func (w *walker) turnIn(e ast.Expr) *ast.Ident {
	for n := range ast.Preorder(e) {
		if id, ok := n.(*ast.Ident); ok {
			v, isVar := w.TypesInfo.Uses[id].(*types.Var)
			if isVar && !v.IsField() && carriesTurn(v.Type()) && !encloses(e, v.Pos()) {
				return id
			}
		}
	}
	return nil
}

// holdsTurn reports whether a value is a turn or references one: as an element, in a closure, or
// as the receiver of a method value.
func (w *walker) holdsTurn(e ast.Expr) bool {
	e = ast.Unparen(e)
	if _, call := e.(*ast.CallExpr); !call && carriesTurn(w.TypesInfo.TypeOf(e)) {
		return true
	}
	switch x := e.(type) {
	case *ast.FuncLit:
		return w.turnIn(x) != nil
	case *ast.CompositeLit:
		return slices.ContainsFunc(x.Elts, w.holdsTurn)
	case *ast.KeyValueExpr:
		return w.holdsTurn(x.Value)
	case *ast.UnaryExpr:
		return x.Op == token.AND && w.holdsTurn(x.X)
	case *ast.SelectorExpr:
		s := w.TypesInfo.Selections[x]
		return s != nil && s.Kind() == types.MethodVal && carriesTurn(w.TypesInfo.TypeOf(x.X))
	case *ast.CallExpr:
		b, ok := w.builtin(x)
		return ok && b == "append" && slices.ContainsFunc(x.Args, w.holdsTurn)
	}
	return false
}
