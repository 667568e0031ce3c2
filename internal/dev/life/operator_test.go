package life

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strings"
	"time"

	"github.com/ringmaster/ringmaster/cmd"
	"github.com/ringmaster/ringmaster/internal/dev/life/app"
)

// This file runs the command line, as an operator would.

// An outcome is what a command has printed, and its exit code.
type outcome struct {
	line           string
	stdout, stderr string
	code           int
}

func (o outcome) String() string {
	return fmt.Sprintf("'%s' exited with %d:\n%.3000s%.3000s", o.line, o.code, o.stdout, o.stderr)
}

// err is nil if the command has succeeded.
func (o outcome) err() error {
	if o.code == cmd.ExitOK {
		return nil
	}
	return fmt.Errorf("%s", o)
}

// decode reads the output of -o json.
func (o outcome) decode(into any) error {
	if err := json.Unmarshal([]byte(o.stdout), into); err != nil {
		return fmt.Errorf("%w; %s", err, o)
	}
	return nil
}

// transient reports whether an operator would simply repeat the command.
func (o outcome) transient() bool {
	return slices.Contains([]int{cmd.ExitUnreachable, cmd.ExitUnavailable, cmd.ExitDeadline}, o.code)
}

// execute runs any command line. It gets the given variables, and none of this process's settings for Ringmaster.
func execute(ctx context.Context, dir string, variables, line []string) outcome {
	var stdout, stderr bytes.Buffer
	c := exec.CommandContext(ctx, line[0], line[1:]...)
	c.Dir = dir
	c.Stdout, c.Stderr = &stdout, &stderr
	c.Env = slices.DeleteFunc(os.Environ(), func(v string) bool { return strings.HasPrefix(v, "RINGMASTER_") })
	c.Env = append(c.Env, variables...)
	if err := c.Run(); c.ProcessState == nil {
		fmt.Fprintln(&stderr, err)
	}
	return outcome{line: strings.Join(line, " "), stdout: stdout.String(), stderr: stderr.String(), code: c.ProcessState.ExitCode()}
}

// attempt runs a command of the deployed program once. The end of ctx kills it.
func (l *life) attempt(ctx context.Context, args ...string) outcome {
	ctx, cancel := context.WithTimeout(ctx, *patience)
	defer cancel()
	release, _ := json.Marshal(l.site.deployed.release)
	variables := []string{l.site.credentials(), app.ReleaseVariable + "=" + string(release)}
	if len(l.site.members) > 0 {
		variables = append(variables, "RINGMASTER_ADDR="+strings.Join(l.site.addressesOf(l.site.members), ","))
	}
	began := time.Now()
	o := execute(ctx, l.site.dir, variables, l.site.commandLine(args))
	o.line = strings.Join(args, " ")
	l.coverage.ran(args)
	l.note("$ %s  (exit %d, %.1f s)", o.line, o.code, time.Since(began).Seconds())
	isData := slices.Contains(args, "json") || args[0] == "export" || strings.HasPrefix(o.line, "certs secret")
	if !isData {
		fmt.Fprintf(l.story, "%.3000s", o.stdout)
	}
	fmt.Fprintf(l.story, "%.3000s", o.stderr)
	return o
}

// try runs a command, and repeats it while the cluster is unavailable.
func (l *life) try(args ...string) (o outcome) {
	l.await("an answer to '"+strings.Join(args, " ")+"'", func() error {
		o = l.attempt(l.ctx, args...)
		if o.transient() {
			return o.err()
		}
		return nil
	})
	return o
}

// run is try for a command that must succeed.
func (l *life) run(args ...string) outcome {
	o := l.try(args...)
	l.must(o.err())
	return o
}

// read runs a command that must succeed, and decodes its JSON.
func (l *life) read(into any, args ...string) {
	l.must(l.run(append(args, "-o", "json")...).decode(into))
}

// insist repeats a command until it succeeds. It is for commands that refuse until the cluster is ready for them.
func (l *life) insist(args ...string) (o outcome) {
	l.await("the success of '"+strings.Join(args, " ")+"'", func() error {
		o = l.attempt(l.ctx, args...)
		return o.err()
	})
	return o
}

// interrupt kills a command at a random moment of its first second, unless it has ended by then.
func (l *life) interrupt(args ...string) outcome {
	ctx, cancel := context.WithTimeout(l.ctx, time.Duration(100+l.random.IntN(900))*time.Millisecond)
	defer cancel()
	return l.attempt(ctx, args...)
}

// follow runs a command as the program has printed it.
func (l *life) follow(advice string) outcome {
	words := strings.Fields(strings.ReplaceAll(advice, "'", ""))
	return l.try(words[1:]...)
}
