package analyzer

import (
	"go/ast"
	"go/types"
	"slices"
)

// examineForwards checks that a unit returns the results of its forwards. A helper that forwards may also fail or answer by
// itself, so its caller may examine the results, and must only keep the reply.
func (c *check) examineForwards(u *unit) {
	ast.PreorderStack(u.body, nil, func(n ast.Node, parents []ast.Node) bool {
		call, ok := n.(*ast.CallExpr)
		if !ok {
			return !c.literals[n] // those literals are analyzed separately
		}
		switch user := userOf(parents); {
		case isActors(calleeOf(c.TypesInfo, call), "Command.Forward"):
			if _, returned := user.(*ast.ReturnStmt); !returned {
				c.add(u, call.Fun, forwarding, "a Command.Forward whose results are not returned")
			}
		case dropsFirstResult(user) && c.forwards(u, call):
			c.add(u, call.Fun, forwarding, "dropping the reply that "+helperName(call)+" gets from Command.Forward")
		}
		return true
	})
}

// userOf returns the innermost of an expression's parents, without parentheses.
func userOf(parents []ast.Node) ast.Node {
	for _, p := range slices.Backward(parents) {
		if _, paren := p.(*ast.ParenExpr); !paren {
			return p
		}
	}
	return nil
}

// dropsFirstResult reports whether the user of a call with several results discards the first.
func dropsFirstResult(user ast.Node) bool {
	switch user := user.(type) {
	case *ast.ExprStmt, *ast.DeferStmt:
		return true
	case *ast.AssignStmt:
		return types.ExprString(user.Lhs[0]) == "_"
	case *ast.ValueSpec:
		return user.Names[0].Name == "_"
	}
	return false
}

func helperName(call *ast.CallExpr) string {
	if _, lit := ast.Unparen(call.Fun).(*ast.FuncLit); lit {
		return "a function literal"
	}
	return types.ExprString(call.Fun)
}

// forwards reports whether a call may have the results of a Forward.
func (c *check) forwards(u *unit, call *ast.CallExpr) bool {
	fn := functionNamed(c.TypesInfo, call.Fun)
	switch lit := c.literalOf(u, call.Fun); {
	case lit != nil:
		return c.returnsForward(u, lit.Body)
	case fn == nil:
		return false
	case isActors(fn, "Command.Forward"):
		return true
	case c.byFunc[fn] != nil:
		return c.returnsForward(c.byFunc[fn], c.byFunc[fn].body)
	}
	sum := c.summaryOf(fn)
	return sum != nil && sum.Forwards
}

// returnsForward reports whether a unit, or a literal in it, may return the results of a Forward.
func (c *check) returnsForward(u *unit, body *ast.BlockStmt) bool {
	found, known := c.forwarders[body]
	if known {
		return found
	}
	c.forwarders[body] = false // ends a recursion
	inspectOwn(body, func(n ast.Node, _ []ast.Node) {
		if r, ok := n.(*ast.ReturnStmt); ok && len(r.Results) == 1 && !found {
			call, isCall := ast.Unparen(r.Results[0]).(*ast.CallExpr)
			found = isCall && c.forwards(u, call)
		}
	})
	c.forwarders[body] = found
	return found
}
