package analyzer

import (
	"go/ast"
	"go/constant"
	"go/token"
	"go/types"
)

// examineReplay checks the rules that only workflows have. It needs the aliases of all units.
func (c *check) examineReplay(u *unit) {
	if u.scope == inTurns || u.generated {
		return
	}
	c.checkMapOrder(u)
	if u.scope != inWorkflows {
		return
	}
	c.examineFunction(u, u.body)
	for n := range ast.Preorder(u.body) {
		if lit, ok := n.(*ast.FuncLit); ok {
			c.examineFunction(u, lit.Body)
		}
	}
}

// examineFunction checks the body of a workflow's function, without the literals in it.
func (c *check) examineFunction(u *unit, body *ast.BlockStmt) {
	c.checkNames(u, body)
	inspectOwn(body, func(n ast.Node, _ []ast.Node) {
		switch n := n.(type) {
		case *ast.DeferStmt:
			if c.flowOfBody(u, body).Waits != "" {
				c.checkDefer(u, n)
			}
		case *ast.ForStmt:
			if c.isEndless(n) && c.flowIn(u, n.Body).Waits != "" {
				c.add(u, span{n.Pos(), n.Body.Lbrace}, endless, "an endless loop with steps")
			}
		case *ast.ExprStmt:
			c.checkIgnored(u, n.X)
		case *ast.AssignStmt:
			last, ok := n.Lhs[len(n.Lhs)-1].(*ast.Ident)
			if call, isCall := ast.Unparen(n.Rhs[0]).(*ast.CallExpr); ok && last.Name == "_" && isCall &&
				isWorkflow(calleeOf(c.TypesInfo, call), "Workflow.Continue") {
				c.checkIgnored(u, call)
			}
		case *ast.CallExpr:
			c.checkWrapper(u, n)
			c.checkTimeout(u, n)
		}
	})
}

// checkDefer reports a defer in a function that waits. recover has an effect only there.
func (c *check) checkDefer(u *unit, n *ast.DeferStmt) {
	var deferred ast.Node = n.Call
	if lit := c.literalOf(u, n.Call.Fun); lit != nil {
		deferred = lit
	} else if callee := c.byFunc[functionNamed(c.TypesInfo, n.Call.Fun)]; callee != nil {
		deferred = callee.body
	}
	recovers := contains(deferred, func(call *ast.CallExpr) bool {
		name, _ := c.builtin(call)
		return name == "recover"
	})
	if recovers {
		c.add(u, n, recovering, "a deferred recover")
	} else {
		c.add(u, n, deferring, "a defer")
	}
}

// checkWrapper reports a call that passes a waiting closure to a function with a defer.
func (c *check) checkWrapper(u *unit, call *ast.CallExpr) {
	at := c.flowOfCall(u, call).Defers
	if at == "" {
		return
	}
	for _, arg := range call.Args {
		if lit := c.literalOf(u, arg); lit != nil && c.flowOfBody(u, lit.Body).Waits != "" {
			c.add(u, call.Fun, deferring, "a defer of "+types.ExprString(call.Fun)+" ("+at+") around steps")
		}
	}
}

// isEndless reports whether only an error can end a loop.
func (c *check) isEndless(loop *ast.ForStmt) bool {
	if loop.Cond != nil {
		if v := c.TypesInfo.Types[loop.Cond].Value; v == nil || !constant.BoolVal(v) {
			return false
		}
	}
	ends := false
	inspectOwn(loop, func(n ast.Node, parents []ast.Node) {
		switch n := n.(type) {
		case *ast.ReturnStmt:
			ends = ends || !c.passesErrorOn(n, parents)
		case *ast.BranchStmt:
			ends = ends || n.Tok == token.GOTO || leaves(n, parents)
		}
	})
	return !ends
}

// passesErrorOn reports whether a return statement follows "if err != nil" and returns an error.
func (c *check) passesErrorOn(ret *ast.ReturnStmt, parents []ast.Node) bool {
	return c.handlesError(parents, ret.Pos()) && (len(ret.Results) == 0 || c.isError(ret.Results[len(ret.Results)-1]))
}

// checkIgnored checks an expression whose results are dropped. Tasks, calls and children have an
// effect without a wait, so their futures may be.
func (c *check) checkIgnored(u *unit, e ast.Expr) {
	call, ok := ast.Unparen(e).(*ast.CallExpr)
	if !ok {
		return
	}
	what := "an ignored future of " + types.ExprString(call.Fun)
	switch fn := calleeOf(c.TypesInfo, call); {
	case isWorkflow(fn, "Run.Timer"):
		c.add(u, call, ignoredTimer, what)
	case isWorkflow(fn, "Signal.Next"):
		c.add(u, call, ignoredSignal, what)
	case isWorkflow(fn, "Query"):
		c.add(u, call, ignoredQuery, what)
	case isWorkflow(fn, "Workflow.Continue"):
		c.add(u, call, lostContinue, "an ignored result of "+types.ExprString(call.Fun))
	}
}
