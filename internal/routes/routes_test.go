package routes

import (
	"strings"
	"testing"
)

func TestRoutesAreUniqueAndDescribed(t *testing.T) {
	seen := map[string]bool{}
	for _, r := range All() {
		if seen[r.Name] {
			t.Errorf("%s has two rows", r.Name)
		}
		seen[r.Name] = true
		if !strings.HasSuffix(r.Summary, ".") {
			t.Errorf("%s: the summary %q is not a sentence", r.Name, r.Summary)
		}
	}
}
