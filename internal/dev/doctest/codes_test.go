package doctest

import (
	"fmt"
	"go/ast"
	"maps"
	"net/http"
	"slices"
	"strings"
	"testing"
	"unicode"

	"github.com/ringmaster/ringmaster/internal/dev/testkit"
)

const codesPage = "docs/concepts/outcomes.md"

// onlyInside are codes that clients never receive.
var onlyInside = []string{"UNSPECIFIED", "NOT_MASTER", "TOO_EARLY"}

// The table of codes matches the API.
func TestCodesPage(t *testing.T) {
	statuses, codes, names := map[string]string{}, map[string]string{}, []string{}
	for _, s := range testkit.SourceFiles(t) {
		switch {
		case s.Syntax != nil && (strings.HasPrefix(s.Path, "cluster/api/") || strings.HasPrefix(s.Path, "internal/apitypes/")):
			maps.Copy(statuses, answersByCode(s, "statusOf"))
			maps.Copy(codes, answersByCode(s, "rpcCode"))
		case s.Path == "messages/wire.proto":
			names = codesOf(s.Text)
		}
	}
	numbers := map[string]int{}
	for n := 100; n < 600; n++ {
		numbers["Status"+strings.ReplaceAll(http.StatusText(n), " ", "")] = n
	}
	text := pages(t)[codesPage]
	for _, code := range names {
		if slices.Contains(onlyInside, code) {
			continue
		}
		grpc := strings.ToUpper(snake(strings.TrimPrefix(codes[code], "Code")))
		if code == "OK" {
			grpc = "OK"
		}
		row := fmt.Sprintf("| `%s` | %d | %s |", strings.ToLower(code), numbers[statuses[code]], grpc)
		if !strings.Contains(text, row) {
			t.Errorf("%s has no row that starts with %q", codesPage, row)
		}
	}
	if len(names) < 10 {
		t.Errorf("found only %d codes in messages/wire.proto", len(names))
	}
}

// answersByCode reads a function that switches over codes, and lists what it returns for
// each. Cases without a return statement get the function's last one.
func answersByCode(s *testkit.File, function string) map[string]string {
	found := map[string]string{}
	for _, decl := range s.Syntax.Decls {
		f, ok := decl.(*ast.FuncDecl)
		if !ok || !strings.EqualFold(f.Name.Name, function) {
			continue
		}
		last := returned(f.Body.List[len(f.Body.List)-1])
		ast.Inspect(f, func(n ast.Node) bool {
			c, ok := n.(*ast.CaseClause)
			if !ok {
				return true
			}
			result := last
			if len(c.Body) > 0 {
				result = returned(c.Body[0])
			}
			for _, e := range c.List {
				if sel, ok := e.(*ast.SelectorExpr); ok {
					found[strings.TrimPrefix(sel.Sel.Name, "Code_CODE_")] = result
				}
			}
			return true
		})
	}
	return found
}

func returned(s ast.Stmt) string {
	if r, ok := s.(*ast.ReturnStmt); ok && len(r.Results) == 1 {
		return lastName(r.Results[0])
	}
	return ""
}

// codesOf are the names of enum Code.
func codesOf(proto string) []string {
	var names []string
	_, body, _ := strings.Cut(proto, "\nenum Code {")
	body, _, _ = strings.Cut(body, "\n}")
	for line := range strings.SplitSeq(body, "\n") {
		if name, _, ok := strings.Cut(strings.TrimSpace(line), " = "); ok && strings.HasPrefix(name, "CODE_") {
			names = append(names, strings.TrimPrefix(name, "CODE_"))
		}
	}
	return names
}

func snake(camel string) string {
	var b strings.Builder
	for i, r := range camel {
		if i > 0 && unicode.IsUpper(r) {
			b.WriteByte('_')
		}
		b.WriteRune(unicode.ToLower(r))
	}
	return b.String()
}
