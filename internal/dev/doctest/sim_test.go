package doctest

import (
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"strings"
	"testing"

	"github.com/ringmaster/ringmaster/internal/dev/testkit"
)

// All behaviors in the documentation and the examples run on simulated clusters with faults.

// simulated runs a program's behaviors on a few clusters. Scenarios have their own tests.
func simulated(t *testing.T, program string) {
	t.Helper()
	c := exec.CommandContext(t.Context(), program,
		"sim", "--seeds", "2", "--duration", "15s", "--scenario", "generated", "--quiet", "--report", t.TempDir())
	if out, err := c.CombinedOutput(); err != nil {
		t.Errorf("%v\n%s", err, out)
	}
}

// isProgram reports whether Go code runs the command line.
func isProgram(code string) bool {
	return strings.Contains(code, "cmd.Main(") || (strings.Contains(code, "package main") && strings.Contains(code, "cmd.Program{"))
}

// Complete programs on a page are built and simulated. Programs that a page creates as files
// run in its session.
func TestShownProgramsAreSimulated(t *testing.T) {
	testkit.Slow(t)
	if testing.Short() {
		t.Skip("builds programs")
	}
	found := 0
	for page, text := range pages(t) {
		for line, block := range goBlocks(text) {
			if !isProgram(block) {
				continue
			}
			found++
			testkit.DependOn(t, "cmd")
			dir := t.TempDir()
			file := filepath.Join(dir, "main.go")
			program := filepath.Join(dir, "program")
			if err := os.WriteFile(file, []byte(block), 0o600); err != nil {
				t.Fatal(err)
			}
			if out, err := exec.CommandContext(t.Context(), "go", "build", "-o", program, file).CombinedOutput(); err != nil {
				t.Fatalf("%s:%d: %v\n%s", page, line, err, out)
			}
			simulated(t, program)
		}
	}
	if found == 0 {
		t.Error("no page has a program; docs/start.md should")
	}
}

// The ringmaster program includes the behaviors of every example and simulates them
// together. An example with a program of its own is simulated through that one.
func TestExamplesAreSimulated(t *testing.T) {
	testkit.Slow(t)
	var main string
	examples, programs := map[string]bool{}, map[string]bool{}
	for _, s := range testkit.SourceFiles(t) {
		switch {
		case s.Path == "cmd/ringmaster/main.go":
			main = s.Text
		case strings.HasPrefix(s.Path, "examples/") && path.Base(s.Path) == "main.go" && isProgram(s.Text):
			programs[path.Dir(s.Path)] = true
		case strings.HasPrefix(s.Path, "examples/") && !strings.HasSuffix(s.Path, "_test.go") &&
			!s.Generated() && strings.Contains(s.Text, ".Define"):
			examples[path.Dir(s.Path)] = true
		}
	}
	if len(examples) < 8 {
		t.Errorf("only %d examples define behaviors: %v", len(examples), examples)
	}
	for example := range examples {
		if _, err := os.Stat(filepath.Join(testkit.Root, example, "go.mod")); err == nil {
			continue // the program can't import another module, whose own tests simulate it
		}
		if programs[path.Dir(example)] {
			if !testing.Short() {
				simulated(t, testkit.Build(t, path.Dir(example)))
			}
			continue
		}
		if !strings.Contains(main, `"`+testkit.Module+"/"+example+`"`) {
			t.Errorf("cmd/ringmaster does not include the behaviors of %s", example)
		}
	}
	if !testing.Short() {
		simulated(t, filepath.Join(buildRingmaster(t), "ringmaster"))
	}
}
