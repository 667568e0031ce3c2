package tidy

import (
	"fmt"
	"go/ast"
	"go/token"
	"go/types"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/ringmaster/ringmaster/internal/dev/testkit"
)

// handwritten reports whether the rules of style apply to a file. The samples of ringvet break rules on
// purpose, and state the expected findings on the same line.
func handwritten(s *testkit.File) bool {
	return s.Syntax != nil && !s.Generated() && !strings.HasPrefix(s.Path, "cmd/ringvet/analyzer/testdata/")
}

// headerProblems finds if and switch statements whose header does more than declare variables. Readers
// take the header for a condition, and miss an effect that outlasts the statement.
func headerProblems(s *testkit.File) []string {
	if !handwritten(s) {
		return nil
	}
	var problems []string
	ast.Inspect(s.Syntax, func(n ast.Node) bool {
		var first ast.Stmt
		switch n := n.(type) {
		case *ast.IfStmt:
			first = n.Init
		case *ast.SwitchStmt:
			first = n.Init
		case *ast.TypeSwitchStmt:
			first = n.Init
		}
		assignment, ok := first.(*ast.AssignStmt)
		if declares := ok && assignment.Tok == token.DEFINE; first != nil && !declares {
			problems = append(problems, fmt.Sprintf("%s:%d hides a statement in a header: give it its own line", s.Path, s.Line(n.Pos())))
		}
		return true
	})
	return problems
}

// precedenceProblems finds && inside || without parentheses. Readers must not have to recall which binds more tightly.
func precedenceProblems(s *testkit.File) []string {
	if !handwritten(s) {
		return nil
	}
	is := func(n ast.Node, op token.Token) bool {
		e, ok := n.(*ast.BinaryExpr)
		return ok && e.Op == op
	}
	var problems []string
	ast.Inspect(s.Syntax, func(n ast.Node) bool {
		if e, ok := n.(*ast.BinaryExpr); ok && e.Op == token.LOR && (is(e.X, token.LAND) || is(e.Y, token.LAND)) {
			problems = append(problems, fmt.Sprintf("%s:%d has && inside ||: add parentheses", s.Path, s.Line(e.OpPos)))
		}
		return true
	})
	return problems
}

// valuesMax is the number of values that a reader can match with their names without counting.
const valuesMax = 3

// assignmentProblems finds assignments and declarations with too many values, or with a call among several. Such a call hides
// an effect among the others, and Go does not say whether the line reads a variable before or after it.
func assignmentProblems(s *testkit.File) []string {
	if !handwritten(s) {
		return nil
	}
	var problems []string
	ast.Inspect(s.Syntax, func(n ast.Node) bool {
		var values []ast.Expr
		switch n := n.(type) {
		case *ast.AssignStmt:
			values = n.Rhs
		case *ast.ValueSpec:
			values = n.Values
		}
		if len(values) > valuesMax {
			problems = append(problems, fmt.Sprintf("%s:%d assigns more than %d values: split it", s.Path, s.Line(n.Pos()), valuesMax))
		}
		if len(values) > 1 && slices.ContainsFunc(values, hasCall) {
			problems = append(problems, fmt.Sprintf("%s:%d has a call among several values: give it its own line", s.Path, s.Line(n.Pos())))
		}
		return true
	})
	return problems
}

// hasCall reports whether evaluating an expression calls something.
func hasCall(e ast.Expr) (found bool) {
	ast.Inspect(e, func(n ast.Node) bool {
		if call, ok := n.(*ast.CallExpr); ok && !onlyComputes(call.Fun) {
			found = true
		}
		_, isFunction := n.(*ast.FuncLit)
		return !isFunction
	})
	return found
}

// onlyComputes accepts len, cap, min, max, and the conversions that can be told from calls without knowing the types.
func onlyComputes(fun ast.Expr) bool {
	switch fun := ast.Unparen(fun).(type) {
	case *ast.Ident:
		_, isType := types.Universe.Lookup(fun.Name).(*types.TypeName)
		return isType || slices.Contains([]string{"len", "cap", "min", "max"}, fun.Name)
	case *ast.SelectorExpr:
		return types.ExprString(fun) == "time.Duration"
	case *ast.ArrayType, *ast.MapType, *ast.ChanType, *ast.FuncType, *ast.InterfaceType, *ast.StarExpr:
		return true
	}
	return false
}

// In the code that decides what is stored, a condition with more than termsMax terms needs a name or a reason.
const termsMax = 3

var decidingCode = []string{"actors/replica/internal/master/", "actors/replica/internal/apply/", "cmd/internal/operatecmd/actor_undo_plan"}

// conditionProblems finds long conditions without a name or a reason. A variable, a field, or the function that returns the
// condition gives it a name. A reason is a comment on its lines, or on the line above or below.
func conditionProblems(s *testkit.File) []string {
	decides := slices.ContainsFunc(decidingCode, func(prefix string) bool { return strings.HasPrefix(s.Path, prefix) })
	if !decides || !handwritten(s) || s.Test() {
		return nil
	}
	var problems []string
	var named []ast.Expr
	ast.Inspect(s.Syntax, func(n ast.Node) bool {
		named = append(named, namedBy(n)...)
		e, ok := n.(ast.Expr)
		if !ok || countTerms(e) <= termsMax {
			return true
		}
		hasReason := slices.ContainsFunc(s.Syntax.Comments, func(c *ast.CommentGroup) bool {
			return s.Line(c.End()) >= s.Line(e.Pos())-1 && s.Line(c.Pos()) <= s.Line(e.End())+1
		})
		if !hasReason && !slices.Contains(named, e) {
			problems = append(problems, fmt.Sprintf("%s:%d has a long condition: name it, or give its reason", s.Path, s.Line(e.Pos())))
		}
		return false
	})
	return problems
}

// namedBy returns the expressions to which a node gives a name.
func namedBy(n ast.Node) []ast.Expr {
	switch n := n.(type) {
	case *ast.AssignStmt:
		return n.Rhs
	case *ast.KeyValueExpr:
		return []ast.Expr{n.Value}
	case *ast.FuncDecl:
		for _, statement := range n.Body.List {
			if last, ok := statement.(*ast.ReturnStmt); ok {
				return last.Results
			}
		}
	}
	return nil
}

// countTerms counts the operands that && and || join, at any depth.
func countTerms(e ast.Expr) int {
	switch e := ast.Unparen(e).(type) {
	case *ast.UnaryExpr:
		return countTerms(e.X)
	case *ast.BinaryExpr:
		if e.Op == token.LAND || e.Op == token.LOR {
			return countTerms(e.X) + countTerms(e.Y)
		}
	}
	return 1
}

// lineProblems finds long lines. It skips raw strings of several lines, because a line break would change them.
func lineProblems(s *testkit.File) []string {
	if !handwritten(s) {
		return nil
	}
	inString := map[int]bool{}
	ast.Inspect(s.Syntax, func(n ast.Node) bool {
		if literal, ok := n.(*ast.BasicLit); ok && strings.Contains(literal.Value, "\n") {
			for line := s.Line(literal.Pos()); line <= s.Line(literal.End()); line++ {
				inString[line] = true
			}
		}
		return true
	})
	var problems []string
	for i, line := range strings.Split(s.Text, "\n") {
		columns := utf8.RuneCountInString(line) + (tabColumns-1)*strings.Count(line, "\t")
		if columns > lineColumnsMax && !inString[i+1] {
			problems = append(problems, fmt.Sprintf("%s:%d has %d columns, the limit is %d", s.Path, i+1, columns, lineColumnsMax))
		}
	}
	return problems
}
