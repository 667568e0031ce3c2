package analyzer

import (
	"go/ast"
	"go/token"
	"strings"

	"golang.org/x/tools/go/analysis"
)

// directive excuses its line, or the next one where it has a line to itself.
const directive = "//ringmaster:allow"

// allowances are the excuses of a package.
type allowances struct {
	fset   *token.FileSet
	byLine map[line]*allowance
	all    []*allowance
}

type line struct {
	file   string
	number int
}

type allowance struct {
	pos    token.Pos
	reason string
	used   bool
}

func findAllowances(pass *analysis.Pass) *allowances {
	a := &allowances{fset: pass.Fset, byLine: map[line]*allowance{}}
	for _, f := range pass.Files {
		var code map[int]bool
		for _, group := range f.Comments {
			for _, comment := range group.List {
				reason, ok := strings.CutPrefix(comment.Text, directive)
				if !ok || reason != "" && reason[0] != ' ' && reason[0] != '\t' {
					continue
				}
				if code == nil {
					code = codeLines(pass.Fset, f)
				}
				// In a test of this check the reason is followed by what is wanted.
				reason, _, _ = strings.Cut(reason, "//")
				one := &allowance{pos: comment.Pos(), reason: strings.TrimSpace(reason)}
				a.all = append(a.all, one)
				at := pass.Fset.Position(comment.Pos())
				a.byLine[line{at.Filename, at.Line}] = one
				if !code[at.Line] {
					a.byLine[line{at.Filename, at.Line + 1}] = one
				}
			}
		}
	}
	return a
}

// codeLines are the lines of a file where something starts or ends.
func codeLines(fset *token.FileSet, f *ast.File) map[int]bool {
	lines := map[int]bool{}
	ast.Inspect(f, func(n ast.Node) bool {
		switch n.(type) {
		case nil:
		case *ast.File:
			return true
		case *ast.Comment, *ast.CommentGroup:
			return false
		default:
			lines[fset.Position(n.Pos()).Line] = true
			lines[fset.Position(n.End()).Line] = true
		}
		return true
	})
	return lines
}

// at reports whether a place is excused, and notes that its excuse is needed.
func (a *allowances) at(pos token.Pos) bool {
	if len(a.all) == 0 {
		return false
	}
	p := a.fset.Position(pos)
	one := a.byLine[line{p.Filename, p.Line}]
	if one == nil || one.reason == "" {
		return false
	}
	one.used = true
	return true
}

// problems are excuses without a reason, and those that excuse nothing.
func (a *allowances) problems() []analysis.Diagnostic {
	var found []analysis.Diagnostic
	for _, one := range a.all {
		var what string
		switch {
		case one.reason == "":
			what = directive + " needs a reason: explain why this line is allowed"
		case !one.used:
			what = directive + " is not needed here; remove it"
		default:
			continue
		}
		found = append(found, analysis.Diagnostic{
			Pos: one.pos, Category: string(excuses),
			Message: what + " (" + page + "#" + suppressionsSection + ")", URL: pageURL + "#" + suppressionsSection,
		})
	}
	return found
}
