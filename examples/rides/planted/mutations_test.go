package planted

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"strings"
)

// handlerFiles have the handlers and the workflow of the example.
var handlerFiles = []string{
	"hailing/city.go", "hailing/driver.go", "hailing/payment.go", "hailing/ride.go", "hailing/rider.go", "hailing/trip.go",
}

var opposites = map[token.Token]token.Token{
	token.EQL: token.NEQ, token.NEQ: token.EQL, token.LSS: token.GEQ, token.GEQ: token.LSS, token.GTR: token.LEQ, token.LEQ: token.GTR,
	token.LAND: token.LOR, token.LOR: token.LAND, token.ADD: token.SUB, token.SUB: token.ADD, token.MUL: token.QUO, token.QUO: token.MUL,
	token.ADD_ASSIGN: token.SUB_ASSIGN, token.SUB_ASSIGN: token.ADD_ASSIGN,
}

// A mutation is a mechanical change of one file. The result may not compile.
type mutation struct{ name, file, source string }

// mutationsOf reverses each operator of a file's functions, drops each statement, and changes each integer.
func mutationsOf(file, source string) (list []mutation) {
	files := token.NewFileSet()
	replace := func(start, end token.Pos, text string) {
		from := files.Position(start)
		to := files.Position(end)
		old, _, _ := strings.Cut(source[from.Offset:to.Offset], "\n")
		list = append(list, mutation{
			name: fmt.Sprintf("%s: %q -> %q", from, old, text), file: file, source: source[:from.Offset] + text + source[to.Offset:],
		})
	}
	reverse := func(at token.Pos, operator token.Token) {
		if opposite, found := opposites[operator]; found {
			replace(at, at+token.Pos(len(operator.String())), opposite.String())
		}
	}
	ast.Inspect(must(parser.ParseFile(files, file, source, 0)), func(node ast.Node) bool {
		switch n := node.(type) {
		case *ast.GenDecl:
			return false
		case *ast.BinaryExpr:
			reverse(n.OpPos, n.Op)
		case *ast.AssignStmt:
			if n.Tok != token.DEFINE {
				reverse(n.TokPos, n.Tok)
				replace(n.Pos(), n.End(), "")
			}
		case *ast.ExprStmt, *ast.IfStmt:
			replace(n.Pos(), n.End(), "")
		case *ast.BasicLit:
			if n.Kind == token.INT {
				replace(n.Pos(), n.End(), "("+n.Value+" + 1)")
			}
		}
		return true
	})
	return list
}
