package master

import (
	"go/ast"
	"go/parser"
	"go/token"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// Readers may skip the calls of planted.go only if no defect stands anywhere else.
func TestPlantedDefectsStayInTheirFile(t *testing.T) {
	names, err := filepath.Glob("*.go")
	if err != nil || !slices.Contains(names, "planted.go") {
		t.Fatalf("found the files %v, %v; want planted.go among them", names, err)
	}
	files := token.NewFileSet()
	for _, name := range names {
		if strings.HasSuffix(name, "_test.go") {
			continue
		}
		file, err := parser.ParseFile(files, name, nil, parser.SkipObjectResolution)
		if err != nil {
			t.Fatal(err)
		}
		inPlanted := name == "planted.go"
		for node := range ast.Preorder(file) {
			switch node := node.(type) {
			case *ast.SelectorExpr:
				if node.Sel.Name == "Planted" && !inPlanted {
					t.Errorf("%s calls Planted: move the defect to planted.go", files.Position(node.Pos()))
				}
			case *ast.FuncDecl:
				if strings.HasPrefix(node.Name.Name, "planted") != inPlanted {
					t.Errorf("%s: the functions of planted.go, and no others, start with \"planted\"", files.Position(node.Pos()))
				}
			}
		}
	}
}
