package storage

import (
	"errors"
	"os"
	"path/filepath"
	"testing"
)

func TestSetAsideOverwritesNothing(t *testing.T) {
	from := t.TempDir()
	if err := os.WriteFile(filepath.Join(from, "table"), []byte("rows"), 0o600); err != nil {
		t.Fatal(err)
	}
	existing := t.TempDir()
	if err, ok := errors.AsType[*Error](SetAside(nil, from, existing)); !ok || err.Kind != NotOurs {
		t.Fatalf("to an existing directory: got %v, want NotOurs", err)
	}
	to := filepath.Join(existing, "retired")
	if err := SetAside(nil, from, to); err != nil {
		t.Fatal(err)
	}
	if got, err := os.ReadFile(filepath.Join(to, "table")); string(got) != "rows" {
		t.Errorf("the moved file has %q: %v", got, err)
	}
}
