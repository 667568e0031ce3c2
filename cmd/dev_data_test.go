package cmd_test

import (
	"bufio"
	"context"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/emptypb"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/workflow"
	"github.com/ringmaster/ringmaster/cluster"
	"github.com/ringmaster/ringmaster/cmd"
	"github.com/ringmaster/ringmaster/examples/counter"
)

// devBehaviors has a workflow that sleeps for 30 days.
func devBehaviors() []*actors.Behavior {
	trial := workflow.Define(workflow.New[*emptypb.Empty, *wrapperspb.StringValue]("trial"),
		func(r *workflow.Run, _ *emptypb.Empty) (*wrapperspb.StringValue, error) {
			r.Sleep("trial", 30*24*time.Hour)
			return wrapperspb.String("expired"), nil
		})
	return []*actors.Behavior{counter.Behavior(), trial}
}

// devCluster is a ready 'dev' of one node in this process.
type devCluster struct {
	t            *testing.T
	addr, banner string
	// stop returns the standard error.
	stop func() string
}

var apiLine = regexp.MustCompile(`API +http://(\S+)`)

// smallDev has the flags of a cluster that starts fast.
var smallDev = []string{"--debug", "--listen", "127.0.0.1:0", "--partitions", "2"}

func startDev(t *testing.T, args ...string) *devCluster {
	t.Helper()
	ctx, cancel := context.WithCancel(t.Context())
	r, w := io.Pipe()
	var errs strings.Builder
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		defer w.Close()
		cmd.Run(ctx, append(append([]string{"dev"}, smallDev...), args...), cmd.Streams{Out: w, Err: &errs}, devBehaviors()...)
	}()
	c := &devCluster{t: t, stop: func() string { cancel(); <-ended; return errs.String() }}
	t.Cleanup(func() { c.stop() })
	for lines := bufio.NewScanner(r); lines.Scan(); {
		c.banner += lines.Text() + "\n"
		if strings.HasPrefix(lines.Text(), "Ready") {
			c.addr = apiLine.FindStringSubmatch(c.banner)[1]
			return c
		}
	}
	t.Fatalf("dev did not start:\n%s%s", c.banner, c.stop())
	return nil
}

// expect runs a command against the cluster.
func (c *devCluster) expect(code int, want string, args ...string) {
	c.t.Helper()
	var out strings.Builder
	got := cmd.Run(c.t.Context(), append(args, "--addr", c.addr), cmd.Streams{Out: &out, Err: &out}, devBehaviors()...)
	if got != code || !strings.Contains(out.String(), want) {
		c.t.Fatalf("%v: exit code %d, want %d and %q\n%s", args, got, code, want, &out)
	}
}

func writeFile(t testing.TB, name, text string) {
	t.Helper()
	if err := os.MkdirAll(filepath.Dir(name), 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(name, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
}

func TestDevAdvance(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	c := startDev(t, "--data-dir", dir)
	c.expect(0, "", "workflow", "start", "trial/ann", "{}")
	c.expect(0, "29d ahead", "dev", "advance", "29d", "--over", "200ms")
	c.expect(cmd.ExitUsage, "unit is missing", "dev", "advance", "30")
	c.expect(cmd.ExitUsage, "at most 100 years", "dev", "advance", "40000d")
	c.stop()

	c = startDev(t, "--data-dir", dir)
	if !strings.Contains(c.banner, "29d ahead") {
		t.Errorf("the banner lacks the offset:\n%s", c.banner)
	}
	c.expect(0, "running", "workflow", "status", "trial/ann")
	c.expect(0, "30d 1h ahead", "dev", "advance", "25h")
	c.expect(0, "expired", "workflow", "wait", "trial/ann")
}

func TestOnlyDevClustersAdvance(t *testing.T) {
	local, err := cluster.StartLocal(t.Context(), 1, cluster.Config{Listen: "127.0.0.1:0", Partitions: 1, AllowChaos: true})
	if err != nil {
		t.Fatal(err)
	}
	defer local.Kill()
	(&devCluster{t: t, addr: local.Addrs()[0]}).expect(cmd.ExitUsage, "not part of a dev cluster", "dev", "advance", "1d")
}

func TestDevSeed(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	seed := filepath.Join(t.TempDir(), "seed.jsonl")
	flags := []string{"--data-dir", dir, "--seed", seed}
	writeFile(t, seed, `{"kind":"counter","key":"ann","state":{"value":1}}
{"kind":"counter","key":"bob","state":{"valeu":2}}`)
	if code, out, errs := devRun(t, append(flags, smallDev...)...); code == cmd.ExitOK || !strings.Contains(errs, "line 2") {
		t.Fatalf("a bad seed: exit code %d, want an error with the line\n%s%s", code, out, errs)
	}

	writeFile(t, seed, `{"kind":"counter","key":"bob","state":{"value":2}}`+"\r\n")
	c := startDev(t, flags...)
	c.expect(0, `"0"`, "call", "counter/ann", "Get")
	c.expect(0, `"3"`, "call", "counter/bob", "Add", `{"delta":1}`)
	c.stop()

	c = startDev(t, flags...)
	c.expect(0, `"3"`, "call", "counter/bob", "Get")
}

func TestDevFromBackup(t *testing.T) {
	t.Parallel()
	original := t.TempDir()
	dir := t.TempDir()
	backup := filepath.Join(t.TempDir(), "monday.tar")
	c := startDev(t, "--data-dir", original)
	c.expect(0, `"5"`, "call", "counter/ann", "Add", `{"delta":5}`)
	c.expect(0, "", "backup", "create", backup)
	c.stop()
	code, _, errs := devRun(t, "--data-dir", original, "--from", backup)
	if code != cmd.ExitUsage || !strings.Contains(errs, "has other data") {
		t.Errorf("a directory with data: exit code %d\n%s", code, errs)
	}

	c = startDev(t, "--data-dir", dir, "--from", backup)
	c.expect(0, "timers and subscriptions are paused", "resume", "tasks")
	c.expect(0, `"6"`, "call", "counter/ann", "Add", `{"delta":1}`)
	c.stop()

	c = startDev(t, "--data-dir", dir, "--from", backup)
	c.expect(0, `"6"`, "call", "counter/ann", "Get")
}

func TestDevWritesTheTypesThatItsNodesServe(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	script := filepath.Join(dir, "web", "api.ts")
	python := filepath.Join(dir, "api.py")
	mine := filepath.Join(dir, "mine.js")
	c := startDev(t, "--types", script, "--types", python)
	c.expect(0, "api.ts is up to date", "kinds", "types", script)
	c.expect(0, "api.py is up to date", "kinds", "types", python)
	c.expect(0, "wrote", "kinds", "types", python, "--kind", "trial")
	text, err := os.ReadFile(python)
	if err != nil || !strings.Contains(string(text), "class trial:") || strings.Contains(string(text), "Add") {
		t.Errorf("the types of one kind: %v\n%s", err, text)
	}
	if err := os.WriteFile(mine, []byte("// mine\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	c.expect(1, "not a generated file", "kinds", "types", mine)
	c.expect(2, "does not end in .ts", "kinds", "types", "api.go")
	c.expect(cmd.ExitNotFound, `Did you mean "counter"`, "kinds", "types", script, "--kind", "countr")
}
