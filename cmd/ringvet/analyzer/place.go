package analyzer

import (
	"go/ast"
	"go/token"
	"go/types"
	"strings"
)

// A storage says who owns a variable.
type storage int

const (
	// local variables belong to the turn. Unknown ones count as local.
	local storage = iota
	// global variables outlive turns: a package declares them, or a handler captures them.
	global
	// readOnly is the state of a query.
	readOnly
	// wrapped is the state in a function of actors.Around.
	wrapped
	// parameter is data that a parameter or the receiver refers to.
	parameter
)

// A place is what an expression refers to.
type place struct {
	storage storage
	// name is the name of the variable, for messages.
	name string
	// index is the index of a parameter; -1 is the receiver.
	index int
}

// aliasDepth limits the chain of aliases that is followed, so that a cycle ends.
const aliasDepth = 8

// changedBy returns the place that an assignment to an expression changes.
func (c *check) changedBy(u *unit, e ast.Expr) place { return c.placeOf(u, e, false, 0) }

// referredBy returns the place that a value gives access to.
func (c *check) referredBy(u *unit, e ast.Expr) place { return c.placeOf(u, e, true, 0) }

// placeOf follows an expression to the variable that contains it. through is set if the data is
// reached through a pointer, map or slice, so that a copy of the variable shares it.
func (c *check) placeOf(u *unit, e ast.Expr, through bool, depth int) place {
	for {
		switch x := ast.Unparen(e).(type) {
		case *ast.Ident:
			return c.placeOfVariable(u, x, through, depth)
		case *ast.SelectorExpr:
			if v, ok := c.TypesInfo.Uses[x.Sel].(*types.Var); ok && !v.IsField() {
				return place{storage: global, name: shownName(v)}
			}
			if x.Sel.Name == "State" {
				if p, ok := c.stateOf(x); ok {
					return p
				}
			}
			through = through || underlyingIs[*types.Pointer](c.TypesInfo.TypeOf(x.X))
			e = x.X
		case *ast.IndexExpr:
			through = through || !underlyingIs[*types.Array](c.TypesInfo.TypeOf(x.X))
			e = x.X
		case *ast.StarExpr:
			e, through = x.X, true
		case *ast.SliceExpr:
			e, through = x.X, true
		case *ast.TypeAssertExpr:
			e = x.X
		case *ast.UnaryExpr:
			if x.Op != token.AND {
				return place{}
			}
			e, through = x.X, true
		case *ast.CallExpr:
			// A getter returns a part of its message.
			sel, ok := ast.Unparen(x.Fun).(*ast.SelectorExpr)
			if !ok || len(x.Args) > 0 || !through || !strings.HasPrefix(sel.Sel.Name, "Get") {
				return place{}
			}
			e = sel.X
		default:
			return place{}
		}
	}
}

// stateOf returns the place of the State of a Tx, View or Call.
func (c *check) stateOf(x *ast.SelectorExpr) (place, bool) {
	named := namedOf(c.TypesInfo.TypeOf(x.X))
	switch {
	case named == nil:
		return place{}, false
	case isActors(named.Obj(), "View"):
		return place{storage: readOnly, name: types.ExprString(x)}, true
	case isActors(named.Obj(), "Call"):
		return place{storage: wrapped, name: types.ExprString(x)}, true
	case isActors(named.Obj(), "Tx"):
		return place{}, true
	}
	return place{}, false
}

func (c *check) placeOfVariable(u *unit, id *ast.Ident, through bool, depth int) place {
	v, ok := c.TypesInfo.ObjectOf(id).(*types.Var)
	if !ok || v.Pkg() == nil || id.Name == "_" {
		return place{}
	}
	if v.Parent() == v.Pkg().Scope() {
		return place{storage: global, name: v.Name()}
	}
	if i, is := indexOf(u.sig, v); is {
		switch {
		case i < 0 && u.handler && through:
			return place{storage: global, name: v.Name()}
		case through:
			return place{storage: parameter, name: v.Name(), index: i}
		}
		return place{}
	}
	if !encloses(u.node, v.Pos()) {
		return place{storage: global, name: v.Name()}
	}
	if e := u.aliases[v]; e != nil && through && depth < aliasDepth {
		return c.placeOf(u, e, true, depth+1)
	}
	return place{}
}

// indexOf returns the index of a parameter; -1 is the receiver.
func indexOf(sig *types.Signature, v *types.Var) (int, bool) {
	if sig.Recv() == v {
		return -1, true
	}
	for i := range sig.Params().Len() {
		if sig.Params().At(i) == v {
			return i, true
		}
	}
	return 0, false
}

// underlyingIs reports whether the underlying type of a type is a T. The type may be nil.
func underlyingIs[T types.Type](t types.Type) bool {
	if t == nil {
		return false
	}
	_, ok := t.Underlying().(T)
	return ok
}

// findAliases finds the local variables of a unit that are assigned exactly once.
func (c *check) findAliases(u *unit) {
	u.aliases = map[types.Object]ast.Expr{}
	set := func(target ast.Expr, value ast.Expr) {
		id, ok := ast.Unparen(target).(*ast.Ident)
		if !ok {
			return
		}
		v := c.TypesInfo.ObjectOf(id)
		if v == nil {
			return
		}
		if _, again := u.aliases[v]; again {
			value = nil
		}
		u.aliases[v] = value
	}
	ast.Inspect(u.body, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.AssignStmt:
			for i, target := range n.Lhs {
				switch {
				case len(n.Rhs) == len(n.Lhs), i == 0:
					set(target, n.Rhs[i])
				default:
					set(target, nil)
				}
			}
		case *ast.ValueSpec:
			for i, id := range n.Names {
				if i < len(n.Values) {
					set(id, n.Values[i])
				}
			}
		case *ast.RangeStmt:
			// An element is a part of its collection.
			if n.Key != nil {
				set(n.Key, nil)
			}
			if n.Value != nil {
				set(n.Value, n.X)
			}
		}
		return true
	})
}
