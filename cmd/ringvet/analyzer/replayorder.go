package analyzer

import (
	"cmp"
	"go/ast"
	"go/token"
	"go/types"
	"slices"
	"strings"
)

// checkMapOrder records where the order of a map changes the steps or the values of a function. A
// turn may compute such values, because it runs once. A workflow must get the same in every replay.
func (c *check) checkMapOrder(u *unit) {
	for _, l := range u.loops {
		var f flow
		if u.scope == inWorkflows {
			f = c.flowIn(u, l.stmt.Body)
		}
		switch {
		case f.Waits != "":
			c.add(u, l.span, stepOrder, "a loop over a map that calls "+f.Waits)
		case f.Draws:
			c.add(u, l.span, stepOrder, "a loop over a map that draws random numbers")
		default:
			if what := (&mapLoop{check: c, unit: u, stmt: l.stmt, key: l.key}).dependence(); what != "" {
				c.add(u, l.span, unsorted, "a loop over a map that "+what)
			}
		}
	}
	for n := range ast.Preorder(u.body) {
		call, ok := n.(*ast.CallExpr)
		if !ok || !listsMap(functionNamed(c.TypesInfo, call.Fun)) {
			continue
		}
		ranged := slices.ContainsFunc(u.loops, func(l *loop) bool { return ast.Unparen(l.stmt.X) == call })
		if !ranged && !c.orderIsIgnored(u, call) {
			c.add(u, call, unsorted, types.ExprString(call.Fun)+" without sorting")
		}
	}
}

// orderBlind lists functions whose results do not depend on the order of their arguments' elements.
var orderBlind = []string{"maps.Collect", "maps.Insert", "slices.Contains", "slices.ContainsFunc", "slices.Max", "slices.Min"}

// orderIsIgnored reports whether the result of a call is sorted, or used where its order does not
// matter. The call may be nil.
func (c *check) orderIsIgnored(u *unit, call *ast.CallExpr) bool {
	if call == nil {
		return false
	}
	for _, n := range pathTo(u.body, call.Lparen)[1:] {
		switch n := n.(type) {
		case *ast.CallExpr:
			fn := functionNamed(c.TypesInfo, n.Fun)
			builtin, _ := c.builtin(n)
			if builtin == "len" || sorts(fn) || (fn != nil && slices.Contains(orderBlind, fullName(fn))) {
				return true
			}
			if builtin != "append" && (fn == nil || !strings.HasPrefix(fullName(fn), "slices.")) {
				return false
			}
		case *ast.AssignStmt:
			return slices.ContainsFunc(n.Lhs, func(target ast.Expr) bool { return c.sortedAfter(u, n, target) })
		case *ast.ValueSpec:
			return slices.ContainsFunc(n.Names, func(target *ast.Ident) bool { return c.sortedAfter(u, n, target) })
		default:
			return false
		}
	}
	return false
}

// A mapLoop finds out whether the values that a loop computes depend on the order of its map.
type mapLoop struct {
	*check
	unit *unit
	stmt *ast.RangeStmt
	// key is the variable that holds the map's key, or nil.
	key types.Object
	// accumulates is set if the result includes each iteration that ran, and breaks if the loop can
	// end early.
	accumulates, breaks bool
}

// dependence describes the first statement whose result depends on the order, or is empty.
func (l *mapLoop) dependence() string {
	found := ""
	inspectOwn(l.stmt, func(n ast.Node, parents []ast.Node) {
		if found != "" || !encloses(l.stmt.Body, n.Pos()) || l.forOneKey(n, parents) {
			return
		}
		switch n := n.(type) {
		case *ast.AssignStmt:
			for i, target := range n.Lhs {
				found = cmp.Or(found, l.assignment(n, target, n.Rhs[min(i, len(n.Rhs)-1)], parents))
			}
		case *ast.IncDecStmt:
			l.accumulates = l.accumulates || l.outlives(n.X)
		case *ast.BranchStmt:
			l.breaks = l.breaks || leaves(n, parents)
		case *ast.ReturnStmt:
			// Which of several errors a check finds first rarely matters.
			if slices.ContainsFunc(n.Results, func(e ast.Expr) bool { return l.varies(e) && !l.isError(e) }) {
				found = "returns one of its entries"
			}
		case *ast.CallExpr:
			if to := l.writer(n); to != nil && l.outlives(to) && slices.ContainsFunc(n.Args, l.varies) {
				found = "writes to " + strings.TrimPrefix(types.ExprString(to), "&")
			}
		}
	})
	if found == "" && l.accumulates && l.breaks {
		return "stops after some of its entries"
	}
	return found
}

// assignment describes an assignment whose result depends on the order, or is empty.
func (l *mapLoop) assignment(n *ast.AssignStmt, target, value ast.Expr, parents []ast.Node) string {
	if n.Tok == token.DEFINE || !l.outlives(target) || !l.varies(value) || l.isError(target) {
		return ""
	}
	name := types.ExprString(target)
	builtin := ""
	if call, ok := ast.Unparen(value).(*ast.CallExpr); ok {
		builtin, _ = l.builtin(call)
	}
	index, indexed := ast.Unparen(target).(*ast.IndexExpr)
	switch {
	case contains(target, func(e *ast.IndexExpr) bool { return l.isKey(e.Index) }):
		// Each iteration has its own element.
	case builtin == "append":
		if !l.sortedAfter(l.unit, l.stmt, target) {
			return "appends to " + name
		}
	case n.Tok != token.ASSIGN || l.combines(value, name):
		// Strings depend on the order of their parts, and so does the rounding of floats.
		if basic, ok := l.TypesInfo.TypeOf(target).Underlying().(*types.Basic); ok && basic.Info()&(types.IsString|types.IsFloat) != 0 {
			return "adds to the " + basic.Name() + " " + name
		}
	case builtin == "min" || builtin == "max" || comparedBefore(name, types.ExprString(value), parents):
	case indexed && (l.varies(index.Index) || l.sortedAfter(l.unit, l.stmt, index.X)):
	default:
		return "sets " + name
	}
	l.accumulates = true
	return ""
}

// combines reports whether a value has the form "target + x", with any operator, or "target.Add(x)".
func (l *mapLoop) combines(value ast.Expr, target string) bool {
	switch v := ast.Unparen(value).(type) {
	case *ast.BinaryExpr:
		return types.ExprString(v.X) == target || types.ExprString(v.Y) == target || l.combines(v.X, target)
	case *ast.CallExpr:
		return types.ExprString(v.Fun) == target+".Add"
	}
	return false
}

// comparedBefore reports whether a condition around an assignment uses both its target and its
// value, as in the search for a maximum.
func comparedBefore(target, value string, parents []ast.Node) bool {
	return slices.ContainsFunc(parents, func(p ast.Node) bool {
		stmt, ok := p.(*ast.IfStmt)
		has := func(want string) bool {
			return contains(stmt.Cond, func(e ast.Expr) bool { return types.ExprString(e) == want })
		}
		return ok && has(target) && has(value)
	})
}

// forOneKey reports whether a node is in a branch that only one key of the map takes.
func (l *mapLoop) forOneKey(n ast.Node, parents []ast.Node) bool {
	return slices.ContainsFunc(parents, func(p ast.Node) bool {
		switch p := p.(type) {
		case *ast.IfStmt:
			cond, ok := ast.Unparen(p.Cond).(*ast.BinaryExpr)
			return ok && cond.Op == token.EQL && (l.isKey(cond.X) || l.isKey(cond.Y)) && encloses(p.Body, n.Pos())
		case *ast.SwitchStmt:
			return p.Tag != nil && l.isKey(p.Tag) && slices.ContainsFunc(p.Body.List, func(clause ast.Stmt) bool {
				return encloses(clause, n.Pos()) && len(clause.(*ast.CaseClause).List) == 1
			})
		}
		return false
	})
}

// writer returns the buffer or hash to which a call writes, or nil.
func (l *mapLoop) writer(call *ast.CallExpr) ast.Expr {
	switch fn := functionNamed(l.TypesInfo, call.Fun); {
	case fn == nil:
		return nil
	case strings.HasPrefix(fullName(fn), "fmt.Fprint"):
		return call.Args[0]
	case strings.HasPrefix(fn.Name(), "Write"):
		return l.arguments(call, fn)[-1]
	}
	return nil
}

func (l *mapLoop) isKey(e ast.Expr) bool {
	id, ok := ast.Unparen(e).(*ast.Ident)
	return ok && l.key != nil && l.TypesInfo.Uses[id] == l.key
}

// varies reports whether an expression uses a variable of the loop.
func (l *mapLoop) varies(e ast.Expr) bool {
	return l.mentions(e, func(v *types.Var) bool { return encloses(l.stmt, v.Pos()) })
}

// outlives reports whether an expression starts with a variable from outside the loop.
func (l *mapLoop) outlives(e ast.Expr) bool {
	for n := range ast.Preorder(e) {
		if id, ok := n.(*ast.Ident); ok {
			v, isVar := l.TypesInfo.Uses[id].(*types.Var)
			return isVar && !encloses(l.stmt, v.Pos())
		}
	}
	return false
}
