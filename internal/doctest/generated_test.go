package doctest

import (
	"flag"
	"os"
	"path/filepath"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/ringmaster/ringmaster/internal/sourcetree"
)

// 'make reference' runs the tests whose names start with TestReference, with this flag.
var update = flag.Bool("update", false, "regenerate the pages in docs/reference from the source")

// checkGenerated compares a page with its generated text. With -update, it writes the page first.
func checkGenerated(t *testing.T, page, want string) {
	t.Helper()
	file := filepath.Join(sourcetree.Root, page)
	if *update {
		if err := os.WriteFile(file, []byte(want), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	have, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff(string(have), want); diff != "" {
		t.Errorf("%s does not match the source; run 'make reference' (-page +source):\n%s", page, diff)
	}
}
