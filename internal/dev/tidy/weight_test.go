package tidy

import (
	"bytes"
	"os/exec"
	"slices"
	"strings"
	"testing"

	"github.com/ringmaster/ringmaster/internal/dev/testkit"
)

const stockProgram = "./cmd/ringmaster"

// goLines returns the non-empty lines that a go command prints.
func goLines(t *testing.T, args ...string) []string {
	t.Helper()
	var messages bytes.Buffer
	cmd := exec.CommandContext(t.Context(), "go", args...)
	cmd.Dir = testkit.Root
	cmd.Stderr = &messages
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("go %s: %v\n%s", args[0], err, &messages)
	}
	return strings.FieldsFunc(string(out), func(r rune) bool { return r == '\n' })
}

func TestProgramImportsLittle(t *testing.T) {
	// One line for each package.
	modules := goLines(t, "list", "-deps", "-f", "{{with .Module}}{{if not .Main}}{{.Path}}{{end}}{{end}}", stockProgram)
	if n := len(modules); n == 0 || n > programPackagesMax {
		t.Errorf("the program has %d packages of other modules, the limit is %d", n, programPackagesMax)
	}
	slices.Sort(modules)
	if n := len(slices.Compact(modules)); n > programModulesMax {
		t.Errorf("the program has %d other modules, the limit is %d", n, programModulesMax)
	}
}
