package tidy

import (
	"fmt"
	"go/ast"
	"go/token"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"github.com/ringmaster/ringmaster/internal/dev/testkit"
)

var (
	// errorTextName matches the fields, methods and variables that hold the text of an error.
	errorTextName = regexp.MustCompile(`^(Error|(Get)?(Message|Reason)|message|reason)$`)
	textSearch    = regexp.MustCompile(`^strings\.(Contains|HasPrefix|HasSuffix|Cut|CutPrefix|CutSuffix|Index|LastIndex|EqualFold)$`)
	regexpSearch  = regexp.MustCompile(`^(MatchString|Find(All)?String(Submatch)?(Index)?)$`)
)

// errorTextProblems finds code that looks for words in the text of an error. Rewording the error would silently change
// what that code does.
func errorTextProblems(s *testkit.File) []string {
	if !product(s) {
		return nil
	}
	var problems []string
	for _, declaration := range s.Syntax.Decls {
		texts := errorTexts{}
		ast.Inspect(declaration, func(n ast.Node) bool {
			if texts.searchedBy(s, n) {
				problems = append(problems, fmt.Sprintf(
					"%s:%d depends on the text of an error: use its code or errors.Is; for released texts, see internal/errtext",
					s.Path, s.Line(n.Pos())))
			}
			return true
		})
	}
	return problems
}

// errorTexts holds the variables of a function that were assigned the text of an error.
type errorTexts map[string]bool

func (texts errorTexts) has(e ast.Expr) bool {
	if call, ok := e.(*ast.CallExpr); ok && len(call.Args) > 0 {
		return slices.Contains([]string{"ToLower", "TrimSpace", "ReplaceAll"}, nameOf(call)) && texts.has(call.Args[0])
	}
	id, isVariable := e.(*ast.Ident)
	return errorTextName.MatchString(nameOf(e)) || (isVariable && texts[id.Name])
}

// searchedBy reports whether a node looks for words in the text of an error. It also records assignments.
func (texts errorTexts) searchedBy(s *testkit.File, n ast.Node) bool {
	switch n := n.(type) {
	case *ast.AssignStmt:
		for i, value := range n.Rhs {
			if id, ok := n.Lhs[i].(*ast.Ident); ok && texts.has(value) {
				texts[id.Name] = true
			}
		}
	case *ast.BinaryExpr:
		compares := n.Op == token.EQL || n.Op == token.NEQ
		return compares && ((texts.has(n.X) && hasWords(n.Y)) || (texts.has(n.Y) && hasWords(n.X)))
	case *ast.SwitchStmt:
		return texts.has(n.Tag) && slices.ContainsFunc(n.Body.List, func(clause ast.Stmt) bool {
			return slices.ContainsFunc(clause.(*ast.CaseClause).List, hasWords)
		})
	case *ast.CallExpr:
		sel, ok := n.Fun.(*ast.SelectorExpr)
		if !ok || len(n.Args) == 0 || !texts.has(n.Args[0]) {
			return false
		}
		if textSearch.MatchString(qualified(s, sel)) {
			_, isLiteral := n.Args[1].(*ast.BasicLit)
			return !isLiteral || hasWords(n.Args[1])
		}
		return regexpSearch.MatchString(sel.Sel.Name)
	}
	return false
}

// hasWords reports whether an expression is a string literal with letters.
func hasWords(e ast.Expr) bool {
	literal, ok := e.(*ast.BasicLit)
	if !ok || literal.Kind != token.STRING {
		return false
	}
	text, _ := strconv.Unquote(literal.Value)
	return strings.ContainsFunc(text, unicode.IsLetter)
}
