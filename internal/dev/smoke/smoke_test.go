package smoke

import (
	"context"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/internal/dev/testkit"
	"github.com/ringmaster/ringmaster/internal/machine"
)

var (
	built = flag.String("smoke.program", "", "the absolute path of the program to test; default: a new build")
	kills = flag.Bool("smoke.kill", false, "kill each cluster instead of stopping it; Wine delivers no Ctrl-Break")
)

// patience limits each command, and each wait.
const patience = 3 * time.Minute

func TestDevCallAndBackup(t *testing.T) {
	testkit.Slow(t)
	u := newUser(t)
	first := u.startDev("first data")
	first.expect(`"value":\s*"?7\b`, "call", "counter/alice", "Add", `{"delta":7}`)

	// Absolute paths have a drive letter on Windows.
	backups := []string{filepath.Join(u.dir, "my backups", "monday"), filepath.Join(u.dir, "my backups", "tuesday.tar")}
	for _, backup := range backups {
		first.expect("", "backup", "create", backup)
		u.expect("", "backup", "verify", backup)
		u.expect(`"alice".*"value":\s*"?7\b`, "export", "counter", "--backup", backup)
	}
	u.expect(`(?s)tuesday\.tar.*monday`, "backup", "list", "my backups")
	first.expect("", "backup", "schedule", "set", filepath.Join(u.dir, "scheduled"), "--every", "6h", "--log-every", "1s")
	first.expect("", "backup", "schedule", "run")
	u.expect(`"alice"`, "export", "counter", "--backup", "scheduled")

	if text, err := u.run(u.devArgs("first data")...); err == nil || !regexp.MustCompile("another process uses it").MatchString(text) {
		t.Errorf("a second cluster in the same directory: %v\n%s", err, text)
	}
	// Each asks for the ports of the first cluster, and must choose others.
	for i, backup := range backups {
		restored := u.startDev(fmt.Sprint("restored", i))
		restored.expect("", "restore", backup)
		restored.expect(`"value":\s*"?8\b`, "call", "counter/alice", "Add", `{"delta":1}`)
		restored.stop()
		u.expect("", "backup", "delete", backup, "--yes")
	}

	first.stop()
	again := u.startDev("first data")
	again.expect(`"value":\s*"?7\b`, "call", "counter/alice", "Get")
	again.stop()
}

// A user runs commands in a directory.
type user struct {
	t            *testing.T
	program, dir string
	port         int
}

func newUser(t *testing.T) *user {
	u := &user{t: t, program: *built, dir: t.TempDir()}
	if u.program == "" {
		u.program = filepath.Join(t.TempDir(), "ringmaster.exe") // only Windows needs the suffix
		testkit.BuildAt(t, "cmd/ringmaster", u.program)
	}
	port, release, err := machine.ClaimPorts(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(release)
	u.port = port
	return u
}

func (u *user) run(args ...string) (string, error) {
	ctx, cancel := context.WithTimeout(u.t.Context(), patience)
	defer cancel()
	c := exec.CommandContext(ctx, u.program, args...)
	c.Dir = u.dir
	text, err := c.CombinedOutput()
	return string(text), err
}

// expect runs a command, which must succeed and print something that matches the pattern.
func (u *user) expect(pattern string, args ...string) {
	u.t.Helper()
	if text, err := u.run(args...); err != nil || !regexp.MustCompile(pattern).MatchString(text) {
		u.t.Fatalf("%q: error %v, want %q in:\n%s", args, err, pattern, text)
	}
}

func (u *user) devArgs(dataDir string) []string {
	return []string{"dev", "--data-dir", dataDir, "--partitions", "8", "--listen", fmt.Sprint("127.0.0.1:", u.port)}
}

// A devCluster is a running 'dev'.
type devCluster struct {
	user         *user
	process      *exec.Cmd
	exited       chan struct{}
	log, address string
}

func (u *user) startDev(dataDir string) *devCluster {
	u.t.Helper()
	log, err := os.CreateTemp(u.dir, "dev-*.log")
	if err != nil {
		u.t.Fatal(err)
	}
	defer log.Close()
	c := exec.CommandContext(u.t.Context(), u.program, u.devArgs(dataDir)...)
	c.Dir, c.Stdout, c.Stderr = u.dir, log, log
	makeInterruptible(c)
	if err := c.Start(); err != nil {
		u.t.Fatal(err)
	}
	d := &devCluster{user: u, process: c, exited: make(chan struct{}), log: log.Name()}
	go func() {
		defer close(d.exited)
		_ = c.Wait() // ProcessState has the result
	}()
	u.t.Cleanup(func() { <-d.exited }) // the end of the test's context kills it
	ready := regexp.MustCompile(`(?s)Nodes +n1 (\S+).*\nReady in`)
	testkit.Poll{Every: 100 * time.Millisecond, Within: patience}.UntilNil(u.t, "the start of dev", func() error {
		select {
		case <-d.exited:
			u.t.Fatalf("dev ended with %v:\n%s", c.ProcessState, d.output())
		default:
		}
		match := ready.FindStringSubmatch(d.output())
		if match == nil {
			return fmt.Errorf("it has printed:\n%s", d.output())
		}
		d.address = match[1]
		return nil
	})
	return d
}

func (d *devCluster) output() string {
	text, err := os.ReadFile(d.log)
	if err != nil {
		d.user.t.Fatal(err)
	}
	return string(text)
}

func (d *devCluster) expect(pattern string, args ...string) {
	d.user.t.Helper()
	d.user.expect(pattern, append(args, "--addr", d.address)...)
}

// stop does what Ctrl-C does.
func (d *devCluster) stop() {
	t := d.user.t
	t.Helper()
	end := interrupt
	if *kills {
		end = (*os.Process).Kill
	}
	if err := end(d.process.Process); err != nil {
		t.Fatal(err)
	}
	select {
	case <-d.exited:
	case <-time.After(patience):
		t.Fatalf("dev did not stop:\n%s", d.output())
	}
	if !*kills && !d.process.ProcessState.Success() {
		t.Fatalf("dev ended with %v:\n%s", d.process.ProcessState, d.output())
	}
}
