package cmd_test

import (
	"bytes"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/cmd"
	"github.com/ringmaster/ringmaster/internal/dev/testkit"
)

// A new project builds, passes vet and its tests, also the simulation, without network
// access.
func TestNewProjectPasses(t *testing.T) {
	testkit.Slow(t)
	if testing.Short() {
		t.Skip("builds a program and simulates clusters")
	}
	t.Chdir(t.TempDir())
	started := time.Now()
	var out, errs bytes.Buffer
	code := cmd.Run(t.Context(), []string{"new", "my-shop", "--kind", "basket"}, cmd.Streams{Out: &out, Err: &errs})
	if code != cmd.ExitOK {
		t.Fatalf("exit code %d: %s", code, errs.String())
	}
	t.Chdir("my-shop")
	goRuns(t, "vet", "./...")
	passed := goRuns(t, "test", "-short", "-count=1", "-v", "./...")
	for _, want := range []string{"--- PASS: TestTally", "--- PASS: TestUnderFaults/seed=1", "invariant  every tally closes"} {
		if !strings.Contains(passed, want) {
			t.Errorf("the tests of the project do not say %q:\n%s", want, passed)
		}
	}
	t.Logf("from the command to passed tests in %v", time.Since(started).Round(time.Millisecond))
	if stale := goRuns(t, "run", ".", "generate", "--check"); !strings.Contains(stale, "up to date (1 proto file)") {
		t.Errorf("the project's own program says of its generated code: %s", stale)
	}
	breakBehavior(t)
}

// An empty project passes vet and its tests before it has a behavior.
func TestEmptyProjectPasses(t *testing.T) {
	testkit.Slow(t)
	t.Chdir(t.TempDir())
	var out bytes.Buffer
	if code := cmd.Run(t.Context(), []string{"new", "shop", "--empty"}, cmd.Streams{Out: &out, Err: &out}); code != cmd.ExitOK {
		t.Fatalf("exit code %d: %s", code, out.String())
	}
	t.Chdir("shop")
	goRuns(t, "vet", "./...")
	goRuns(t, "test", "./...")
}

// breakBehavior adds a bug to the project's behavior. Its tests must find it.
func breakBehavior(t *testing.T) {
	t.Helper()
	text, err := os.ReadFile("behavior.go")
	if err != nil {
		t.Fatal(err)
	}
	broken := strings.Replace(string(text), "tx.State.Closed++", "tx.State.Closed += tx.Now().Unix() % 2", 1)
	if err := os.WriteFile("behavior.go", []byte(broken), 0o600); err != nil || broken == string(text) {
		t.Fatalf("the mistake was not planted: %v", err)
	}
	c := exec.CommandContext(t.Context(), "go", "test", "-short", "./...")
	c.Env = offline()
	if out, err := c.CombinedOutput(); err == nil {
		t.Errorf("with a mistake in the behavior, its tests pass:\n%s", out)
	}
}

// goRuns runs the go command and expects success.
func goRuns(t *testing.T, args ...string) string {
	t.Helper()
	c := exec.CommandContext(t.Context(), "go", args...)
	c.Env = offline()
	out, err := c.CombinedOutput()
	if err != nil {
		t.Fatalf("go %s: %v\n%s", strings.Join(args, " "), err, out)
	}
	return string(out)
}

// offline is an environment in which the go command uses no network, and collects less garbage.
func offline() []string {
	return append(os.Environ(), "GOFLAGS="+os.Getenv("GOFLAGS")+" -mod=readonly", "GOPROXY=off", "GOWORK=off", "GOGC=400")
}
