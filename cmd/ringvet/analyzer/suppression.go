package analyzer

import (
	"go/ast"
	"go/token"
	"strings"

	"golang.org/x/tools/go/analysis"
)

// directive suppresses the findings on its line. On a line of its own, it applies to the next
// line.
const directive = "//ringmaster:allow"

// suppressions are the directives of a package.
type suppressions struct {
	fset   *token.FileSet
	byLine map[line]*suppression
	all    []*suppression
}

type line struct {
	file   string
	number int
}

type suppression struct {
	pos    token.Pos
	reason string
	used   bool
}

func findSuppressions(pass *analysis.Pass) *suppressions {
	s := &suppressions{fset: pass.Fset, byLine: map[line]*suppression{}}
	for _, f := range pass.Files {
		var code map[int]bool
		for _, group := range f.Comments {
			for _, comment := range group.List {
				reason, ok := strings.CutPrefix(comment.Text, directive)
				if !ok || (reason != "" && reason[0] != ' ' && reason[0] != '\t') {
					continue
				}
				if code == nil {
					code = codeLines(pass.Fset, f)
				}
				// In the analyzer's tests, a "want" comment follows the reason.
				reason, _, _ = strings.Cut(reason, "//")
				one := &suppression{pos: comment.Pos(), reason: strings.TrimSpace(reason)}
				s.all = append(s.all, one)
				at := pass.Fset.Position(comment.Pos())
				s.byLine[line{at.Filename, at.Line}] = one
				if !code[at.Line] {
					s.byLine[line{at.Filename, at.Line + 1}] = one
				}
			}
		}
	}
	return s
}

// codeLines returns the lines of a file on which a syntax node starts or ends.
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

// at reports whether a position has a suppression, and marks the suppression as used.
func (s *suppressions) at(pos token.Pos) bool {
	if len(s.all) == 0 {
		return false
	}
	p := s.fset.Position(pos)
	one := s.byLine[line{p.Filename, p.Line}]
	if one == nil || one.reason == "" {
		return false
	}
	one.used = true
	return true
}

// problems returns a diagnostic for each suppression that has no reason or is unused.
func (s *suppressions) problems() []analysis.Diagnostic {
	var found []analysis.Diagnostic
	for _, one := range s.all {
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
			Pos: one.pos, Category: string(badSuppression),
			Message: what + " (" + page + "#" + suppressionsSection + ")", URL: pageURL + "#" + suppressionsSection,
		})
	}
	return found
}
