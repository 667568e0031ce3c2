package tidy

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/ringmaster/ringmaster/internal/sourcetree"
)

// wordLimits keep the main documents short. The table of packages does not count, because it
// must grow with every package.
var wordLimits = map[string]int{"ARCHITECTURE.md": 1850, "CHANGELOG.md": 420}

var packageTable = regexp.MustCompile(`(?m)^\| package \| purpose \|\n(\|.*\n)*`)

func document(t *testing.T, name string) string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(sourcetree.Root, name))
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func TestArchitectureDescribesEveryPackage(t *testing.T) {
	text := document(t, "ARCHITECTURE.md")
	for _, rule := range importRules {
		if !strings.HasPrefix(rule.folder, "examples/") && !strings.Contains(text, "`"+rule.folder+"`") {
			t.Errorf("ARCHITECTURE.md does not describe %s", rule.folder)
		}
	}
}

func TestMainDocumentsStayShort(t *testing.T) {
	for name, limit := range wordLimits {
		prose := packageTable.ReplaceAllString(document(t, name), "")
		if words := len(strings.Fields(prose)); words == 0 || words > limit {
			t.Errorf("%s has %d words, the limit is %d", name, words, limit)
		}
	}
}
