package analyzer

import (
	"fmt"
	"go/ast"
	"go/token"
	"go/types"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/tools/go/analysis"
)

// A unit is a function that is analyzed separately: a declared function, or a literal that runs in
// a turn or workflow and is not nested in one. Other literals belong to the enclosing unit.
type unit struct {
	// node is the *ast.FuncDecl or *ast.FuncLit; fn is nil for a literal.
	node ast.Node
	body *ast.BlockStmt
	fn   *types.Func
	sig  *types.Signature

	// scope is nil for an ordinary function, whose violations are reported at its callers.
	scope *scope
	// handler is set if the function was passed to the engine, which means that its receiver
	// outlives the turn.
	handler bool
	// generated is set for generated code.
	generated bool

	// own lists the violations in the unit's own body.
	own []localViolation
	// uses lists the functions that the unit calls or passes on.
	uses []use
	// passes lists the unit's calls with arguments that the callee may change.
	passes []passing
	// loops lists the unit's loops over maps.
	loops []*loop
	// aliases maps each local variable that is assigned only once to its expression.
	aliases map[types.Object]ast.Expr

	// reach maps each rule to its nearest violation in a callee.
	reach map[ruleName]violation
	// changes maps a parameter's index to the position of a write through that parameter; -1 is the receiver.
	changes map[int]string
	// effect names an order-dependent effect of the unit, or is empty.
	effect string
}

// obeys reports whether a rule applies to the unit. Any rule may apply to an ordinary function.
func (u *unit) obeys(r ruleName) bool {
	if u.scope == nil {
		return true
	}
	_, ok := u.scope.rules[r]
	return ok
}

// A span is a range of source code.
type span struct{ from, to token.Pos }

// Pos implements analysis.Range.
func (s span) Pos() token.Pos { return s.from }

// End implements analysis.Range.
func (s span) End() token.Pos { return s.to }

func spanOf(n ast.Node) span { return span{n.Pos(), n.End()} }

// A localViolation is a violation with its position in this package.
type localViolation struct {
	span
	rule ruleName
	what string
}

// A use is a mention of a function.
type use struct {
	span
	fn *types.Func
}

// findUnits lists the functions of the package.
func (c *check) findUnits() {
	handlers, declared := c.findHandlers()
	for _, f := range c.Files {
		generated := ast.IsGenerated(f)
		inTurn := token.NoPos // the end of the turn or workflow that encloses the current node
		ast.Inspect(f, func(n ast.Node) bool {
			u := &unit{node: n, generated: generated}
			switch n := n.(type) {
			case *ast.FuncDecl:
				fn, ok := c.TypesInfo.Defs[n.Name].(*types.Func)
				if !ok || n.Body == nil {
					return true
				}
				u.body, u.fn = n.Body, fn
				u.sig = fn.Signature()
				u.handler = declared[fn]
			case *ast.FuncLit:
				sig, ok := c.TypesInfo.TypeOf(n).(*types.Signature)
				if !ok || n.Pos() < inTurn || (!handlers[n] && !takesTurn(sig) && !c.takesRun(sig)) {
					return true
				}
				u.body, u.sig, u.handler = n.Body, sig, true
			default:
				return true
			}
			c.addUnit(u)
			if u.scope != nil {
				inTurn = n.End()
			}
			return true
		})
	}
}

func (c *check) addUnit(u *unit) {
	switch {
	case c.takesRun(u.sig):
		u.scope = inWorkflows
	case u.handler || takesTurn(u.sig):
		u.scope = inTurns
	}
	u.reach, u.changes = map[ruleName]violation{}, map[int]string{}
	c.units = append(c.units, u)
	if u.fn != nil {
		c.byFunc[u.fn] = u
	} else {
		c.literals[u.node] = true
	}
}

// findHandlers returns the literals and declared functions that are passed to the engine to run in
// turns, or as workflows.
func (c *check) findHandlers() (map[*ast.FuncLit]bool, map[*types.Func]bool) {
	literals, declared := map[*ast.FuncLit]bool{}, map[*types.Func]bool{}
	for _, f := range c.Files {
		ast.Inspect(f, func(n ast.Node) bool {
			call, ok := n.(*ast.CallExpr)
			if !ok {
				return true
			}
			c.addServiceHandlers(call, declared)
			callee := calleeOf(c.TypesInfo, call)
			inTurns := isActors(callee, "On", "Read", "Upgrade", "OnActivate", "OnPassivate", "Around", "NewDerived")
			if !inTurns && !isWorkflow(callee, "Define", "KeepVersion") {
				return true
			}
			for _, arg := range call.Args {
				if lit, ok := ast.Unparen(arg).(*ast.FuncLit); ok {
					literals[lit] = true
				} else if fn := functionNamed(c.TypesInfo, arg); fn != nil {
					declared[fn] = true
				}
			}
			return true
		})
	}
	return literals, declared
}

// addServiceHandlers adds the methods that a call such as pb.DefineCart(&cart{}) makes handlers.
// All actors of the kind share their receiver.
func (c *check) addServiceHandlers(call *ast.CallExpr, handlers map[*types.Func]bool) {
	define := functionNamed(c.TypesInfo, call.Fun)
	if define == nil || !strings.HasPrefix(define.Name(), "Define") || len(call.Args) == 0 || define.Signature().Params().Len() == 0 {
		return
	}
	service, ok := define.Signature().Params().At(0).Type().Underlying().(*types.Interface)
	if !ok {
		return
	}
	for m := range service.Methods() {
		found, _, _ := types.LookupFieldOrMethod(c.TypesInfo.TypeOf(call.Args[0]), true, m.Pkg(), m.Name())
		if fn, ok := found.(*types.Func); ok && takesTurn(fn.Signature()) {
			handlers[fn.Origin()] = true
		}
	}
}

// functionNamed returns the declared function or method that an expression names, or nil.
func functionNamed(info *types.Info, e ast.Expr) *types.Func {
	switch e := ast.Unparen(e).(type) {
	case *ast.Ident:
		fn, ok := info.Uses[e].(*types.Func)
		if ok {
			return fn.Origin()
		}
	case *ast.SelectorExpr:
		return functionNamed(info, e.Sel)
	case *ast.IndexExpr:
		return functionNamed(info, e.X)
	case *ast.IndexListExpr:
		return functionNamed(info, e.X)
	}
	return nil
}

// calleeOf returns the function that a call names. Without one, it returns a nil interface rather
// than an interface with a nil pointer.
func calleeOf(info *types.Info, call *ast.CallExpr) types.Object {
	if fn := functionNamed(info, call.Fun); fn != nil {
		return fn
	}
	return nil
}

// takesTurn reports whether a function gets a turn through a parameter or its receiver.
func takesTurn(sig *types.Signature) bool {
	return slices.ContainsFunc(inputs(sig), func(v *types.Var) bool { return carriesTurn(v.Type()) })
}

// isTurn reports whether a type exists only in a turn.
func isTurn(t types.Type) bool {
	named := namedOf(t)
	return named != nil && isActors(named.Obj(), "Tx", "View", "Turn", "Reader", "Call", "Next")
}

// carriesTurn reports whether a type is a turn, or a struct with a turn as a field.
func carriesTurn(t types.Type) bool { return carries(t, isTurn) }

// carries reports whether a type matches, or is a struct with a field that matches. The type may be nil.
func carries(t types.Type, matches func(types.Type) bool) bool {
	if t == nil {
		return false
	}
	if matches(t) {
		return true
	}
	if p, ok := types.Unalias(t).(*types.Pointer); ok {
		t = p.Elem()
	}
	s, ok := t.Underlying().(*types.Struct)
	return ok && slices.ContainsFunc(slices.Collect(s.Fields()), func(f *types.Var) bool { return matches(f.Type()) })
}

// add records a violation of the unit, unless its line has a suppression.
func (c *check) add(u *unit, at analysis.Range, r ruleName, what string) {
	for _, s := range u.own {
		if s.from == at.Pos() && s.rule == r {
			return
		}
	}
	if u.obeys(r) && !c.suppressed.at(at.Pos()) {
		u.own = append(u.own, localViolation{span{at.Pos(), at.End()}, r, what})
	}
}

// where formats a position as file and line.
func (c *check) where(pos token.Pos) string {
	p := c.Fset.Position(pos)
	return fmt.Sprintf("%s:%d", filepath.Base(p.Filename), p.Line)
}

func (c *check) inTest(pos token.Pos) bool {
	return strings.HasSuffix(c.Fset.Position(pos).Filename, "_test.go")
}
