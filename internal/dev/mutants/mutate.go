package main

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"os"
	"regexp"
	"strings"
)

type mutant struct {
	id, line               int
	file, function, change string
	// repeat counts the earlier mutants of the function that make the same change.
	repeat int
}

// key identifies a mutant even after its line has moved.
func (m mutant) key() string {
	return fmt.Sprintf("%s %s %s #%d", m.file, m.function, m.change, m.repeat)
}

// A mutatedFile wraps parts of a file in switches. All lines keep their numbers.
type mutatedFile struct {
	positions                     *token.File
	source, packageName, function string
	firstID                       int
	mutants                       []mutant
	// opening and closing have the text to insert, by offset.
	opening, closing map[int]string
	conditions       map[ast.Expr]bool
}

// exempt matches the calls that stay. Hooks of the simulator are not behavior, a missing lock is for the race detector to find, and a
// function may not compile without its panic.
var exempt = regexp.MustCompile(`^panic$|\.(Reached(If)?|(env|node)\.At|Here|Fails|[pP]lanted|R?Lock|R?Unlock)$`)

func mutateFile(name string, firstID int) (*mutatedFile, error) {
	source, err := os.ReadFile(name)
	if err != nil {
		return nil, err
	}
	files := token.NewFileSet()
	syntax, err := parser.ParseFile(files, name, source, parser.SkipObjectResolution)
	if err != nil {
		return nil, err
	}
	f := &mutatedFile{
		positions: files.File(syntax.Pos()), source: string(source), packageName: syntax.Name.Name, firstID: firstID,
		opening: map[int]string{}, closing: map[int]string{}, conditions: map[ast.Expr]bool{},
	}
	for _, declaration := range syntax.Decls {
		if function, ok := declaration.(*ast.FuncDecl); ok && function.Body != nil {
			f.function = function.Name.Name
			ast.Inspect(function.Body, f.visit)
		}
	}
	return f, nil
}

func (f *mutatedFile) visit(node ast.Node) bool {
	switch n := node.(type) {
	case *ast.GenDecl:
		return n.Tok == token.VAR
	case *ast.BlockStmt:
		f.drop(n.List)
	case *ast.CaseClause:
		f.drop(n.Body)
	case *ast.CommClause:
		f.drop(n.Body)
	case *ast.IfStmt:
		onlyHook := len(n.Body.List) == 1 && f.isExempt(n.Body.List[0])
		if n.Else == nil && (onlyHook || f.needsHook(n.Cond)) {
			return false
		}
		f.fix(n.Cond, true, false)
	case *ast.ForStmt:
		// Any test notices an endless loop, but only at its time limit.
		f.fix(n.Cond, false)
	case *ast.SwitchStmt:
		if n.Tag != nil {
			break
		}
		for _, clause := range n.Body.List {
			for _, condition := range clause.(*ast.CaseClause).List {
				f.fix(condition, true, false)
			}
		}
	case *ast.BinaryExpr:
		if n.Op.Precedence() <= token.EQL.Precedence() {
			f.fix(n, true, false)
		}
	}
	return true
}

// fix adds the mutants that give a condition each of the values, and those that drop one of its terms.
func (f *mutatedFile) fix(condition ast.Expr, values ...bool) {
	condition = ast.Unparen(condition)
	if condition == nil || f.conditions[condition] || f.isExempt(condition) {
		return
	}
	f.conditions[condition] = true
	chain, isChain := condition.(*ast.BinaryExpr)
	isChain = isChain && (chain.Op == token.LAND || chain.Op == token.LOR)
	neutral := isChain && chain.Op == token.LAND
	for _, value := range values {
		// A test that notices one dropped term also notices that all are dropped.
		if isChain && value == neutral {
			continue
		}
		id := f.add(condition, fmt.Sprint("always ", value))
		f.wrap(condition, fmt.Sprintf("mutantValue(%d, %t, ", id, value), ")")
	}
	if isChain {
		f.fix(chain.X, neutral)
		f.fix(chain.Y, neutral)
	}
}

// drop adds a mutant for each statement that the code compiles without.
func (f *mutatedFile) drop(statements []ast.Stmt) {
	for _, statement := range statements {
		droppable := false
		switch s := statement.(type) {
		case *ast.AssignStmt:
			droppable = s.Tok != token.DEFINE
		case *ast.ExprStmt, *ast.IncDecStmt, *ast.DeferStmt, *ast.SendStmt:
			droppable = !f.isExempt(s)
		}
		if droppable {
			f.wrap(statement, fmt.Sprintf("if !mutantEnabled(%d) { ", f.add(statement, "dropped")), " }")
		}
	}
}

func (f *mutatedFile) isExempt(node ast.Node) bool {
	switch n := node.(type) {
	case *ast.ExprStmt:
		return f.isExempt(n.X)
	case *ast.DeferStmt:
		return f.isExempt(n.Call)
	case *ast.UnaryExpr:
		return f.isExempt(n.X)
	case *ast.CallExpr:
		return exempt.MatchString(f.text(n.Fun))
	}
	return false
}

// needsHook reports whether only the simulator can make a condition true.
func (f *mutatedFile) needsHook(condition ast.Expr) bool {
	switch c := condition.(type) {
	case *ast.BinaryExpr:
		return c.Op == token.LAND && (f.needsHook(c.X) || f.needsHook(c.Y))
	case *ast.CallExpr:
		return f.isExempt(c)
	}
	return false
}

func (f *mutatedFile) add(node ast.Node, verb string) (id int) {
	m := mutant{
		id: f.firstID + len(f.mutants), file: f.positions.Name(), line: f.positions.Line(node.Pos()), function: f.function,
		change: fmt.Sprintf("%s: %.100s", verb, strings.Join(strings.Fields(f.text(node)), " ")),
	}
	for _, earlier := range f.mutants {
		if earlier.function == m.function && earlier.change == m.change {
			m.repeat++
		}
	}
	f.mutants = append(f.mutants, m)
	return m.id
}

// wrap must be called for outer nodes first.
func (f *mutatedFile) wrap(node ast.Node, opening, closing string) {
	end := f.positions.Offset(node.End())
	f.opening[f.positions.Offset(node.Pos())] += opening
	f.closing[end] = closing + f.closing[end]
}

func (f *mutatedFile) text(node ast.Node) string {
	return f.source[f.positions.Offset(node.Pos()):f.positions.Offset(node.End())]
}

func (f *mutatedFile) rewritten() string {
	var b strings.Builder
	for offset, r := range f.source {
		b.WriteString(f.closing[offset])
		b.WriteString(f.opening[offset])
		b.WriteRune(r)
	}
	return b.String()
}
