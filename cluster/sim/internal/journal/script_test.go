package journal

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestScriptIsReadWhole(t *testing.T) {
	name := filepath.Join(t.TempDir(), "requests.json")
	if err := os.WriteFile(name, []byte("[{\"jump_ns\": 1}]\n[{\"jump_ns\": 2}]\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	if steps, err := ReadScript(name, nil); err == nil || !strings.Contains(err.Error(), "line 2") {
		t.Errorf("got %v and the error %v, want an error in line 2", steps, err)
	}
}
