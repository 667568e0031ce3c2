package cmd_test

import (
	"context"
	"errors"
	"flag"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"runtime/debug"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/rogpeppe/go-internal/testscript"

	"github.com/ringmaster/ringmaster/cmd"
	"github.com/ringmaster/ringmaster/examples/bank"
	"github.com/ringmaster/ringmaster/examples/counter"
	"github.com/ringmaster/ringmaster/examples/register"
	"github.com/ringmaster/ringmaster/examples/room"
	"github.com/ringmaster/ringmaster/examples/steps"
	"github.com/ringmaster/ringmaster/internal/dev/testkit"
	"github.com/ringmaster/ringmaster/internal/machine"
)

// suite has the settings of the tests, which don't apply when the test binary runs as one of the programs.
type suite struct{ *testing.M }

func (s suite) Run() int {
	debug.SetGCPercent(400) // as in cmd.Main
	// By default, the race detector delays the exit of each of the hundreds of commands by a second.
	os.Setenv("GORACE", "atexit_sleep_ms=0 "+os.Getenv("GORACE"))
	// The tests often wait for nodes.
	flag.Set("test.parallel", strconv.Itoa(max(4, runtime.GOMAXPROCS(0))))
	return s.M.Run()
}

func TestMain(m *testing.M) {
	testscript.Main(suite{m}, map[string]func(){
		"ringmaster":       func() { cmd.Main(counter.Behavior(), register.Behavior()) },
		"ringmaster-buggy": func() { cmd.Main(buggy()...) },
		// The same program under another name.
		"ringmaster-rooms":     func() { cmd.Main(counter.Behavior(), register.Behavior(), room.Behavior()) },
		"ringmaster-bank":      func() { cmd.Main(bank.Behavior()) },
		"ringmaster-crashing":  crashing,
		"ringmaster-faulty":    faulty,
		"ringmaster-orders":    orders,
		"ringmaster-panicking": panicking,
		"ringmaster-payments":  payments,
		"ringmaster-refunds":   refunds,
		"ringmaster-steps":     func() { cmd.Main(steps.Behavior()) },
		"ringmaster-tested":    tested,
		"ringmaster-trips":     trips,
		"myapp":                myapp,
	})
}

// The scripts are terminal sessions. UPDATE_SCRIPTS=1 updates the outputs that they compare
// as a whole.
func TestScripts(t *testing.T) { runScripts(t, false) }

func TestScriptsThatTakeLong(t *testing.T) {
	testkit.Slow(t)
	runScripts(t, true)
}

// longScripts simulate clusters, put them under load, or move their replicas.
var longScripts = []string{
	"access_members", "backup", "backup_store", "chaos", "chaos_scenario", "end_users", "import",
	"join", "manual", "operate", "report_path", "secret", "secret_migrate", "secret_missed", "sim", "subcommand_restart", "tasks",
	"workflow", "workflow_debug", "workflow_erase",
}

// runScripts runs the long scripts, or all others.
func runScripts(t *testing.T, long bool) {
	if runtime.GOOS == "windows" {
		t.Skip("the scripts need sh and signals")
	}
	t.Parallel()
	files, err := filepath.Glob("testdata/script/*.txtar")
	if err != nil {
		t.Fatal(err)
	}
	testscript.Run(t, scriptParams(t, slices.DeleteFunc(files, func(file string) bool {
		return slices.Contains(longScripts, strings.TrimSuffix(filepath.Base(file), ".txtar")) != long
	})))
}

func scriptParams(t *testing.T, files []string) testscript.Params {
	return testscript.Params{
		Files:         files,
		UpdateScripts: os.Getenv("UPDATE_SCRIPTS") != "",
		Setup: func(e *testscript.Env) error {
			port, release, err := machine.ClaimPorts(t.Context())
			if err != nil {
				return err
			}
			e.Defer(release)
			// A busy machine can stall a node for longer than the default timeouts.
			e.Setenv("RINGMASTER_TIMEOUT", "1m")
			e.Setenv("PORT", strconv.Itoa(port))
			e.Setenv("SECOND", strconv.Itoa(port+100))
			e.Setenv("ADDR", "127.0.0.1:"+strconv.Itoa(port))
			for i := range 12 {
				e.Setenv("PORT"+strconv.Itoa(i), strconv.Itoa(port+i))
			}
			return nil
		},
		Cmds: map[string]func(*testscript.TestScript, bool, []string){
			"eventually":    eventually,
			"store":         storeCommand(t),
			"exits":         exits,
			"finally-exits": finallyExits,
			"old-journal":   oldJournal,
			"ready":         ready,
			"terminate":     terminate,
			"unzip":         unzip,
		},
	}
}

// exits runs a command and expects an exit code: exits CODE COMMAND...
func exits(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) < 2 {
		ts.Fatalf("usage: exits CODE COMMAND...")
	}
	want, err := strconv.Atoi(args[0])
	ts.Check(err)
	if got := exitCode(ts, args[1:]); got != want {
		ts.Fatalf("exit code %d, want %d", got, want)
	}
}

// finallyExits repeats a command while it succeeds: finally-exits CODE COMMAND...
func finallyExits(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) < 2 {
		ts.Fatalf("usage: finally-exits CODE COMMAND...")
	}
	got := 0
	for deadline := time.Now().Add(time.Minute); got == 0 && time.Now().Before(deadline); {
		got = exitCode(ts, args[1:])
	}
	if strconv.Itoa(got) != args[0] {
		ts.Fatalf("exit code %d, want %s", got, args[0])
	}
}

func exitCode(ts *testscript.TestScript, command []string) int {
	err := ts.Exec(command[0], command[1:]...)
	if exit, ok := errors.AsType[*exec.ExitError](err); ok {
		return exit.ExitCode()
	}
	ts.Check(err)
	return 0
}

// eventually repeats a command until its output matches: eventually REGEXP COMMAND...
func eventually(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) < 2 {
		ts.Fatalf("usage: eventually REGEXP COMMAND...")
	}
	want, err := regexp.Compile("(?m)" + args[0])
	ts.Check(err)
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	tick := time.NewTicker(250 * time.Millisecond) // each attempt starts a process
	defer tick.Stop()
	for {
		_ = ts.Exec(args[1], args[2:]...)
		if want.MatchString(ts.ReadFile("stdout")) {
			return
		}
		select {
		case <-tick.C:
		case <-ctx.Done():
			ts.Fatalf("it never printed %q", args[0])
		}
	}
}

// ready waits until the nodes at the given addresses are ready.
func ready(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) == 0 {
		ts.Fatalf("usage: ready ADDR...")
	}
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	tick := time.NewTicker(100 * time.Millisecond)
	defer tick.Stop()
	for _, addr := range args {
		for !answers(ctx, addr) {
			select {
			case <-tick.C:
			case <-ctx.Done():
				ts.Fatalf("%s is not ready", addr)
			}
		}
	}
}

// terminate sends SIGTERM to the last command in the background.
func terminate(ts *testscript.TestScript, neg bool, args []string) {
	running := ts.BackgroundCmds()
	if neg || len(args) > 0 || len(running) == 0 {
		ts.Fatalf("usage: terminate, with a command in the background")
	}
	ts.Check(running[len(running)-1].Process.Signal(syscall.SIGTERM))
}

func answers(ctx context.Context, addr string) bool {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+addr+"/readyz", nil)
	if err != nil {
		return false
	}
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		return false
	}
	resp.Body.Close()
	return resp.StatusCode == http.StatusOK
}
