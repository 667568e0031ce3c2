package analyzer

import (
	"go/ast"
	"go/token"
	"go/types"
	"slices"
	"strings"

	"golang.org/x/tools/go/analysis"
)

// A passing is a call with arguments through which the callee may change data.
type passing struct {
	span
	fn *types.Func
	// args is keyed by the argument's index; -1 is the receiver.
	args map[int]place
}

// A walker visits the body of one unit.
type walker struct {
	*check
	*unit
	// around are the loops over maps that enclose the current node.
	around []*loop
}

// examine analyzes the body of a unit, without following calls.
func (c *check) examine(u *unit) {
	c.findAliases(u)
	w := &walker{check: c, unit: u}
	w.in(u.body)
}

// in visits nodes, which may be nil.
func (w *walker) in(nodes ...ast.Node) {
	for _, n := range nodes {
		if n != nil {
			ast.Inspect(n, w.visit)
		}
	}
}

// visit checks one node and reports whether to visit its children.
func (w *walker) visit(n ast.Node) bool {
	switch n := n.(type) {
	case *ast.FuncLit:
		return !w.literals[n] // those literals are analyzed separately
	case *ast.GoStmt:
		w.goroutine(n)
		return false
	case *ast.SelectStmt:
		w.add(w.unit, n, waiting, "a select")
		for _, clause := range n.Body.List {
			for _, s := range clause.(*ast.CommClause).Body {
				w.in(s)
			}
		}
		return false
	case *ast.SendStmt:
		w.send(n)
	case *ast.UnaryExpr:
		if n.Op == token.ARROW {
			w.add(w.unit, n, waiting, "a receive from a channel")
		}
	case *ast.RangeStmt:
		return w.ranges(n)
	case *ast.AssignStmt:
		for i, target := range n.Lhs {
			var value ast.Expr
			if len(n.Rhs) == len(n.Lhs) {
				value = n.Rhs[i]
			}
			w.assigned(n, target, value)
		}
	case *ast.IncDecStmt:
		w.assigned(n, n.X, nil)
	case *ast.CallExpr:
		return w.call(n)
	case *ast.Ident:
		w.mention(n)
	}
	return true
}

// mention checks the use of a package-level variable or of a function, whether that is called or
// passed on.
func (w *walker) mention(id *ast.Ident) {
	obj := w.TypesInfo.Uses[id]
	switch o := obj.(type) {
	case *types.Func:
		o = o.Origin()
		obj = o
		for _, l := range w.around {
			l.uses = append(l.uses, o)
		}
		if isOrdered(o) && w.effect == "" {
			w.effect = effectName(o)
		}
	case *types.Var:
		if o.IsField() || o.Pkg() == nil || o.Parent() != o.Pkg().Scope() {
			return
		}
	default:
		return
	}
	if r, bad := forbidden(obj); bad {
		w.add(w.unit, id, r, shownName(obj))
		return
	}
	if fn, ok := obj.(*types.Func); ok && w.follows(fn) {
		w.uses = append(w.uses, use{spanOf(id), fn})
	}
}

// call checks the arguments of a call; mention checks its function.
func (w *walker) call(n *ast.CallExpr) bool {
	if b, ok := w.builtin(n); ok {
		switch b {
		case "close":
			w.add(w.unit, n, waiting, "close of a channel")
		case "delete", "clear", "copy":
			w.changed(n, w.referredBy(w.unit, n.Args[0]), "")
		}
		return true
	}
	fn := functionNamed(w.TypesInfo, n.Fun)
	if fn == nil {
		return true
	}
	if isActors(fn, "Do") || isActors(fn, "DoWith") {
		w.task(n)
		return false
	}
	if slices.Contains(starters, fullName(fn)) {
		w.in(n.Fun)
		w.asyncCall(n)
		return false
	}
	w.put(n, fn)
	w.encodes(n, fn)
	if i, ok := mutated(fn); ok {
		w.mutates(n, fn, i)
		return true
	}
	if w.follows(fn) {
		w.pass(n, fn)
	}
	return true
}

func (c *check) builtin(n *ast.CallExpr) (string, bool) {
	id, ok := ast.Unparen(n.Fun).(*ast.Ident)
	if !ok {
		return "", false
	}
	b, ok := c.TypesInfo.Uses[id].(*types.Builtin)
	if !ok {
		return "", false
	}
	return b.Name(), true
}

// arguments returns the arguments of a call by index, with the receiver at -1.
func (c *check) arguments(n *ast.CallExpr, fn *types.Func) map[int]ast.Expr {
	args := map[int]ast.Expr{}
	for i, a := range n.Args {
		args[i] = a
	}
	sel, ok := ast.Unparen(n.Fun).(*ast.SelectorExpr)
	if ok && fn.Signature().Recv() != nil && c.TypesInfo.Selections[sel] != nil {
		args[-1] = sel.X
	}
	return args
}

// mutates checks a call of a function that is known to change an argument.
func (w *walker) mutates(n *ast.CallExpr, fn *types.Func, i int) {
	args := w.arguments(n, fn)
	if args[i] == nil {
		return
	}
	p := w.referredBy(w.unit, args[i])
	if p.storage == global && slices.ContainsFunc(n.Args, w.holdsTurn) {
		w.add(w.unit, n, keeping, "keeping the turn in "+p.name)
		return
	}
	w.changed(n, p, " by "+shownName(fn))
}

// pass records the arguments through which a callee may change data.
func (w *walker) pass(n *ast.CallExpr, fn *types.Func) {
	places := map[int]place{}
	for i, a := range w.arguments(n, fn) {
		if p := w.referredBy(w.unit, a); p.storage != local {
			places[i] = p
		}
	}
	if len(places) > 0 {
		w.passes = append(w.passes, passing{spanOf(n.Fun), fn, places})
	}
}

// assigned checks an assignment. value is nil unless it is a single expression.
func (w *walker) assigned(n ast.Node, target, value ast.Expr) {
	p := w.changedBy(w.unit, target)
	if p.storage == global && value != nil && w.holdsTurn(value) {
		w.add(w.unit, n, keeping, "keeping the turn in "+p.name)
		return
	}
	w.changed(n, p, "")
}

// changed records a write to a place.
func (w *walker) changed(n analysis.Range, p place, how string) { w.change(w.unit, n, p, how) }

// change records that a unit writes to a place.
func (c *check) change(u *unit, n analysis.Range, p place, how string) {
	switch p.storage {
	case global:
		if u.generated {
			return // generated code fills its tables lazily
		}
		c.add(u, n, shared, "a change of "+p.name+how)
	case readOnly:
		c.add(u, n, queries, "a change of "+p.name+how)
	case wrapped:
		c.add(u, n, wrappedState, "a change of "+p.name+how)
	case parameter:
		if u.changes[p.index] == "" && !c.suppressed.at(n.Pos()) {
			u.changes[p.index] = "at " + c.where(n.Pos())
		}
	case local:
	}
}

// follows reports whether the analyzer reads a function's code, which it does within this module.
func (c *check) follows(fn *types.Func) bool {
	if fn.Pkg() == nil || fn.Pkg().Path() == actorsPath || (fn.Pkg().Path() == workflowPath && fn.Pkg() != c.Pkg) {
		return false
	}
	return fn.Pkg() == c.Pkg || (c.module != "" && (fn.Pkg().Path() == c.module || strings.HasPrefix(fn.Pkg().Path(), c.module+"/")))
}

func fullName(fn *types.Func) string {
	if fn.Pkg() == nil {
		return fn.Name()
	}
	return fn.Pkg().Path() + "." + localName(fn)
}

// effectName names an effect for messages, such as Command.Send or Tx.Emit.
func effectName(fn *types.Func) string {
	return strings.Replace(localName(fn), "turn.", "Tx.", 1)
}
