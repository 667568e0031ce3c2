package analyzer

import (
	"fmt"
	"go/ast"
	"go/token"
	"go/types"
	"path/filepath"
	"strings"

	"golang.org/x/tools/go/analysis"
)

// A unit is a function that is looked at by itself: a declared one, or a literal that
// runs in a turn and does not stand in one. Other literals belong to the unit they
// stand in.
type unit struct {
	// node is the *ast.FuncDecl or *ast.FuncLit; fn is nil for a literal.
	node ast.Node
	body *ast.BlockStmt
	fn   *types.Func
	sig  *types.Signature

	// turn says that the function runs in a turn; handler, that it was given to the
	// engine, so that what it is a method of outlives the turn.
	turn, handler bool
	// generated says that no person wrote it.
	generated bool

	// own is what it does itself.
	own []seen
	// uses are the functions it calls or hands on.
	uses []use
	// passes are arguments that the called function may change.
	passes []pass
	// loops are its loops over maps.
	loops []*loop
	// aliases are local variables that only ever stand for one expression.
	aliases map[types.Object]ast.Expr

	// reach is the nearest deed of each rule in the functions it calls; changes are
	// the parameters whose referents it changes (-1: the receiver), by what tells
	// how; effect is what it asks for that takes effect in order, or "".
	reach   map[ruleName]deed
	changes map[int]string
	effect  string
}

// A span is where something stands.
type span struct{ from, to token.Pos }

// Pos and End make a span an analysis.Range.
func (s span) Pos() token.Pos { return s.from }

// End is where it ends.
func (s span) End() token.Pos { return s.to }

func spanOf(n ast.Node) span { return span{n.Pos(), n.End()} }

// seen is a deed with its place in this package.
type seen struct {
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
	handlers, handed := c.handedOver()
	for _, f := range c.Files {
		generated := ast.IsGenerated(f)
		inTurn := token.NoPos // the end of the turn around the present node
		ast.Inspect(f, func(n ast.Node) bool {
			u := &unit{node: n, generated: generated}
			switch n := n.(type) {
			case *ast.FuncDecl:
				fn, ok := c.TypesInfo.Defs[n.Name].(*types.Func)
				if !ok || n.Body == nil {
					return true
				}
				u.body, u.fn, u.sig, u.handler = n.Body, fn, fn.Signature(), handed[fn]
			case *ast.FuncLit:
				sig, ok := c.TypesInfo.TypeOf(n).(*types.Signature)
				if !ok || n.Pos() < inTurn || !handlers[n] && !takesTurn(sig) {
					return true
				}
				u.body, u.sig, u.handler = n.Body, sig, true
			default:
				return true
			}
			if c.addUnit(u); u.turn {
				inTurn = n.End()
			}
			return true
		})
	}
}

func (c *check) addUnit(u *unit) {
	u.turn = u.handler || takesTurn(u.sig)
	u.reach, u.changes = map[ruleName]deed{}, map[int]string{}
	c.units = append(c.units, u)
	if u.fn != nil {
		c.byFunc[u.fn] = u
	} else {
		c.literals[u.node] = true
	}
}

// handedOver finds what is given to the engine to be run in turns: literals and
// declared functions.
func (c *check) handedOver() (map[*ast.FuncLit]bool, map[*types.Func]bool) {
	literals, declared := map[*ast.FuncLit]bool{}, map[*types.Func]bool{}
	for _, f := range c.Files {
		ast.Inspect(f, func(n ast.Node) bool {
			call, ok := n.(*ast.CallExpr)
			if ok {
				c.addServiceHandlers(call, declared)
			}
			if !ok || !isActors(calleeOf(c.TypesInfo, call), "On", "Read", "Upgrade", "OnActivate", "OnPassivate") {
				return true
			}
			for _, arg := range call.Args {
				switch f := ast.Unparen(arg).(type) {
				case *ast.FuncLit:
					literals[f] = true
				default:
					if fn := functionNamed(c.TypesInfo, f); fn != nil {
						declared[fn] = true
					}
				}
			}
			return true
		})
	}
	return literals, declared
}

// functionNamed is the declared function or method that an expression names.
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

// calleeOf is the function that a call names, or nil: a nil function, not an object
// of a nil one.
func calleeOf(info *types.Info, call *ast.CallExpr) types.Object {
	if fn := functionNamed(info, call.Fun); fn != nil {
		return fn
	}
	return nil
}

// takesTurn reports whether a function is given a turn: as a parameter, or with the
// value it is a method of.
func takesTurn(sig *types.Signature) bool {
	if recv := sig.Recv(); recv != nil && carriesTurn(recv.Type()) {
		return true
	}
	for v := range sig.Params().Variables() {
		if carriesTurn(v.Type()) {
			return true
		}
	}
	return false
}

// isTurn reports whether a type is a turn's: Tx, View, Turn or Reader.
func isTurn(t types.Type) bool {
	named := namedOf(t)
	return named != nil && isActors(named.Obj(), "Tx", "View", "Turn", "Reader")
}

// carriesTurn reports whether values of the type are a turn's, or structs that hold
// one.
func carriesTurn(t types.Type) bool {
	if t == nil {
		return false
	}
	if isTurn(t) {
		return true
	}
	if p, ok := types.Unalias(t).(*types.Pointer); ok {
		t = p.Elem()
	}
	s, ok := t.Underlying().(*types.Struct)
	if !ok {
		return false
	}
	for f := range s.Fields() {
		if isTurn(f.Type()) {
			return true
		}
	}
	return false
}

// add notes a deed of the unit, unless its line is excused.
func (c *check) add(u *unit, at analysis.Range, r ruleName, what string) {
	for _, s := range u.own {
		if s.from == at.Pos() && s.rule == r {
			return
		}
	}
	if !c.allow.at(at.Pos()) {
		u.own = append(u.own, seen{span{at.Pos(), at.End()}, r, what})
	}
}

// where is a place for people: file and line.
func (c *check) where(pos token.Pos) string {
	p := c.Fset.Position(pos)
	return fmt.Sprintf("%s:%d", filepath.Base(p.Filename), p.Line)
}

func (c *check) inTest(pos token.Pos) bool {
	return strings.HasSuffix(c.Fset.Position(pos).Filename, "_test.go")
}
