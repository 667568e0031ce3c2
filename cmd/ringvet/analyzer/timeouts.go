package analyzer

import (
	"go/ast"
	"go/constant"
	"go/token"
	"go/types"
	"slices"
)

// checkTimeout reports a call of Signal.Receive whose timeout is a remaining time. If that is 0, the call waits forever.
func (c *check) checkTimeout(u *unit, call *ast.CallExpr) {
	const timeoutIndex = 2
	if !isWorkflow(calleeOf(c.TypesInfo, call), "Signal.Receive") || len(call.Args) <= timeoutIndex {
		return
	}
	timeout := call.Args[timeoutIndex]
	search := zeroSearch{check: c, body: u.body, call: call.Pos(), seen: map[types.Object]bool{}}
	if search.mayBeZero(timeout) {
		c.add(u, timeout, zeroTimeout, "the computed timeout "+types.ExprString(timeout))
	}
}

// A zeroSearch follows a timeout to the expressions that compute it, within one function.
type zeroSearch struct {
	*check
	body *ast.BlockStmt
	// call is the position of the call that takes the timeout.
	call token.Pos
	// seen holds the variables that are being followed, which ends cycles.
	seen map[types.Object]bool
}

// mayBeZero reports whether an expression is computed in a way that can result in 0. Constants, parameters, fields
// and the results of other functions count as configured.
func (s zeroSearch) mayBeZero(e ast.Expr) bool {
	if s.TypesInfo.Types[e].Value != nil {
		return false
	}
	switch e := ast.Unparen(e).(type) {
	case *ast.Ident:
		return s.variableMayBeZero(s.TypesInfo.Uses[e])
	case *ast.CallExpr:
		return s.resultMayBeZero(e)
	case *ast.BinaryExpr:
		isDifference := e.Op == token.SUB && s.TypesInfo.Types[e.Y].Value == nil
		return isDifference || (e.Op != token.ADD && (s.mayBeZero(e.X) || s.mayBeZero(e.Y)))
	}
	return false
}

func (s zeroSearch) resultMayBeZero(call *ast.CallExpr) bool {
	name, _ := s.builtin(call)
	switch {
	case name == "max":
		// A positive constant or a configured duration is a lower limit.
		return !slices.ContainsFunc(call.Args, s.isPositive) && (slices.ContainsFunc(call.Args, s.isZero) ||
			!slices.ContainsFunc(call.Args, func(arg ast.Expr) bool { return !s.mayBeZero(arg) }))
	case name == "min", s.TypesInfo.Types[call.Fun].IsType():
		return slices.ContainsFunc(call.Args, s.mayBeZero)
	}
	fn := functionNamed(s.TypesInfo, call.Fun)
	if fn == nil {
		return false
	}
	switch fullName(fn) {
	case "time.Time.Sub":
		return true
	case "time.Duration.Round", "time.Duration.Truncate":
		return s.mayBeZero(s.arguments(call, fn)[-1])
	}
	return false
}

// variableMayBeZero reports whether any assignment to a variable may be 0, unless the function checks for that.
func (s zeroSearch) variableMayBeZero(v types.Object) bool {
	if v == nil || s.seen[v] {
		return false
	}
	s.seen[v] = true
	defer delete(s.seen, v)
	isVariable := func(e ast.Expr) bool {
		id, ok := ast.Unparen(e).(*ast.Ident)
		return ok && s.TypesInfo.ObjectOf(id) == v
	}
	assigned := contains(s.body, func(a *ast.AssignStmt) bool {
		i := slices.IndexFunc(a.Lhs, isVariable)
		return i >= 0 && len(a.Lhs) == len(a.Rhs) && (a.Tok == token.SUB_ASSIGN || s.mayBeZero(a.Rhs[i]))
	})
	declared := contains(s.body, func(spec *ast.ValueSpec) bool {
		i := slices.IndexFunc(spec.Names, func(id *ast.Ident) bool { return isVariable(id) })
		return i >= 0 && len(spec.Names) == len(spec.Values) && s.mayBeZero(spec.Values[i])
	})
	return (assigned || declared) && !s.isChecked(isVariable)
}

// isChecked reports whether the function, before the call, compares a variable in a way that separates 0 from the
// positive values, or gives it a positive lower limit.
func (s zeroSearch) isChecked(isVariable func(ast.Expr) bool) bool {
	compared := contains(s.body, func(e *ast.BinaryExpr) bool {
		if e.Pos() > s.call || !isVariable(e.X) {
			return false
		}
		if e.Op == token.LSS || e.Op == token.GEQ {
			return !s.isZero(e.Y)
		}
		return e.Op == token.LEQ || e.Op == token.GTR || ((e.Op == token.EQL || e.Op == token.NEQ) && s.isZero(e.Y))
	})
	return compared || contains(s.body, func(a *ast.AssignStmt) bool {
		call, ok := ast.Unparen(a.Rhs[0]).(*ast.CallExpr)
		if !ok || a.Pos() > s.call || !isVariable(a.Lhs[0]) {
			return false
		}
		name, _ := s.builtin(call)
		return name == "max" && slices.ContainsFunc(call.Args, s.isPositive)
	})
}

func (c *check) isZero(e ast.Expr) bool {
	v := c.TypesInfo.Types[e].Value
	return v != nil && constant.Sign(v) == 0
}

func (c *check) isPositive(e ast.Expr) bool {
	v := c.TypesInfo.Types[e].Value
	return v != nil && constant.Sign(v) > 0
}
