package tidy

import (
	"bytes"
	"os"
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

func TestCostlyTypesStayHidden(t *testing.T) {
	testkit.Slow(t)
	found := map[string]bool{}
	for _, line := range goLines(t, "list", "-export", "-f", "{{if .Export}}{{.ImportPath}} {{.Export}}{{end}}", "./...") {
		importPath, file, _ := strings.Cut(line, " ")
		folder, _ := folderOf(importPath)
		archive, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		for _, c := range costlyTypes {
			if !bytes.Contains(archive, []byte(c.symbol)) {
				continue
			}
			found[c.name] = true
			if !coveredBy(c.folders, folder) {
				t.Errorf("%s compiles the methods of %s again; hide the field, parameter or inlined call that leads there",
					folder, c.name)
			}
		}
	}
	for _, c := range costlyTypes {
		if !found[c.name] {
			t.Errorf("costlyTypes: no package has the symbol %s; choose another one with 'go tool nm'", c.symbol)
		}
	}
}

// If a package has tests inside it, the go command compiles every package between its external tests and itself again.
func TestTestsRecompileLittle(t *testing.T) {
	counts := map[string]int{}
	for _, tested := range goLines(t, "list", "-deps", "-test", "-f", "{{.ForTest}}", "./...") {
		counts[tested]++
	}
	if len(counts) == 0 {
		t.Fatal("go list found no tests")
	}
	for tested, n := range counts {
		if n > testPackagesMax {
			t.Errorf("the tests of %s compile %d packages, the limit is %d; move all its tests to the external test package",
				tested, n, testPackagesMax)
		}
	}
}
