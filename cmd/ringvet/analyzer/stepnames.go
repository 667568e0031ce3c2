package analyzer

import (
	"fmt"
	"go/ast"
	"go/token"
	"go/types"
	"slices"

	"golang.org/x/tools/go/cfg"
)

// A site is a call that starts a step with a constant name, itself or through its callee.
type site struct {
	call *ast.CallExpr
	name string
	// parents are the nodes around the call, from the function's body.
	parents []ast.Node
}

// sitesIn returns the sites of a function in source order, without the sites in its function literals.
func (c *check) sitesIn(u *unit, body *ast.BlockStmt) []site {
	var sites []site
	inspectOwn(body, func(n ast.Node, parents []ast.Node) {
		if call, ok := n.(*ast.CallExpr); ok {
			for _, name := range c.flowOfCall(u, call).Names {
				sites = append(sites, site{call, name, slices.Clone(parents)})
			}
		}
	})
	return sites
}

// branches returns the bodies of the conditions and loops around a site, from the outermost one.
func (s site) branches() []ast.Node {
	var found []ast.Node
	for i, p := range s.parents {
		switch p := p.(type) {
		case *ast.CaseClause, *ast.CommClause:
			found = append(found, p)
		case *ast.BlockStmt:
			if i > 0 && isBranching(s.parents[i-1]) {
				found = append(found, p)
			}
		case *ast.IfStmt:
			if next, ok := p.Else.(*ast.IfStmt); ok && encloses(next, s.call.Pos()) {
				found = append(found, next)
			}
		}
	}
	return found
}

func isBranching(n ast.Node) bool {
	switch n.(type) {
	case *ast.IfStmt, *ast.ForStmt, *ast.RangeStmt:
		return true
	}
	return false
}

// certainNames returns the constant names of the steps that a function starts unless it fails.
func (c *check) certainNames(u *unit, body *ast.BlockStmt) []string {
	firstReturn := body.End()
	inspectOwn(body, func(n ast.Node, parents []ast.Node) {
		if ret, ok := n.(*ast.ReturnStmt); ok && !c.passesErrorOn(ret, parents) {
			firstReturn = min(firstReturn, ret.End())
		}
	})
	var names []string
	for _, s := range c.sitesIn(u, body) {
		if s.call.Pos() < firstReturn && len(s.branches()) == 0 && !slices.Contains(names, s.name) {
			names = append(names, s.name)
		}
	}
	return names
}

// checkNames reports the constant step names that a function can use twice.
func (c *check) checkNames(u *unit, body *ast.BlockStmt) {
	sites := c.sitesIn(u, body)
	if len(sites) == 0 {
		return
	}
	graph := cfg.New(body, func(call *ast.CallExpr) bool {
		name, _ := c.builtin(call)
		return name != "panic"
	})
	for i, s := range sites {
		from := blockOf(graph, s.call)
		if from == nil {
			continue
		}
		later := successors(from)
		if later[from] {
			if !c.runsOnce(s) {
				c.add(u, s.call, nameInLoop, fmt.Sprintf("the constant step name %q in a loop", s.name))
			}
			continue
		}
		for _, next := range sites[i+1:] {
			if to := blockOf(graph, next.call); next.name == s.name && (to == from || later[to]) && !mayExclude(s, next) {
				c.add(u, next.call, nameTwice, fmt.Sprintf("a second step named %q (the first is at %s)", s.name, c.where(s.call.Pos())))
			}
		}
	}
}

// blockOf returns the block with a call, or nil if the call is unreachable.
func blockOf(graph *cfg.CFG, call *ast.CallExpr) *cfg.Block {
	for _, b := range graph.Blocks {
		if b.Live && slices.ContainsFunc(b.Nodes, func(n ast.Node) bool { return encloses(n, call.Pos()) }) {
			return b
		}
	}
	return nil
}

// successors returns the blocks that can run after a block.
func successors(from *cfg.Block) map[*cfg.Block]bool {
	seen := map[*cfg.Block]bool{}
	for queue := slices.Clone(from.Succs); len(queue) > 0; queue = queue[1:] {
		if b := queue[0]; !seen[b] {
			seen[b] = true
			queue = append(queue, b.Succs...)
		}
	}
	return seen
}

// mayExclude reports whether each of two sites depends on a condition that the other does not. The
// conditions may be opposites.
func mayExclude(a, b site) bool {
	own := func(s, other site) bool {
		return slices.ContainsFunc(s.branches(), func(n ast.Node) bool { return !encloses(n, other.call.Pos()) })
	}
	return own(a, b) && own(b, a)
}

// runsOnce reports whether a site in a loop seems to be limited to one iteration: by a comparison
// with the loop's index, or by a flag that it sets.
func (c *check) runsOnce(s site) bool {
	at := slices.IndexFunc(s.parents, func(n ast.Node) bool {
		_, isIf := n.(*ast.IfStmt)
		return isBranching(n) && !isIf
	})
	if at < 0 {
		return false // a loop made of goto
	}
	flags := c.flagsSetBy(s)
	isFlag := func(e ast.Expr) bool { return slices.Contains(flags, types.ExprString(e)) }
	guarded := contains(s.parents[at], func(n ast.Stmt) bool {
		switch n := n.(type) {
		case *ast.IfStmt:
			return n.Cond.End() <= s.call.Pos() && contains(n.Cond, isFlag)
		case *ast.ForStmt:
			return contains(n.Cond, isFlag)
		case *ast.SwitchStmt:
			return contains(n.Tag, isFlag)
		}
		return false
	})
	return guarded || c.selectedByIndex(s, s.parents[at])
}

// flagsSetBy returns the variables and fields that get a constant or a future in the block of a site.
func (c *check) flagsSetBy(s site) []string {
	var list []ast.Stmt
	for _, p := range s.parents {
		switch p := p.(type) {
		case *ast.BlockStmt:
			list = p.List
		case *ast.CaseClause:
			list = p.Body
		}
	}
	var flags []string
	for _, stmt := range list {
		a, ok := stmt.(*ast.AssignStmt)
		if !ok || a.Tok != token.ASSIGN || len(a.Lhs) != len(a.Rhs) {
			continue
		}
		for i, value := range a.Rhs {
			if c.TypesInfo.Types[value].Value != nil || (ast.Unparen(value) == s.call && carriesRun(c.TypesInfo.TypeOf(value))) {
				flags = append(flags, types.ExprString(a.Lhs[i]))
			}
		}
	}
	return flags
}

// selectedByIndex reports whether a site is in a branch for one value of a loop's index or key.
func (c *check) selectedByIndex(s site, loop ast.Node) bool {
	isIndex := func(e ast.Expr) bool {
		id, ok := ast.Unparen(e).(*ast.Ident)
		if !ok || c.TypesInfo.Uses[id] == nil {
			return false
		}
		var declaration ast.Node
		switch loop := loop.(type) {
		case *ast.ForStmt:
			declaration = loop.Init
		case *ast.RangeStmt:
			declaration = loop.Key
		}
		return declaration != nil && encloses(declaration, c.TypesInfo.Uses[id].Pos())
	}
	return slices.ContainsFunc(s.parents, func(p ast.Node) bool {
		switch p := p.(type) {
		case *ast.IfStmt:
			return encloses(p.Body, s.call.Pos()) && contains(p.Cond, func(e *ast.BinaryExpr) bool {
				return e.Op == token.EQL && (isIndex(e.X) || isIndex(e.Y))
			})
		case *ast.SwitchStmt:
			return p.Tag != nil && isIndex(p.Tag)
		}
		return false
	})
}
