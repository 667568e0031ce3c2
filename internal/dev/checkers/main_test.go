package checkers

import (
	"encoding/json"
	"os"
	"os/exec"
	"strings"
	"testing"

	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/coverage"
	"github.com/ringmaster/ringmaster/cmd"
)

// programVariable selects the program that the test binary is, if it gets a command.
const programVariable = "CHECKED_PROGRAM"

func TestMain(m *testing.M) {
	if len(os.Args) > 1 && !strings.HasPrefix(os.Args[1], "-") {
		programs := map[string]func() []*actors.Behavior{"everything": everything, "features": features, "faulty": faulty}
		cmd.Main(programs[os.Getenv(programVariable)]()...)
	}
	m.Run()
}

type (
	number = *wrapperspb.Int64Value
	turn   = *actors.Tx[number]
)

func public(kind, name string) actors.Command[number, number] {
	return actors.NewCommand[number, number](kind, name)
}

func internal(kind, name string) actors.Command[number, number] {
	return actors.NewInternalCommand[number, number](kind, name)
}

// on sets a handler that succeeds.
func on(c actors.Command[number, number], handle func(turn, number)) actors.Option {
	return actors.On(c, func(tx turn, m number) (number, error) {
		handle(tx, m)
		return nil, nil
	})
}

// report is the JSON output of sim or chaos.
type report struct {
	exitCode int
	// Failure is that of sim, and Violations and NoVerdict are those of chaos.
	Failure    struct{ Violations []string }
	Violations []string
	NoVerdict  string `json:"no_verdict"`
	Coverage   *coverage.Report
}

// check runs sim or chaos. name selects a program of the test binary.
func check(t *testing.T, program, name, arguments string) report {
	t.Helper()
	c := exec.CommandContext(t.Context(), program, append(strings.Fields(arguments), "-o", "json")...)
	c.Dir = t.TempDir()
	c.Env = append(os.Environ(), programVariable+"="+name, "TMPDIR="+t.TempDir())
	var log strings.Builder
	c.Stderr = &log
	out, failure := c.Output()
	r := report{exitCode: c.ProcessState.ExitCode()}
	if err := json.Unmarshal(out, &r); err != nil {
		t.Fatalf("%s ends with %v, and its output is no report: %v\n%s", arguments, failure, err, log.String())
	}
	r.Violations = append(r.Violations, r.Failure.Violations...)
	t.Logf("%s\n%s", log.String(), r.Coverage)
	return r
}

func checkOwn(t *testing.T, name, arguments string) report {
	t.Helper()
	program, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	return check(t, program, name, arguments)
}

func (r report) requireNoAlarm(t *testing.T) {
	t.Helper()
	if r.exitCode != 0 {
		t.Errorf("a correct program exits with %d: %s%s", r.exitCode, r.NoVerdict, strings.Join(r.Violations, "\n"))
	}
}
