package main_test

import (
	"errors"
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/ringmaster/ringmaster/internal/dev/testkit"
)

// Both ways to run it find a deed in this package and one in another.
func TestBothWaysToRun(t *testing.T) {
	if os.Getenv("LONG") == "" {
		t.Skip("builds and loads everything: make long")
	}
	ringvet := testkit.Build(t, "cmd/ringvet")
	for name, command := range map[string][]string{
		"alone":        {ringvet},
		"under go vet": {"go", "vet", "-vettool=" + ringvet},
	} {
		run := func(pkg string) (string, error) {
			out, err := exec.CommandContext(t.Context(), command[0], append(command[1:], "./analyzer/testdata/"+pkg)...).CombinedOutput()
			return string(out), err
		}
		out, err := run("bad")
		if _, exited := errors.AsType[*exec.ExitError](err); !exited {
			t.Errorf("%s: got error %v, want an exit code\n%s", name, err, out)
		}
		for _, want := range []string{
			"a go statement in a turn: it outlives", "time.Now in a turn, by helpers.Stamp -> format (helpers.go:19)",
		} {
			if !strings.Contains(out, want) {
				t.Errorf("%s: %q is missing in\n%s", name, want, out)
			}
		}
		if out, err := run("good"); err != nil {
			t.Errorf("%s: %v\n%s", name, err, out)
		}
	}
}
