package analyzer

import (
	"go/ast"
	"go/token"
	"go/types"
	"slices"
	"strings"
)

// A loop ranges over a map, so the order of its iterations differs between runs.
type loop struct {
	span
	stmt *ast.RangeStmt
	// key is the variable that holds the map's key, or nil.
	key types.Object
	// uses are the functions that its body mentions.
	uses []*types.Func
	// effect describes an order-dependent effect in its body, or is empty.
	effect string
}

// ranges checks a range loop and reports whether its children still have to be visited.
func (w *walker) ranges(n *ast.RangeStmt) bool {
	if n.Tok == token.ASSIGN {
		for _, target := range []ast.Expr{n.Key, n.Value} {
			if target != nil {
				w.assigned(n, target, nil)
			}
		}
	}
	t := w.TypesInfo.TypeOf(n.X)
	if t == nil {
		return true
	}
	if underlyingIs[*types.Chan](t) {
		w.add(w.unit, n.X, waiting, "a range over a channel")
	}
	if !w.unordered(n.X, t) {
		return true
	}
	l := &loop{span: span{n.Pos(), n.Body.Lbrace}, stmt: n}
	if id, ok := n.Key.(*ast.Ident); ok {
		l.key = w.TypesInfo.ObjectOf(id)
	}
	l.effect = w.appends(n)
	w.unit.loops = append(w.unit.loops, l)
	w.in(n.X)
	w.around = append(w.around, l)
	w.in(n.Body)
	w.around = w.around[:len(w.around)-1]
	return false
}

// unordered reports whether an expression is a map or an iterator over one.
func (w *walker) unordered(e ast.Expr, t types.Type) bool {
	if underlyingIs[*types.Map](t) {
		return true
	}
	call, ok := ast.Unparen(e).(*ast.CallExpr)
	return ok && listsMap(functionNamed(w.TypesInfo, call.Fun))
}

// listsMap reports whether a function returns the entries of a map in the map's order. fn may be nil.
func listsMap(fn *types.Func) bool {
	listing := []string{"maps.All", "maps.Keys", "maps.Values", "reflect.Value.MapKeys", "reflect.Value.MapRange", "sync.Map.Range"}
	return fn != nil && slices.Contains(listing, strings.TrimPrefix(fullName(fn), "golang.org/x/exp/"))
}

// appends describes an append in the loop to a field of a message, unless the field is sorted
// after the loop.
func (w *walker) appends(n *ast.RangeStmt) string {
	found := ""
	ast.Inspect(n.Body, func(m ast.Node) bool {
		a, ok := m.(*ast.AssignStmt)
		if !ok || len(a.Lhs) != len(a.Rhs) {
			return true
		}
		for i, value := range a.Rhs {
			call, ok := ast.Unparen(value).(*ast.CallExpr)
			if !ok {
				continue
			}
			sel, isField := ast.Unparen(a.Lhs[i]).(*ast.SelectorExpr)
			b, _ := w.builtin(call)
			if b == "append" && isField && isMessage(w.TypesInfo.TypeOf(sel.X)) &&
				!within(n, sel.X, w.TypesInfo) && !w.sortedAfter(w.unit, n, sel) {
				found = "that appends to " + types.ExprString(sel)
			}
		}
		return true
	})
	return found
}

// isMessage reports whether a type is a protobuf message.
func isMessage(t types.Type) bool {
	if t == nil {
		return false
	}
	obj, _, _ := types.LookupFieldOrMethod(t, true, nil, "ProtoReflect")
	_, ok := obj.(*types.Func)
	return ok
}

// within reports whether an expression starts with a variable that the loop declares.
func within(n *ast.RangeStmt, e ast.Expr, info *types.Info) bool {
	for {
		switch x := ast.Unparen(e).(type) {
		case *ast.SelectorExpr:
			e = x.X
		case *ast.IndexExpr:
			e = x.X
		case *ast.Ident:
			v := info.ObjectOf(x)
			return v != nil && encloses(n, v.Pos())
		default:
			return false
		}
	}
}

// sortedAfter reports whether the target is sorted after a node.
func (c *check) sortedAfter(u *unit, n ast.Node, target ast.Expr) bool {
	want := plain(target)
	return contains(u.body, func(call *ast.CallExpr) bool {
		if call.Pos() < n.End() || len(call.Args) == 0 || !sorts(functionNamed(c.TypesInfo, call.Fun)) {
			return false
		}
		// The argument may wrap the target, as in sort.Sort(byName(target)).
		return contains(call.Args[0], func(e ast.Expr) bool { return plain(e) == want })
	})
}

// sorts reports whether a function sorts its first argument, or a copy of it. fn may be nil.
func sorts(fn *types.Func) bool {
	return fn != nil && (strings.HasPrefix(fullName(fn), "sort.") || strings.HasPrefix(fullName(fn), "slices.Sort"))
}

// plain formats an expression with a field in place of its getter.
func plain(e ast.Expr) string {
	s := types.ExprString(e)
	if strings.HasSuffix(s, "()") {
		if at := strings.LastIndex(s, ".Get"); at >= 0 {
			return s[:at+1] + s[at+len(".Get"):len(s)-2]
		}
	}
	return s
}

// put checks a write to a bucket in a loop over a map. The order matters only if iterations can
// write the same entry.
func (w *walker) put(n *ast.CallExpr, fn *types.Func) {
	if !isActors(fn, "Bucket.Put") || len(n.Args) < 2 {
		return
	}
	for _, l := range w.around {
		own := l.key != nil && contains(n.Args[1], func(id *ast.Ident) bool { return w.TypesInfo.Uses[id] == l.key })
		if !own && l.effect == "" {
			l.effect = "that calls Bucket.Put with a key that is not the map's"
		}
	}
}
