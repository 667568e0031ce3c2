package analyzer_test

import (
	"os"
	"path/filepath"
	"regexp"
	"runtime/debug"
	"strings"
	"testing"

	"golang.org/x/tools/go/analysis"
	"golang.org/x/tools/go/analysis/analysistest"
	"golang.org/x/tools/go/analysis/checker"
	"golang.org/x/tools/go/packages"

	"github.com/ringmaster/ringmaster/cmd/ringvet/analyzer"
	"github.com/ringmaster/ringmaster/internal/dev/testkit"
)

// The samples are packages of this module, so that they use the current API.
const samples = "./cmd/ringvet/analyzer/testdata/"

func root(t *testing.T) string {
	t.Helper()
	dir, err := filepath.Abs("../../..")
	if err != nil {
		t.Fatal(err)
	}
	return dir
}

func TestSamples(t *testing.T) {
	testkit.Slow(t)
	defer debug.SetGCPercent(debug.SetGCPercent(400)) // most of what the test loads stays alive
	// One call loads the samples' dependencies once. Files with suggested edits have a .golden file.
	analysistest.RunWithSuggestedFixes(t, root(t), analyzer.Analyzer, samples+"bad",
		samples+"good", samples+"purse", samples+"allowed", samples+"helpers",
		samples+"workflows/...")
}

// The behaviors of this project follow the rules.
func TestOurOwnBehaviors(t *testing.T) {
	if os.Getenv("LONG") == "" {
		t.Skip("loads everything; so does make lint")
	}
	loaded, err := packages.Load(&packages.Config{Mode: packages.LoadAllSyntax | packages.NeedModule, Dir: root(t)},
		"./examples/...", "./cmd", "./actors/ringowner")
	if err != nil {
		t.Fatal(err)
	}
	if packages.PrintErrors(loaded) > 0 || len(loaded) < 8 {
		t.Fatalf("%d packages loaded, with errors", len(loaded))
	}
	graph, err := checker.Analyze([]*analysis.Analyzer{analyzer.Analyzer}, loaded, nil)
	if err != nil {
		t.Fatal(err)
	}
	for _, act := range graph.Roots {
		if act.Err != nil {
			t.Errorf("%s: %v", act, act.Err)
		}
		for _, d := range act.Diagnostics {
			t.Errorf("%s: %s", act.Package.Fset.Position(d.Pos), d.Message)
		}
	}
}

// Every message names an existing section of the page, and every section has a message.
func TestMessagesNameSections(t *testing.T) {
	page := analyzer.Page
	messages := analyzer.Messages()
	section := regexp.MustCompile(regexp.QuoteMeta(page) + `#([a-z-]+)`)
	text, err := os.ReadFile(filepath.Join(root(t), page))
	if err != nil {
		t.Fatal(err)
	}
	there := map[string]bool{}
	for _, h := range regexp.MustCompile(`(?m)^### (.+)$`).FindAllStringSubmatch(string(text), -1) {
		there[strings.ReplaceAll(strings.ToLower(h[1]), " ", "-")] = true
	}
	named := map[string]bool{}
	for _, m := range messages {
		at := section.FindStringSubmatch(m)
		if at == nil || !there[at[1]] {
			t.Errorf("no section of the page for %q", m)
			continue
		}
		named[at[1]] = true
	}
	for h := range there {
		if !named[h] {
			t.Errorf("no message names the section %q", h)
		}
	}
}
