package term

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strings"
	"time"
)

const (
	// probeVariable marks a process that only has to show that its arguments reach cmd.Run.
	probeVariable = "RINGMASTER_RESTART_PROBE"
	// probeAnswer starts the line in which that process repeats the arguments.
	probeAnswer = "cmd.Run got:"
	// probeLimit ends a program that ignores its arguments and starts to serve. It leaves
	// room for a slow start on a busy machine.
	probeLimit = time.Minute
	// probeShown limits how much of the program's output an error repeats.
	probeShown = 500
)

// Restartable returns the path of the executable, after it has verified that running it
// with the prefix and a command reaches cmd.Run. The check starts the program once.
func (p Program) Restartable(ctx context.Context, command string) (string, error) {
	executable, err := os.Executable()
	if err != nil {
		return "", fmt.Errorf("find the executable of this program: %w", err)
	}
	limited, cancel := context.WithTimeout(ctx, probeLimit)
	defer cancel()
	// --help keeps the probe harmless if the program has its own command of that name.
	args := []string{command, "--help"}
	probe := exec.CommandContext(limited, executable, slices.Concat(p.Prefix, args)...)
	probe.Env = append(os.Environ(), probeVariable+"=1")
	probe.WaitDelay = time.Second // a child of the program may keep the output open
	out, err := probe.CombinedOutput()
	if _, got, _ := strings.Cut(string(out), probeAnswer); strings.Contains(got, words(args)) {
		return executable, nil
	}
	if ctx.Err() != nil {
		return "", context.Cause(ctx)
	}
	outcome := "it ended"
	if limited.Err() != nil {
		outcome = fmt.Sprintf("it still ran after %v", probeLimit)
	} else if err != nil {
		outcome = err.Error()
	}
	if text := strings.TrimSpace(string(out[:min(len(out), probeShown)])); text != "" {
		outcome += ": " + text
	}
	return "", fmt.Errorf("cannot restart this program as '%s%s %s': these arguments do not reach cmd.Run (%s)\n"+
		"pass the rest of the command line on unchanged, as in cmd.Run(ctx, os.Args[2:], ...)",
		executable, words(p.Prefix), command, outcome)
}

// AnswerProbe reports whether [Program.Restartable] started this process, and answers it if
// so. The caller must then return without running a command.
func AnswerProbe(args []string) bool {
	if os.Getenv(probeVariable) == "" {
		return false
	}
	fmt.Fprintln(os.Stdout, probeAnswer+words(args))
	return true
}
