package tidy

import (
	"fmt"
	"go/ast"
	"go/types"
	"os"
	"regexp"
	"strings"
	"testing"

	loader "golang.org/x/tools/go/packages"

	"github.com/ringmaster/ringmaster/internal/dev/testkit"
)

// All packages, tests and dependencies pass the type checker on the other systems of a release.
// 'make builds' also compiles and links the program, which takes minutes.
func TestOtherSystems(t *testing.T) {
	testkit.Slow(t)
	for system, arch := range map[string]string{"darwin": "arm64", "windows": "amd64"} {
		t.Run(system, func(t *testing.T) {
			all, err := loader.Load(&loader.Config{
				Context: t.Context(),
				Mode:    loader.NeedName | loader.NeedImports | loader.NeedDeps | loader.NeedTypes | loader.NeedSyntax | loader.NeedModule,
				Tests:   true,
				Dir:     testkit.Root,
				Env:     append(os.Environ(), "GOOS="+system, "GOARCH="+arch, "CGO_ENABLED=0"),
			}, "./...")
			if err != nil || len(all) == 0 {
				t.Fatalf("loaded %d packages: %v", len(all), err)
			}
			for p := range loader.Postorder(all) {
				for _, err := range p.Errors {
					t.Error(err)
				}
			}
		})
	}
}

// notForUsers matches the files that need not work on every system.
var notForUsers = regexp.MustCompile(`_(test|linux|unix|darwin|windows)\.go$|^(internal/dev|examples)/|/testdata/`)

// systemProblems finds code that compiles for Windows, but fails there.
func systemProblems(s *testkit.File) []string {
	if s.Syntax == nil || notForUsers.MatchString(s.Path) {
		return nil
	}
	var problems []string
	report := func(n ast.Node, text string) {
		problems = append(problems, fmt.Sprintf("%s:%d: %s", s.Path, s.Line(n.Pos()), text))
	}
	name := func(e ast.Expr) string {
		if sel, ok := e.(*ast.SelectorExpr); ok {
			return qualified(s, sel)
		}
		return ""
	}
	readOnly := map[string]bool{} // the results of os.Open in the current function
	ast.Inspect(s.Syntax, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.FuncDecl:
			clear(readOnly)
		case *ast.AssignStmt:
			if call, ok := n.Rhs[0].(*ast.CallExpr); ok && name(call.Fun) == "os.Open" {
				readOnly[types.ExprString(n.Lhs[0])] = true
			}
		case *ast.SelectorExpr:
			if n.Sel.Name == "Sync" && readOnly[types.ExprString(n.X)] {
				report(n, "Windows syncs no directory, and no file that is open for reading: use files.SyncDir")
			} else if name(n) == "os.Rename" {
				report(n, "on Windows, os.Rename fails while another process reads the file: use files.Rename")
			}
		case *ast.CallExpr:
			if name(n.Fun) == "errors.Is" && strings.HasPrefix(name(n.Args[len(n.Args)-1]), "syscall.E") {
				report(n, "Windows has other error numbers: use machine.Is")
			}
		}
		return true
	})
	return problems
}
