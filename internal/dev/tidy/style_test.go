package tidy

import (
	"fmt"
	"go/ast"
	"go/token"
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
