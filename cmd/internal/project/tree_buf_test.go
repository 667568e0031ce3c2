package project

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestEditedBufFile(t *testing.T) {
	for text, want := range map[string]string{
		"version: v2\nlint: {use: [BASIC]}\nmodules:\n  - path: proto\n    excludes:\n#     - old\n": "[{proto  []}]",
		"version: v2\nmodules: null\n":                 "[]",
		"version: v2\n---\nmodules: [{path: proto}]\n": "line 2: a second document",
		"modules: [{path: a}]\nmodules: [{path: b}]\n": "line 2: modules is already set in line 1",
		"version: v1\ndirectories: proto\n":            "line 2: directories is a list",
		"version:\u00a0v2\nmodules: [{path: proto}]\n": "line 1: the line has a no-break space",
	} {
		name := filepath.Join(t.TempDir(), "buf.yaml")
		if err := os.WriteFile(name, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		parsed, err := readBufFiles([]string{name})
		got := fmt.Sprint(err)
		if err == nil {
			got = fmt.Sprint(parsed[0].Modules)
		}
		if !strings.Contains(got, want) {
			t.Errorf("%q: got %s, want %s", text, got, want)
		}
	}
}
