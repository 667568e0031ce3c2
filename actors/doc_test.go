package actors_test

import (
	"go/doc/comment"
	"go/parser"
	"go/token"
	"os"
	"strings"
	"testing"
)

// Every code block of the package comment is part of an example, which compiles and runs.
func TestOverviewShowsTestedCode(t *testing.T) {
	withoutLayout := func(code string) string { return strings.Join(strings.Fields(code), " ") }
	var examples []string
	for _, name := range []string{"example_test.go", "example_node_test.go", "example_forward_test.go", "account_test.go"} {
		text, err := os.ReadFile(name)
		if err != nil {
			t.Fatal(err)
		}
		examples = append(examples, withoutLayout(string(text)))
	}
	tested := strings.Join(examples, "\n")
	file, err := parser.ParseFile(token.NewFileSet(), "doc.go", nil, parser.ParseComments)
	if err != nil {
		t.Fatal(err)
	}
	blocks := 0
	for _, block := range new(comment.Parser).Parse(file.Doc.Text()).Content {
		if code, ok := block.(*comment.Code); ok {
			blocks++
			if !strings.Contains(tested, withoutLayout(code.Text)) {
				t.Errorf("doc.go shows code that no example has:\n%s", code.Text)
			}
		}
	}
	if blocks < 5 {
		t.Errorf("found only %d code blocks in doc.go", blocks)
	}
}
