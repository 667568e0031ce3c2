package analyzer

import (
	"go/ast"
	"go/token"
	"go/types"
	"slices"
)

// contains reports whether a tree has a node of type N that matches. The tree may be nil.
func contains[N ast.Node](tree ast.Node, match func(N) bool) bool {
	if tree == nil {
		return false
	}
	for n := range ast.Preorder(tree) {
		if n, ok := n.(N); ok && match(n) {
			return true
		}
	}
	return false
}

// inspectOwn visits a tree, except for the function literals in it. parents are the nodes around
// a node, from the outermost one; they are valid during visit only.
func inspectOwn(tree ast.Node, visit func(n ast.Node, parents []ast.Node)) {
	ast.PreorderStack(tree, nil, func(n ast.Node, parents []ast.Node) bool {
		if _, lit := n.(*ast.FuncLit); lit {
			return false
		}
		visit(n, parents)
		return true
	})
}

// encloses reports whether a position is within a node.
func encloses(n ast.Node, pos token.Pos) bool { return n.Pos() <= pos && pos < n.End() }

// pathTo returns the nodes around a position, from the innermost one, without parentheses.
func pathTo(tree ast.Node, pos token.Pos) []ast.Node {
	var path []ast.Node
	ast.Inspect(tree, func(n ast.Node) bool {
		if n == nil || !encloses(n, pos) {
			return false
		}
		if _, paren := n.(*ast.ParenExpr); !paren {
			path = append(path, n)
		}
		return true
	})
	slices.Reverse(path)
	return path
}

// callAt returns the call whose function is named at a position, or nil.
func callAt(tree ast.Node, pos token.Pos) *ast.CallExpr {
	for _, n := range pathTo(tree, pos) {
		if call, ok := n.(*ast.CallExpr); ok {
			if encloses(call.Fun, pos) {
				return call
			}
			break
		}
	}
	return nil
}

// mentions reports whether a tree uses a variable that matches.
func (c *check) mentions(tree ast.Node, match func(*types.Var) bool) bool {
	return contains(tree, func(id *ast.Ident) bool {
		v, ok := c.TypesInfo.Uses[id].(*types.Var)
		return ok && !v.IsField() && match(v)
	})
}

// isError reports whether an expression has the type error.
func (c *check) isError(e ast.Expr) bool {
	return types.Identical(c.TypesInfo.TypeOf(e), types.Universe.Lookup("error").Type())
}

// handlesError reports whether the innermost if statement among parents has the form
// "if err != nil", and has the position in its body.
func (c *check) handlesError(parents []ast.Node, pos token.Pos) bool {
	for _, p := range slices.Backward(parents) {
		if stmt, ok := p.(*ast.IfStmt); ok {
			cond, ok := ast.Unparen(stmt.Cond).(*ast.BinaryExpr)
			return ok && cond.Op == token.NEQ && c.isError(cond.X) && encloses(stmt.Body, pos)
		}
	}
	return false
}

// leaves reports whether a branch statement ends the loop that is the first of its parents.
func leaves(branch *ast.BranchStmt, parents []ast.Node) bool {
	if branch.Label != nil {
		inner := slices.ContainsFunc(parents, func(p ast.Node) bool {
			labeled, ok := p.(*ast.LabeledStmt)
			return ok && labeled.Label.Name == branch.Label.Name
		})
		return !inner && branch.Tok != token.CONTINUE
	}
	return branch.Tok == token.BREAK && !slices.ContainsFunc(parents[1:], func(p ast.Node) bool {
		switch p.(type) {
		case *ast.ForStmt, *ast.RangeStmt, *ast.SwitchStmt, *ast.TypeSwitchStmt, *ast.SelectStmt:
			return true
		}
		return false
	})
}
